// The reserved username @spambot opens the account status.

import { t } from '../i18n/index.ts';
import { toSettings } from '../route.ts';
import { GroupAvatar } from '../ui/avatar.tsx';
import { closeSheet } from '../ui/sheet.tsx';

export const isSpambot = (text: string) => /^@?spambot$/i.test(text.trim());

/** SpambotRow is the search result for @spambot. */
export const SpambotRow = () => (
  <li>
    <a class="name-row" href={toSettings('status')} data-item tabIndex={-1} onClick={closeSheet}>
      <GroupAvatar group={{ name: t.accountStatus }} />
      <div class="grow">
        <p class="truncate">
          <b>{t.accountStatus}</b>
        </p>
        <p class="small soft truncate">@spambot</p>
      </div>
    </a>
  </li>
);
