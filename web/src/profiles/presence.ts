// Who is there now. The server sends the cards of the people whom this device follows.

import { computed, effect } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { watchPerson, connected } from '../api/socket.ts';
import type { PersonPresence } from '../api/types.gen.ts';
import { chats, person, setWatchedPerson, unwatchPerson } from '../store/state.ts';
import { onEvent, fetchProfiles } from '../store/sync.ts';
import { formatShortTime, t } from '../i18n/index.ts';

/** So many of the latest directs show who is there. */
const latest = 30;
/** So many people are followed at once: those who were on the screen last. */
const most = 200;
const followed = new Map<string, { via?: number; wrote?: boolean; leave: () => void }>();

/** presenceLabel says it in words; nothing, if it is not known. */
export function presenceLabel(presence: PersonPresence | undefined): string {
  if (presence?.roughly) return t.roughly[presence.roughly];
  if (presence?.online) return connected.value ? presence.status || t.online : ''; // Without a connection nobody knows.
  return presence?.last_seen ? t.lastSeen(formatShortTime(presence.last_seen)) : '';
}

/** subscribePresence keeps the cards of people up to date. via is a chat in which they are, too: who shares one may see more. */
export function subscribePresence(via: number | undefined, users: readonly string[]) {
  if (!connected.value) return;
  for (const id of users) {
    let one = followed.get(id);
    if (!one || (via && !one.via)) {
      one?.leave();
      one = { via, leave: watchPerson(id, via, setWatchedPerson, () => forget(id)) };
    }
    followed.delete(id); // The last one is the latest.
    followed.set(id, one);
  }
  for (const [id, { leave }] of followed) {
    if (followed.size <= most) return;
    leave();
    forget(id);
  }
}

function forget(id: string) {
  followed.delete(id);
  unwatchPerson(id);
}

/** usePresence follows people while a screen is open. */
export function usePresence(users: readonly string[], via: number | undefined) {
  useEffect(() => {
    if (!connected.value) return;
    void fetchProfiles(users, via); // What is kept of them may be old.
    subscribePresence(via, users);
  }, [users.join(), via, connected.value]);
}

/** startPresence follows the people of the latest directs. */
export function startPresence() {
  onEvent((event) => {
    // Whoever was added to a group is known there from their first message on.
    if (event.type !== 'MessageSent') return;
    const { by = '', conversation } = event;
    const one = followed.get(by);
    if (!one || one.wrote || one.via !== conversation || !person(by).presence?.roughly) return;
    one.leave();
    followed.set(by, {
      via: conversation,
      wrote: true,
      leave: watchPerson(by, conversation, setWatchedPerson, () => forget(by)),
    });
  });
  const directs = computed(() => chats.value.filter((c) => c.peer).slice(0, latest));
  const peers = computed(() =>
    directs.value
      .map((d) => d.peer)
      .sort()
      .join(),
  ); // Their order alone changes nothing.
  effect(() => {
    if (connected.value && peers.value)
      for (const d of directs.peek()) subscribePresence(d.conversation_id!, [d.peer!]);
  });
}
