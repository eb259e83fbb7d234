// What is kept on this device, and how it gets rid of it.

import { signal } from '@preact/signals';
import { leave } from '../api/http.ts';
import { hangUp, open } from '../api/socket.ts';
import { forget, session, signOuts } from '../api/session.ts';
import { Lazy } from '../ui/lazy.tsx';
import { Rows } from '../ui/rows.tsx';
import { confirm } from '../ui/sheet.tsx';
import { recall } from '../nearby/state.ts';
import { endPush } from '../push/entry.ts';
import { erase, eraseCopies, places } from '../store/persist.ts';
import { outbox } from '../store/outbox.ts';
import { bytes, t } from '../i18n/all.ts';

/** kept is how many bytes there are; 0: the browser does not say. */
export const kept = signal(0);

export async function askKept() {
  kept.value = (await navigator.storage?.estimate?.())?.usage ?? 0; // Browsers say it only on pages with TLS and on loopback.
}

/** losing adds what would be lost to an explanation. */
const losing = (says: string) => (outbox.value.length ? `${says} ${t.wouldBeLost(outbox.value.length)}` : says);

const leaving = () =>
  [t.signOutHereSays, recall().private?.length && t.signOutPlaces, !open.value && t.signOutUnheard]
    .filter(Boolean)
    .join(' ');

export const signOut = () =>
  confirm(t.signOutHere, losing(leaving()), t.signOut, async () => {
    hangUp();
    await endPush();
    await leave();
    signOuts.postMessage({ ...session(), token: '' });
    forget();
    await erase();
    location.assign(location.pathname);
  });

/** forgetAll deletes what is kept, and begins anew. */
const forgetAll = () =>
  confirm(
    t.forgetHere,
    losing(places.get() ? `${t.forgetHereSays} ${t.placesStay}` : t.forgetHereSays),
    t.forget,
    async () => {
      hangUp();
      await eraseCopies();
      location.reload();
    },
  );

export const Kept = () => (
  <>
    <p class="soft">{t.keptSays}</p>
    <Rows>
      <li>
        <span class="grow">
          <b>{t.keptHere}</b>
          {kept.value > 0 && (
            <>
              <br />
              <span class="small soft">{bytes(kept.value)}</span>
            </>
          )}
        </span>
        <button class="button little bad" onClick={forgetAll}>
          {t.forget}
        </button>
      </li>
    </Rows>
    <Lazy load={() => import('../files/usage.tsx')} what="OwnFiles" />
  </>
);
