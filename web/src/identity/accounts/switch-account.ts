// Handles a sign-in link that is opened while a user is already signed in.

import { adoptSession, session, type Session } from '../../api/session.ts';
import { confirm } from '../../ui/sheet.tsx';
import { lastError } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { strings } from './strings.ts';

/** describeSwitch names both tenants if they differ, because each can have a user with the same ID. */
function describeSwitch(next: Pick<Session, 'user' | 'tenant'>, currentTenant = next.tenant): string {
  const description = t.switchDescription(next.user);
  return currentTenant === next.tenant ? description : `${strings.otherApp(currentTenant, next.tenant)} ${description}`;
}

export const askToSwitch = (next: Session) =>
  confirm(t.switchAsk, describeSwitch(next, session()?.tenant), t.switchAccount, () => {
    void adoptSession(next).then((accepted) => (accepted ? location.reload() : refuseLink()));
  });

export function refuseLink() {
  lastError.value = t.ended.invalid.title;
}
