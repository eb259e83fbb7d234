// Signs the user out and erases the local data.

import { kith } from '../../api/client.ts';
import { connected } from '../../api/socket.ts';
import { confirm } from '../../ui/sheet.tsx';
import { loadLocalState } from '../../store/nearby.ts';
import { stopPush } from '../../messaging/push/entry.ts';
import { outbox } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { mayHoldHistory } from '../../store/encrypted-history.ts';
import { signOutSteps, signOutWarnings } from '../../slots/account.ts';

/** withUnsentWarning appends a warning about unsent changes, if there are any. */
export const withUnsentWarning = (description: string) =>
  outbox.value.length ? `${description} ${t.wouldBeLost(outbox.value.length)}` : description;

const signOutWarning = () =>
  [
    mayHoldHistory() ? t.signOutEncrypted : t.signOutHereDescription,
    loadLocalState().private?.length && t.signOutPlaces,
    !connected.value && t.signOutUnheard,
  ]
    .filter(Boolean)
    .join(' ');

/** endSession signs the device out, and erases the user's data. The page must reload afterward. */
export async function endSession(options?: { isRevoked: boolean }): Promise<void> {
  await Promise.allSettled([stopPush(), kith.signOut(options)]); // A step that fails does not stop the others.
}

export async function signOut() {
  const warnings = await Promise.all(signOutWarnings.all());
  confirm(
    t.signOutHere,
    withUnsentWarning(signOutWarning()),
    t.signOut,
    async () => {
      await Promise.all(signOutSteps.all());
      await endSession();
      location.assign(location.pathname);
    },
    warnings,
  );
}
