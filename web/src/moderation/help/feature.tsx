// Help and support, and the account's status.

import type { VNode } from 'preact';
import { t } from '../../i18n/index.ts';
import { withStrings } from '../../i18n/strings.ts';
import { supportViews, suspensionViews } from '../../slots/account.ts';
import { settingsPages } from '../../slots/settings.ts';
import { settingsBadges } from '../../slots/shell.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { ownCaseSheets } from '../cases/slots.ts';
import { unreadCases } from '../cases/state.ts';
import { labels } from './labels.ts';

const loadStatus = () => withStrings(import('./account-status.tsx'));

const help = (): VNode => <Lazy load={() => withStrings(import('./help.tsx'))} name="Help" />;

settingsPages.support.add(() => ({
  name: 'status',
  title: t.accountStatus,
  icon: 'flag',
  view: <Lazy load={loadStatus} name="AccountStatus" />,
}));

settingsPages.support.add(() => ({
  name: 'help',
  title: labels.helpTitle,
  icon: 'chats',
  view: help(),
  badge: unreadCases.value,
}));

settingsBadges.add(() => unreadCases.value);

ownCaseSheets.add(async (id) => (await withStrings(import('./own-case.tsx'))).showOwnCase(id));

supportViews.add(help);

suspensionViews.add((onReinstated) => <Lazy load={loadStatus} name="SuspendedAccount" props={{ onReinstated }} />);
