// Renders a recurrence rule as text. Its strings are in a separate bundle, so the feed loads them only for
// recurring meetups.

import { loadStrings } from '../../i18n/load.ts';
import type { Strings } from './i18n/en.ts';
import { describeRule } from './rules.ts';

export const ruleStrings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));

export const RuleLabel = ({ rule }: { rule: string }) => <>{describeRule(rule, ruleStrings)} · </>;
