// Tracks whether the user is visible in Nearby. This module is in the initial bundle.

import { computed, effect, signal } from '@preact/signals';
import { call, connected } from '../api/socket.ts';
import type { NearbyStateResponse } from '@kith/sdk/types';
import { savedPlaces } from './persist.ts';
import { userResource } from './resource.ts';
import { outbox, type OutboxItem } from './outbox.ts';
import { onEvent } from './sync.ts';

/** purpose identifies the consent to appear in Nearby. */
export const purpose = 'nearby';
/** encountersPurpose identifies the consent to record encounters. */
export const encountersPurpose = 'encounters';

/**
 * fresh holds the Nearby.State responses requested since the last event that could have hidden the user.
 * Older responses may wrongly show the user as visible.
 */
const fresh = signal(new WeakSet<object>());
const doubt = () => {
  fresh.value = new WeakSet();
};
effect(() => {
  if (!connected.value) doubt();
});

const events = ['NearbyChanged', 'ConsentWithdrawn', 'AgeChanged'] as const;
onEvent((event) => {
  if (events.some((type) => type === event.type)) doubt();
}); // Must be registered before `nearby` below, which refetches on the same events.

/** hiding is true while a request to hide the user is pending in the outbox. */
export const hiding = computed(() => outbox.value.some(ends));

/** nearby is the user's visibility state, or undefined until it has loaded. */
export const nearby = userResource<NearbyStateResponse | undefined>({
  key: 'nearby',
  initial: undefined,
  events,
  async fetcher(call) {
    const since = hiding.peek() ? undefined : fresh.peek();
    const state = await call('Nearby.State', {});
    since?.add(state);
    return state;
  },
  apply: (existing, action) =>
    ends(action) ? { offered: existing?.offered, max_minutes: existing?.max_minutes } : existing,
});

type Action = Pick<OutboxItem, 'method' | 'request'>;
function withdraws({ method, request }: Action) {
  return method === 'Consents.Withdraw' && (request as { purpose?: string }).purpose === purpose;
}
function ends(action: Action) {
  return action.method === 'Nearby.Hide' || withdraws(action);
}

export const nearbyEnabled = computed(() => Boolean(nearby.value?.offered));

// Refetch when a hide request completes. Otherwise the cached state would show the user as visible again.
effect(() => {
  if (!hiding.value) return;
  doubt();
  return nearby.refresh;
});

/**
 * reporting is true while this device is the source of the user's location. Only then may the app read the
 * location without a click.
 */
export const reporting = computed(() =>
  Boolean(connected.value && nearby.value?.here && fresh.value.has(nearby.value)),
);

/** Incrementing `turn` cancels all in-flight location requests. */
export const fixes = { turn: 0 };

/** LocalState is the location data that the user's tabs share through localStorage. */
export interface LocalState {
  stays?: Stays;
  private?: readonly Fix[]; // Private places, where the user is always hidden.
  early?: boolean; // Private places were saved before consent was given, so a missing consent must not delete them.
  at?: number; // The time of the last fix, in Unix milliseconds.
  said?: string; // The last cell that the server acknowledged, or empty if unknown.
  granted?: boolean; // Whether the geolocation permission was "granted" at the last fix.
}

export function loadLocalState(): LocalState {
  try {
    return JSON.parse(savedPlaces.get() ?? '{}') as LocalState;
  } catch {
    return {};
  } // Ignore corrupt data.
}

/** localStateVersion increments whenever the stored LocalState changes. */
export const localStateVersion = signal(0);

function forgetPlaces() {
  fixes.turn++;
  savedPlaces.put(undefined);
  localStateVersion.value = localStateVersion.peek() + 1;
}

effect(() => {
  if (outbox.value.some(withdraws)) forgetPlaces();
});
onEvent((event) => {
  if (event.type === 'ConsentWithdrawn' && event.body.purpose === purpose) forgetPlaces();
  if (event.type === 'Connected' && savedPlaces.get() && !loadLocalState().early) {
    // Consent may have been withdrawn while the app was closed.
    call('Consents.List', {}).then(
      ({ consents }) => {
        if (!consents?.some((c) => c.purpose === purpose && c.given)) forgetPlaces();
      },
      () => {},
    ); // Retried on reconnect.
  }
});

/**
 * A Fix is a geolocation reading. Coordinates are in degrees, `accuracy` in meters, and `at` in Unix
 * milliseconds.
 */
export interface Fix {
  lat: number;
  lng: number;
  accuracy: number;
  at: number;
}

/**
 * A Stay is a remembered place, with the coordinates of its first fix and the time of its latest one.
 * `fixes` starts counting once the device has been there long enough. Until then the stay is
 * provisional: `at` keeps the time of the first fix, and the stay is discarded if the device moves on.
 */
export interface Stay extends Fix {
  cell: string;
  fixes: number;
}

export interface Stays {
  known?: readonly Stay[]; // Ordered by last visit, oldest first.
  said?: string; // The cell reported for the latest fix.
}
