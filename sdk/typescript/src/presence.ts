import { computed, effect, untracked, type ReadonlySignal } from '@preact/signals-core';
import type { Core } from './core.ts';
import type { Person } from './people.ts';

/** WatchedUser is a live view of a user's profile and presence. */
export interface WatchedUser {
  /** The profile fields that the current user may see. */
  readonly card: ReadonlySignal<Person>;
  /** Whether the user is known to be online. It is false while this client is disconnected. */
  readonly online: ReadonlySignal<boolean>;
  /** close ends the subscription. */
  close(): void;
}

export function watchUser({ connection, people }: Core, id: string, chat?: number): WatchedUser {
  const card = computed(() => people.person(id));
  const unwatch = () => people.unwatchPerson(id);
  const stop = effect(() => {
    if (connection.connected.value)
      return untracked(() => connection.watchPerson(id, chat, people.setWatchedPerson, unwatch));
  });
  return {
    card,
    online: computed(() => connection.connected.value && Boolean(card.value.presence?.online)),
    close() {
      stop();
      unwatch();
    },
  };
}
