// Who is there now. The server sends the cards of the people whom this device follows.

import { computed, effect } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { look, open } from '../api/socket.ts';
import type { PersonPresence } from '../api/types.gen.ts';
import { chats, person, see, unsee } from '../store/state.ts';
import { hear, profiles } from '../store/sync.ts';
import { brief, t } from '../i18n/index.ts';

/** So many of the latest directs show who is there. */
const latest = 30;
/** So many people are followed at once: those who were on the screen last. */
const most = 200;
const followed = new Map<string, { via?: number; wrote?: boolean; leave: () => void }>();

/** whetherThere says it in words; nothing, if it is not known. */
export function whetherThere(presence: PersonPresence | undefined): string {
  if (presence?.roughly) return t.roughly[presence.roughly];
  if (presence?.online) return open.value ? presence.status || t.online : ''; // Without a connection nobody knows.
  return presence?.last_seen ? t.lastSeen(brief(presence.last_seen)) : '';
}

/** follow keeps the cards of people up to date. via is a chat in which they are, too: who shares one may see more. */
export function follow(via: number | undefined, users: readonly string[]) {
  if (!open.value) return;
  for (const id of users) {
    let one = followed.get(id);
    if (!one || (via && !one.via)) {
      one?.leave();
      one = { via, leave: look(id, via, see, () => forget(id)) };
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
  unsee(id);
}

/** useFollowed follows people while a screen is open. */
export function useFollowed(users: readonly string[], via: number | undefined) {
  useEffect(() => {
    if (!open.value) return;
    void profiles(users, via); // What is kept of them may be old.
    follow(via, users);
  }, [users.join(), via, open.value]);
}

/** begin follows the people of the latest directs. */
export function begin() {
  hear((event) => {
    // Whoever was added to a group is known there from their first message on.
    if (event.type !== 'MessageSent') return;
    const { by = '', conversation } = event;
    const one = followed.get(by);
    if (!one || one.wrote || one.via !== conversation || !person(by).presence?.roughly) return;
    one.leave();
    followed.set(by, { via: conversation, wrote: true, leave: look(by, conversation, see, () => forget(by)) });
  });
  const directs = computed(() => chats.value.filter((c) => c.peer).slice(0, latest));
  const peers = computed(() =>
    directs.value
      .map((d) => d.peer)
      .sort()
      .join(),
  ); // Their order alone changes nothing.
  effect(() => {
    if (open.value && peers.value) for (const d of directs.peek()) follow(d.conversation_id!, [d.peer!]);
  });
}
