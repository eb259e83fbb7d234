// The state of a joined room. Messages are held only in memory, and bypass both local storage and the
// outbox.

import { signal, type Signal } from '@preact/signals';
import { call, socket, type KithError } from '../../api/socket.ts';
import type { GetRoomResponse, RoomMessage } from '@kith/sdk/types';
import { onEvent } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';

/** A Line is a message or, if `said` is missing, a marker for a lost connection. */
export interface Line {
  key: number;
  at: number;
  said?: RoomMessage;
}

export interface RoomSession {
  conversation_id: number;
  about: Signal<GetRoomResponse | undefined>;
  lines: Signal<readonly Line[]>;
  inside: Signal<boolean>;
  out: Signal<{ why: 'full' | 'denied' | 'gone' | 'ended'; sentence?: string } | undefined>;
  stirred: Signal<number>; // Incremented when the participants or their statuses may have changed.
}

/** The maximum number of lines to keep, which matches a chat's render window. Older lines are discarded. */
const mostLines = 240;

/** The unsubscribe code that the server sends when a room is full. */
const full = 106;

export const newRoomSession = (conversation_id: number): RoomSession => ({
  conversation_id,
  about: signal(undefined),
  lines: signal([]),
  inside: signal(false),
  out: signal(undefined),
  stirred: signal(0),
});

export const isRoomAdmin = ({ about }: RoomSession) =>
  about.value?.status === 'ADMIN' || about.value?.status === 'OWNER';

/**
 * enterRoom subscribes to a room and returns a function that leaves it. If the server ends the
 * subscription, it sets `out`.
 */
export function enterRoom({ conversation_id, about, lines, inside, out, stirred }: RoomSession): () => void {
  const client = socket();
  if (!client) return () => {};
  let key = 0;
  const add = (at: number, said?: RoomMessage) => {
    lines.value = [...lines.value.slice(1 - mostLines), { key: key++, at, said }];
  };
  const learn = (news: GetRoomResponse) => {
    about.value &&= { ...about.value, ...news };
  };
  const ask = () =>
    call('Rooms.Get', { conversation_id }).then((now) => {
      about.value = now;
      stirred.value++;
    });
  const refused = (error: KithError) => {
    out.value =
      error.code === 'denied'
        ? { why: 'denied', sentence: error.message }
        : { why: error.code === 'not_found' ? 'gone' : 'ended' };
  };
  const deaf = onEvent((event) => {
    if (event.conversation !== conversation_id) return;
    if (event.type === 'RoomMessage' && !event.body.content?.custom?.quiet) add(event.at, event.body);
    if (event.type === 'RoomChanged') learn({ room: event.body.room });
    if (event.type === 'RoomOccupancy') learn({ people: event.body.people });
    if (event.type === 'RoomStatusChanged')
      learn({ status: event.body.kind, until: event.body.until, offered: event.body.offered });
    if (event.type === 'RoomOccupancy' || event.type === 'RoomStatusChanged') stirred.value++;
  });
  const subscription = client.newSubscription(`c:${conversation_id}`);
  subscription.on('subscribing', () => {
    inside.value = false;
  });
  subscription.on('subscribed', () => {
    if (about.value && (!lines.value.length || lines.value.at(-1)!.said)) add(serverNow());
    inside.value = true;
    ask().catch((error: KithError) => {
      if (!error.retryable || !about.value) refused(error);
    });
  });
  subscription.on('unsubscribed', ({ code }) => {
    // Code 0 means that this client unsubscribed. For other codes, call Rooms.Get to find the reason.
    inside.value = false;
    if (code)
      ask().then(() => {
        out.value = { why: code === full ? 'full' : 'ended' };
      }, refused);
  });
  subscription.subscribe();
  return () => {
    deaf();
    client.removeSubscription(subscription);
  };
}
