// The username editor, which checks availability as the user types.

import { useSignal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { canRefreshToken } from '../../api/http.ts';
import { call, type KithError } from '../../api/socket.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, confirm } from '../../ui/sheet.tsx';
import { enqueue, lastError } from '../../store/outbox.ts';
import { updatePeople, me, person } from '../../store/state.ts';
import { fetchProfiles } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import { reauthentications } from '../../slots/account.ts';
import { debounceLatest, checkUsername, type Availability } from './availability.ts';
import './profiles.css';

/** Debounce delay for availability checks, in ms. */
const pause = 250;

const find = (username: string) => call('Profiles.Find', { username });
const again = () => void fetchProfiles([me.value]);

/**
 * rename claims or removes a username. The server may require reauthentication, because a username can be
 * used to sign in.
 */
const rename = (method: 'Profiles.ClaimName' | 'Profiles.DropName', username: string) =>
  void enqueue(method, { username }).catch(async (error: KithError) => {
    again();
    if (error.code !== 'denied' || !canRefreshToken()) return;
    lastError.value = '';
    await reauthentications.first(() => {
      closeSheet();
      void enqueue(method, { username });
    });
  });

export function Username() {
  const now = person(me.value).username ?? '';
  const text = useSignal<string | undefined>(undefined);
  const known = useSignal<Availability | undefined>(undefined);
  const look = useMemo(
    () =>
      debounceLatest(
        (name: string) => checkUsername(name, me.value, find),
        (is) => {
          known.value = is;
        },
        pause,
      ),
    [],
  );
  const write = (name: string) => {
    text.value = name.trim().replace(/^@/, '');
    known.value = undefined;
    look(text.value);
  };
  const claimable = known.value?.is === 'free' || (known.value?.is === 'mine' && text.value !== now); // Allow changing the capitalization of the current name.
  const claim = (e: Event) => {
    e.preventDefault();
    const username = text.value;
    if (!username || !claimable) return;
    updatePeople([{ user_id: me.value, username }]);
    text.value = known.value = undefined;
    rename('Profiles.ClaimName', username);
  };
  const drop = () =>
    confirm(t.dropName(now), t.dropNameDescription, t.drop, () => {
      updatePeople([{ user_id: me.value, username: undefined }]);
      text.value = known.value = undefined;
      rename('Profiles.DropName', now);
    });
  return (
    <form onSubmit={claim}>
      <ul class="card rows">
        <li class="input-row">
          <label>
            <b>@</b>
            <input
              autocomplete="off"
              autocapitalize="none"
              spellcheck={false}
              placeholder={t.usernameDescription}
              aria-label={t.username}
              aria-describedby="standing"
              value={text.value ?? now}
              onInput={(e) => write(e.currentTarget.value)}
            />
          </label>
          {claimable ? (
            <button class="button little main">{t.take}</button>
          ) : now && (text.value ?? now) === now ? (
            <button type="button" class="button little" onClick={drop}>
              {t.drop}
            </button>
          ) : null}
          <p class="small" id="standing" role="status">
            <AvailabilityHint standing={text.value === undefined ? undefined : known.value} />
          </p>
        </li>
      </ul>
    </form>
  );
}

function AvailabilityHint({ standing: s }: { standing?: Availability }) {
  switch (s?.is) {
    case 'free':
      return (
        <span class="success-text">
          <Icon name="check" small />
          {t.nameFree}
        </span>
      );
    case 'taken':
      return (
        <span class="error-text">
          <Icon name="x" small />
          {t.nameTaken}
        </span>
      );
    case 'mine':
      return (
        <span class="success-text">
          <Icon name="check" small />
          {t.nameMine}
        </span>
      );
    case 'wrong':
      return <span class="error-text">{s.why}</span>;
    case 'unknown':
      return <span class="soft">{t.nameUnknown}</span>;
    default:
      return null;
  }
}
