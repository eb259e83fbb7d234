// Storage settings and sign-out, both of which can erase local data.

import { signal } from '@preact/signals';
import { signOutDevice } from '../api/http.ts';
import { disconnect, connected } from '../api/socket.ts';
import { clearSession, session, signOuts } from '../api/session.ts';
import { hasEncryptedChats, loadChatScreens } from '../components/loaders/encryption.tsx';
import { deviceState } from '../store/encryption.ts';
import { Lazy } from '../ui/lazy.tsx';
import { Rows } from '../ui/rows.tsx';
import { confirm } from '../ui/sheet.tsx';
import { loadLocalState } from '../store/nearby.ts';
import { callsLoaded } from '../components/loaders/calls.ts';
import { stopPush } from '../push/entry.ts';
import { erase, eraseCache, savedPlaces } from '../store/persist.ts';
import { outbox } from '../store/outbox.ts';
import { formatBytes, t } from '../i18n/index.ts';

/** storageUsage is the browser's estimate in bytes, or 0 if unavailable. */
export const storageUsage = signal(0);

export async function estimateStorage() {
  storageUsage.value = (await navigator.storage?.estimate?.())?.usage ?? 0; // Available only on HTTPS and localhost.
}

/** losing appends a warning about unsent changes, if there are any. */
const losing = (says: string) => (outbox.value.length ? `${says} ${t.wouldBeLost(outbox.value.length)}` : says);

const losesEncryptedChats = () => deviceState.value === 'ready' && hasEncryptedChats.value;

const leaving = () =>
  [
    losesEncryptedChats() ? t.signOutEncrypted : t.signOutHereSays,
    loadLocalState().private?.length && t.signOutPlaces,
    !connected.value && t.signOutUnheard,
  ]
    .filter(Boolean)
    .join(' ');

export const signOut = () =>
  confirm(
    t.signOutHere,
    losing(leaving()),
    t.signOut,
    async () => {
      if (callsLoaded.value) await import('../calls/actions.ts').then((m) => m.hangUpBeforeSignOut()).catch(() => {});
      disconnect();
      await stopPush();
      await signOutDevice();
      signOuts.postMessage({ ...session(), token: '' });
      clearSession();
      await erase();
      location.assign(location.pathname);
    },
    losesEncryptedChats() && <Lazy load={loadChatScreens} what="ShowRecoveryKey" quiet />,
  );

/** forgetAll asks for confirmation, then clears the cache and reloads. */
const forgetAll = () =>
  confirm(
    t.forgetHere,
    losing(savedPlaces.get() ? `${t.forgetHereSays} ${t.placesStay}` : t.forgetHereSays),
    t.forget,
    async () => {
      disconnect();
      await eraseCache();
      location.reload();
    },
  );

export const StorageSettings = () => (
  <>
    <p class="soft">{t.keptSays}</p>
    <Rows>
      <li>
        <span class="grow">
          <b>{t.keptHere}</b>
          {storageUsage.value > 0 && (
            <>
              <br />
              <span class="small soft">{formatBytes(storageUsage.value)}</span>
            </>
          )}
        </span>
        <button class="button little bad" onClick={forgetAll}>
          {t.forget}
        </button>
      </li>
    </Rows>
    <Lazy load={() => import('../files/usage.tsx')} what="FileUsage" />
  </>
);
