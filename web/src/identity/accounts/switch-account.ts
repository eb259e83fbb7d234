// Handles a sign-in link that is opened while a user is already signed in.

import { adoptSession, type Session } from '../../api/session.ts';
import { confirm } from '../../ui/sheet.tsx';
import { lastError } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';

export const askToSwitch = (next: Session) =>
  confirm(t.switchAsk, t.switchDescription(next.user), t.switchAccount, () => {
    void adoptSession(next).then((accepted) => (accepted ? location.reload() : refuseLink()));
  });

export function refuseLink() {
  lastError.value = t.ended.invalid.title;
}
