// What belongs to the person alone and is in no chat: their rules, whom they have blocked. It is
// kept on the device, and shows at once what is still on its way to the server.

import { computed, signal, type ReadonlySignal } from '@preact/signals';
import type { Events } from '../api/types.gen.ts';
import { call, connected, type Method, type Reply, type Request } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import { autosave, load } from './persist.ts';
import { outbox, enqueue, type OutboxItem } from './outbox.ts';
import { onEvent } from './sync.ts';

/** Action is what somebody does, without when. */
export type Action = { [M in Method]: Pick<OutboxItem<M>, 'method' | 'request'> }[Method];

interface ResourceOptions<T> {
  key: string; // Under which the device keeps it.
  first: T;
  ask: (from: typeof call) => Promise<T>;
  after: (there: T, action: Action) => T;
  events: readonly (keyof Events)[]; // After these it is asked for again.
}

export interface UserResource<T> extends ReadonlySignal<T> {
  /** does something that changes it. */
  does<M extends Method>(method: M, request: Omit<Request<M>, 'request_id'>): Promise<Reply<M>>;
  refresh(): void;
}

/** userResource returns it as it is now, and keeps it up to date. */
export function userResource<T>({ key: name, first, ask, after, events }: ResourceOptions<T>): UserResource<T> {
  const key = `mine:${name}`;
  const known = signal(first);
  let [asked, answered] = [0, 0]; // An answer that needs many calls can be overtaken by a later one.
  const refresh = () => {
    const turn = ++asked;
    if (connected.value)
      ask(call).then(
        (now) => {
          if (turn > answered) [answered, known.value] = [turn, now];
        },
        () => {},
      ); // Offline: what is kept is shown.
  };
  void load<T>(key).then((kept) => {
    if (!answered && kept.has(key)) known.value = kept.get(key)!;
  });
  autosave(key, () => known.value);
  onEvent((event) => {
    if (event.type === 'Connected' || (events as readonly string[]).includes(event.type)) throttled(refresh);
  });
  refresh();
  const now = computed(() => outbox.value.reduce((there, action) => after(there, action as Action), known.value));
  return Object.assign(now, {
    refresh,
    async does<M extends Method>(method: M, request: Omit<Request<M>, 'request_id'>) {
      const reply = await enqueue(method, request);
      known.value = after(known.value, { method, request } as Action); // It is no longer on its way.
      return reply;
    },
  });
}

/** fetchAllPages asks for a whole list. The server bounds how long it can be. */
export async function fetchAllPages<T>(
  ask: (cursor: string) => Promise<{ items: readonly T[]; cursor?: string }>,
): Promise<readonly T[]> {
  const all: T[] = [];
  for (let cursor = ''; ; ) {
    const page = await ask(cursor);
    all.push(...page.items);
    if (!page.cursor) return all;
    cursor = page.cursor;
  }
}
