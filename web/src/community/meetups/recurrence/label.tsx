// Renders a recurrence rule as text.

import { stringsOf } from '../../../i18n/strings.ts';
import type { Strings } from './i18n/en.ts';
import { describeRule } from './rules.ts';

export const ruleStrings = stringsOf<Strings>('community/meetups/recurrence');

export const RuleLabel = ({ rule }: { rule: string }) => <>{describeRule(rule, ruleStrings)} · </>;
