// The account deletion sheet. It lists what is deleted and kept, and asks for the username, or for a code
// if the user has none.

import { useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { call, connected, type KithError } from '../../api/socket.ts';
import { inPortal } from '../../api/session.ts';
import type { DeletionPolicyResponse } from '@kith/sdk/types';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { deletedRoute } from '../accounts/close-codes.ts';
import { endSession } from '../accounts/sign-out.tsx';
import { me, person } from '../../store/state.ts';
import { formatDuration, t } from '../../i18n/index.ts';
import { deletionNotes, deletionWarnings } from '../../slots/account.ts';
import { strings } from './strings.ts';

/** leave erases the user's local data and reloads to show the deletion confirmation. */
async function leave() {
  await endSession({ isRevoked: true });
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
      (error: KithError) => {
        refused.value = error.message || t.notLoadedWhy;
      },
    );
  }, []);
  const { messages, seconds = 0 } = means.value ?? {};
  const deleted = inPortal ? strings.developerData : [...strings.goes, ...(messages ? [strings.messagesGo] : [])];
  // The first item of `stays` is about chats, which developers do not have.
  const kept = inPortal ? strings.stays.slice(1) : [...(messages ? [] : [strings.messagesStay]), ...strings.stays];
  const username = connected.value && person(me.value).username;
  const code = useMemo(() => String(1000 + Math.floor(Math.random() * 9000)), []); // It only prevents accidents.
  const confirmed = typed.value.trim().replace(/^@/, '').toLowerCase() === (username || code).toLowerCase();
  const go = (e: Event) => {
    e.preventDefault();
    busy.value = true;
    ask()('Accounts.Delete', { request_id: `delete ${Date.now()}`, user_id: me.value })
      .then(({ erased_at }) => (erased_at ? closeSheet() : leave())) // With a grace period, RequiredSteps takes over.
      .catch((error: KithError) => {
        refused.value = error.message || t.notLoadedWhy;
        busy.value = false;
      });
  };
  return (
    <Sheet title={strings.deleteAccount}>
      <form class="form scroll" onSubmit={go}>
        {!inPortal && deletionWarnings.render()}
        <Consequences title={strings.whatIsDeleted} icon="bin" items={deleted} />
        <Consequences title={strings.whatIsKept} icon="check" items={kept} />
        {!inPortal && deletionNotes.render()}
        <p class="small">{seconds ? strings.backFor(formatDuration(seconds)) : strings.noWayBack}</p>
        <p class="small soft" id="confirmation">
          {username ? strings.typeUsername(username) : strings.typeCode(code)}
        </p>
        <label class="field">
          <input
            type="text"
            aria-labelledby="confirmation"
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
        <p class="small error-text" role="alert">
          {refused.value}
        </p>
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button bad" disabled={!means.value || busy.value || !confirmed}>
            {strings.deleteAccount}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

const Consequences = ({ title, icon, items }: { title: string; icon: IconName; items: readonly string[] }) => (
  <div class="consequences">
    <h3>{title}</h3>
    <ul class="hidden small" aria-label={title}>
      {items.map((item) => (
        <li key={item}>
          <Icon name={icon} small />
          {item}
        </li>
      ))}
    </ul>
  </div>
);
