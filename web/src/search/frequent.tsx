// The people to whom the person writes most. The server computes the list each time, and this device does not store it.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../api/socket.ts';
import type { FrequentResponse } from '../api/types.gen.ts';
import { rovingTabIndex } from '../ui/keyboard.ts';
import { PersonAvatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Rows, Switch } from '../ui/rows.tsx';
import { toChat } from '../route.ts';
import { enqueue } from '../store/outbox.ts';
import { nameOf, person } from '../store/state.ts';
import { t } from '../i18n/all.ts';
import { strings } from './strings.ts';

/** So many fit into one row. */
const most = 5;

const frequent = signal<FrequentResponse | undefined>(undefined);

/** turn counts questions and changes: an answer is dropped if either came after its question. */
let turn = 0;

function ask() {
  const mine = ++turn;
  call('Search.Frequent', {}).then(
    (now) => {
      if (mine === turn) frequent.value = now;
    },
    () => {},
  ); // The list is only a shortcut.
}

/** change shows at once what the server is being told. */
function change(next: FrequentResponse, told: Promise<unknown>) {
  turn++;
  frequent.value = next;
  told.catch(ask); // The page shows the server's sentence.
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
    document.getElementById('search')!.focus(); // The button has gone.
  };
  return (
    <div class="often">
      <h2 id="often">{strings.often}</h2>
      <ul aria-labelledby="often" {...rovingTabIndex}>
        {people.slice(0, most).map(({ conversation_id, peer = '' }) => (
          <li key={peer}>
            <a href={toChat(conversation_id!)} data-item tabIndex={-1}>
              <PersonAvatar id={peer} presence />
              <span class="tiny cut" dir="auto">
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

/** FrequentSetting is a part of the page about privacy. */
export function FrequentSetting() {
  const now = useFrequent();
  return (
    <>
      <h2>{t.search}</h2>
      <Rows>
        <Switch
          name={strings.suggest}
          hint={strings.suggestSays}
          on={now && !now.off}
          set={(on) => change({ off: !on }, enqueue('Search.SetFrequent', { on }))}
        />
      </Rows>
    </>
  );
}
