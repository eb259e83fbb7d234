// The low-level API: connection, state, sync and outbox, without a storage layout or sign-in. Apps use
// KithClient, which builds on it.

import { signal } from '@preact/signals-core';
import { createConnection } from './connection.ts';
import type { Context, CoreOptions } from './context.ts';
import { createPins } from './encrypted-pins.ts';
import { createOutboxQueue } from './outbox-queue.ts';
import { targetsOf } from './outbox-restore.ts';
import { createPeople } from './people.ts';
import { createReactions } from './reactions.ts';
import { createStore } from './store.ts';
import { createSync } from './sync.ts';
import { createThrottle } from './throttle.ts';
import { createTimers } from './timers.ts';

export { codeExpired, codeSignedOut, revokedReasons } from './connection.ts';
export type { CoreOptions } from './context.ts';
export { mustEncrypt, type PinStorage } from './encrypted-pins.ts';
export { reportForeground } from './foreground.ts';
export * from './outbox-item.ts';
export type { OutboxPolicy } from './outbox-queue.ts';
export type { Person } from './people.ts';
export { createReadMarkers } from './read-markers.ts';
export type { DetachedLog, LocalDialog } from './store.ts';
export { pageSize, type SyncEvent } from './sync.ts';
export { createThreads, type SeqRange } from './threads.ts';
export { trackTyping } from './typing.ts';

export type Core = ReturnType<typeof createCore>;

/**
 * createCore returns an idle core. To start it, set `store.me`, and call `sync.load` and `sync.connect`. Call
 * `outbox.resume` after each Connected event. To stop it, call `timers.close` and `connection.disconnect`.
 */
export function createCore(options: CoreOptions) {
  const timers = createTimers();
  const encrypted = createPins(options.pins);
  const ctx: Context = {
    ...options,
    encrypted,
    epoch: signal(''),
    timers,
    throttle: createThrottle(timers),
    hooks: {},
  };
  const connection = createConnection(ctx);
  const store = createStore(ctx);
  const people = createPeople(timers, connection.call);
  const outbox = createOutboxQueue(ctx, connection);
  outbox.policy.lastSeen = (chat) => store.dialogs.peek().get(chat)?.state?.read;
  outbox.policy.targets = (item, chat) => targetsOf(item, [store.log(chat).peek(), store.openChats.get(chat)?.peek()]);
  const sync = createSync(ctx, connection, store, people, outbox);
  const reactions = createReactions(ctx, connection, store, outbox, sync);
  return { ...ctx, connection, store, people, outbox, sync, reactions };
}
