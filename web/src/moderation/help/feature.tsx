// Help and support, and the account's status.

import type { VNode } from 'preact';
import { t } from '../../i18n/index.ts';
import { stringsOf } from '../../i18n/strings.ts';
import { supportViews, suspensionViews } from '../../slots/account.ts';
import { settingsPages } from '../../slots/settings.ts';
import { settingsBadges } from '../../slots/shell.ts';
import { Lazy } from '../../ui/lazy.tsx';
import type { Strings } from '../cases/i18n/en.ts';
import { ownCaseSheets } from '../cases/slots.ts';
import { unreadCases } from '../cases/state.ts';

const strings = stringsOf<Strings>('moderation/cases');

const loadStatus = () => import('./account-status.tsx');

const help = (): VNode => <Lazy load={() => import('./help.tsx')} name="Help" />;

settingsPages.support.add(() => ({
  name: 'status',
  title: t.accountStatus,
  icon: 'flag',
  view: <Lazy load={loadStatus} name="AccountStatus" />,
}));

settingsPages.support.add(() => ({
  name: 'help',
  title: strings.helpTitle,
  icon: 'chats',
  view: help(),
  badge: unreadCases.value,
}));

settingsBadges.add(() => unreadCases.value);

ownCaseSheets.add(async (id) => (await import('./own-case.tsx')).showOwnCase(id));

supportViews.add(help);

suspensionViews.add((onReinstated) => <Lazy load={loadStatus} name="SuspendedAccount" props={{ onReinstated }} />);
