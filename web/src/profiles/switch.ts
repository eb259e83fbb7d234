// A sign-in link was opened where somebody is signed in already.

import { keep, type Session } from '../api/session.ts';
import { confirm } from '../look/sheet.tsx';
import { t } from '../text/all.ts';

export const askToSwitch = (next: Session) => confirm(t.switchAsk, t.switchSays(next.user), t.switchAccount, () => {
  keep(next.token);
  location.reload();
});
