// Frequent contacts. The server computes the list on request, and the client never persists it.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { FrequentResponse } from '@kith/sdk/types';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Rows, Switch } from '../../ui/rows.tsx';
import { toChat } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { strings } from './strings.ts';

/** Number of contacts that fit in one row. */
const max = 5;

const frequent = signal<FrequentResponse | undefined>(undefined);

/** Incremented by each fetch and local change, so that stale replies can be ignored. */
let turn = 0;

function ask() {
  const mine = ++turn;
  call('Search.Frequent', {}).then(
    (now) => {
      if (mine === turn) frequent.value = now;
    },
    () => {},
  ); // Suggestions are optional, so ignore errors.
}

/** change updates the list optimistically, and refetches it if the request fails. */
function change(next: FrequentResponse, told: Promise<unknown>) {
  turn++;
  frequent.value = next;
  told.catch(ask);
}

function useFrequent() {
  useEffect(() => {
    if (connected.value) ask();
  }, [connected.value]);
  return frequent.value;
}

export function FrequentContacts() {
  const people = useFrequent()?.people ?? [];
  if (!people.length) return null;
  const forget = (conversation_id?: number) => {
    change(
      { people: people.filter((p) => p.conversation_id !== conversation_id) },
      enqueue('Search.ForgetFrequent', { conversation_id }),
    );
    document.getElementById('search')!.focus(); // The focused button was just removed.
  };
  return (
    <div class="frequent-chats">
      <h2 id="often">{strings.often}</h2>
      <ul aria-labelledby="often" {...rovingTabIndex}>
        {people.slice(0, max).map(({ conversation_id, peer = '' }) => (
          <li key={peer}>
            <a href={toChat(conversation_id!)} data-item tabIndex={-1}>
              <PersonAvatar id={peer} presence />
              <span class="tiny truncate" dir="auto">
                {nameOf(person(peer)).split(' ')[0]}
              </span>
            </a>
            <button
              tabIndex={-1}
              aria-label={strings.forget(nameOf(person(peer)))}
              title={t.remove}
              onClick={() => forget(conversation_id)}
            >
              <Icon name="x" small />
            </button>
          </li>
        ))}
      </ul>
    </div>
  );
}

/** FrequentSetting is the privacy switch for frequent contact suggestions. */
export function FrequentSetting() {
  const now = useFrequent();
  return (
    <>
      <h2>{t.search}</h2>
      <Rows>
        <Switch
          name={strings.suggest}
          hint={strings.suggestDescription}
          on={now && !now.off}
          set={(on) => change({ off: !on }, enqueue('Search.SetFrequent', { on }))}
        />
      </Rows>
    </>
  );
}
