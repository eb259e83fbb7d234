// Being in a room. What is said is only in this page's memory: it is not kept on the device, and never waits in the outbox.

import { signal, type Signal } from '@preact/signals';
import { call, socket, type ApiError } from '../api/socket.ts';
import type { GetRoomResponse, RoomMessage } from '../api/types.gen.ts';
import { onEvent } from '../store/sync.ts';

/** A Line is something that was said or, without that, a time in which the connection was lost. */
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
  stirred: Signal<number>; // How often the people or their standings may have changed.
}

/** The page draws as many lines as in a conversation. Older ones are gone. */
const mostLines = 240;

/** full is the server's code for a subscription for which there is no seat. */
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

/** enterRoom is in the room until the returned function is called, or the server ends it. */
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
  const refused = (no: ApiError) => {
    out.value =
      no.code === 'denied'
        ? { why: 'denied', sentence: no.message }
        : { why: no.code === 'not_found' ? 'gone' : 'ended' };
  };
  const deaf = onEvent((event) => {
    if (event.conversation !== conversation_id) return;
    if (event.type === 'RoomMessage') add(event.at, event.body);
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
    if (about.value && (!lines.value.length || lines.value.at(-1)!.said)) add(Date.now());
    inside.value = true;
    ask().catch((no: ApiError) => {
      if (!no.passing || !about.value) refused(no);
    });
  });
  subscription.on('unsubscribed', ({ code }) => {
    // 0: it was ended here. Otherwise only Rooms.Get says why.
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
