// The account deletion sheet. It lists what is deleted and kept, and requires the user ID as confirmation.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { dropCookie, httpCall } from '../api/http.ts';
import { call, disconnect, connected, type KithError } from '../api/socket.ts';
import { clearSession, inPortal } from '../api/session.ts';
import type { DeletionPolicyResponse } from '@kith/sdk/types';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { deletedRoute } from '../profiles/close-codes.ts';
import { stopPush } from '../push/entry.ts';
import { erase } from '../store/persist.ts';
import { me } from '../store/state.ts';
import { formatDuration, t } from '../i18n/all.ts';
import { strings } from './strings.ts';

/** leave erases the user's local data and reloads to show the deletion confirmation. */
async function leave() {
  disconnect();
  await stopPush();
  await dropCookie();
  clearSession();
  await erase();
  location.replace(location.pathname + deletedRoute);
  location.reload();
}

/**
 * Prefer the socket, so that the response arrives before the server disconnects. Suspended users can only
 * use HTTP.
 */
const ask = () => (connected.value ? call : httpCall);

export function DeleteAccount() {
  const means = useSignal<DeletionPolicyResponse | undefined>(undefined);
  const typed = useSignal('');
  const refused = useSignal('');
  const busy = useSignal(false);
  useEffect(() => {
    ask()('Accounts.DeletionPolicy', {}).then(
      (m) => {
        means.value = m;
      },
      (no: KithError) => {
        refused.value = no.message || t.notLoadedWhy;
      },
    );
  }, []);
  const { messages, seconds = 0 } = means.value ?? {};
  const deleted = inPortal ? strings.developerData : [...strings.goes, ...(messages ? [strings.messagesGo] : [])];
  // The first item of `stays` is about chats, which developers do not have.
  const kept = inPortal ? strings.stays.slice(1) : [...(messages ? [] : [strings.messagesStay]), ...strings.stays];
  const go = (e: Event) => {
    e.preventDefault();
    busy.value = true;
    ask()('Accounts.Delete', { request_id: `delete ${Date.now()}`, user_id: typed.value.trim() })
      .then(({ erased_at }) => (erased_at ? closeSheet() : leave())) // With a grace period, RequiredSteps takes over.
      .catch((no: KithError) => {
        refused.value = no.message || t.notLoadedWhy;
        busy.value = false;
      });
  };
  return (
    <Sheet title={strings.deleteAccount}>
      <form class="form" onSubmit={go}>
        <ul class="hidden small">
          {deleted.map((what) => (
            <li key={what}>
              <Icon name="bin" small />
              {what}
            </li>
          ))}
          {kept.map((what) => (
            <li key={what} class="soft">
              <Icon name="check" small />
              {what}
            </li>
          ))}
        </ul>
        <p class="small">{seconds ? strings.backFor(formatDuration(seconds)) : strings.noWayBack}</p>
        <p class="small soft" id="own-id">
          {strings.typeYourId(me.value)}
        </p>
        <label class="field">
          <input
            type="text"
            aria-labelledby="own-id"
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            value={typed.value}
            onInput={(e) => {
              typed.value = e.currentTarget.value;
              refused.value = '';
            }}
          />
        </label>
        <p class="small wrong" role="alert">
          {refused.value}
        </p>
        <footer class="ends">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button bad" disabled={!means.value || busy.value || typed.value.trim() !== me.value}>
            {strings.deleteAccount}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
