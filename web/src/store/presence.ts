// Presence subscriptions. The server pushes card updates for each subscribed user.

import { computed, effect } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { watchPerson, connected } from '../api/socket.ts';
import type { PersonItem } from '@kith/sdk/types';
import { isSecret } from './encryption.ts';
import { chats, dialog, person, setWatchedPerson, unwatchPerson } from './state.ts';
import { onEvent, fetchProfiles } from './sync.ts';
import { isBot } from './dialog.ts';
import { formatShortTime, t } from '../i18n/index.ts';

/** Number of recent direct chats whose peers are subscribed to automatically. */
const latest = 30;
/** Maximum number of subscriptions. The least recently displayed users are dropped first. */
const max = 200;
const followed = new Map<string, { via?: number; wrote?: boolean; leave: () => void }>();

/**
 * presenceLabel returns a label such as "online", "last seen recently" or "bot", or an empty string if
 * presence is unknown.
 */
export function presenceLabel({ user_id, presence }: PersonItem): string {
  if (isBot(user_id)) return t.marks.BOT;
  if (presence?.roughly) return t.roughly[presence.roughly];
  if (presence?.online) return connected.value ? presence.status || t.online : ''; // Online status is stale while disconnected.
  return presence?.last_seen ? t.lastSeen(formatShortTime(presence.last_seen)) : '';
}

/**
 * subscribePresence subscribes to users' cards. `via` is a chat shared with them, which may grant access
 * to more fields.
 */
export function subscribePresence(via: number | undefined, users: readonly string[]) {
  if (!connected.value) return;
  for (const id of users) {
    let one = followed.get(id);
    if (!one || (via && !one.via)) {
      one?.leave();
      one = { via, leave: watchPerson(id, via, setWatchedPerson, () => forget(id)) };
    }
    followed.delete(id); // Reinsert to mark as most recently used.
    followed.set(id, one);
  }
  for (const [id, { leave }] of followed) {
    if (followed.size <= max) return;
    leave();
    forget(id);
  }
}

/** sharedChatWith returns the chat through which the user sees another user's card, unless it is a tribe. */
export function sharedChatWith(id: string) {
  const via = followed.get(id)?.via;
  return via && dialog(via)?.info?.type !== 'TRIBE' ? via : undefined;
}

function forget(id: string) {
  followed.delete(id);
  unwatchPerson(id);
}

/** usePresence fetches and subscribes to the cards of the users that a screen shows. */
export function usePresence(users: readonly string[], chat: number | undefined) {
  const via = isSecret(chat) ? undefined : chat; // The server does not know secret chats.
  useEffect(() => {
    if (!connected.value) return;
    void fetchProfiles(users, via); // Cached cards may be stale.
    subscribePresence(via, users);
  }, [users.join(), via, connected.value]);
}

/** startPresence subscribes to the peers of the most recent direct chats. */
export function startPresence() {
  onEvent((event) => {
    // A user who was added to a group shares exact presence there only after their first message, so
    // resubscribe when it arrives.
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
  const directs = computed(() => chats.value.filter((c) => c.peer && !isSecret(c.conversation_id)).slice(0, latest));
  const peers = computed(() =>
    directs.value
      .map((d) => d.peer)
      .sort()
      .join(),
  ); // Sorted, so that reordering chats doesn't rerun the effect.
  effect(() => {
    if (connected.value && peers.value)
      for (const d of directs.peek()) subscribePresence(d.conversation_id!, [d.peer!]);
  });
}
