// Whether the person is shown to people nearby. Only this file of the folder is in the first load.

import { computed, effect, signal } from '@preact/signals';
import { call, connected } from '../api/socket.ts';
import type { NearbyStateResponse } from '../api/types.gen.ts';
import { savedPlaces } from '../store/persist.ts';
import { userResource } from '../store/resource.ts';
import { outbox, type OutboxItem } from '../store/outbox.ts';
import { onEvent } from '../store/sync.ts';
import type { Fix, Stays } from './stays.ts';

/** purpose is the name of the consent. */
export const purpose = 'nearby';
/** encountersPurpose is that of the consent to encounters. */
export const encountersPurpose = 'encounters';

/** fresh has the states that were asked for since anything has last happened that can hide the person. Older ones may be over. */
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
}); // This comes before `mine`, which then asks again.

/** hiding says that the person wants to be hidden, and the server has not answered yet. */
export const hiding = computed(() => outbox.value.some(ends));

/** nearby is undefined until it is known. */
export const nearby = userResource<NearbyStateResponse | undefined>({
  key: 'nearby',
  first: undefined,
  events,
  async ask(call) {
    const since = hiding.peek() ? undefined : fresh.peek();
    const state = await call('Nearby.State', {});
    since?.add(state);
    return state;
  },
  after: (there, action) => (ends(action) ? { offered: there?.offered, max_minutes: there?.max_minutes } : there),
});

type Action = Pick<OutboxItem, 'method' | 'request'>;
function withdraws({ method, request }: Action) {
  return method === 'Consents.Withdraw' && (request as { purpose?: string }).purpose === purpose;
}
function ends(action: Action) {
  return action.method === 'Nearby.Hide' || withdraws(action);
}

export const nearbyEnabled = computed(() => Boolean(nearby.value?.offered));

// When it has answered, the state from before would say again that they are shown.
effect(() => {
  if (!hiding.value) return;
  doubt();
  return nearby.refresh;
});

/** reporting says that this device says where they are. Only then is the browser asked without a press. */
export const reporting = computed(() =>
  Boolean(connected.value && nearby.value?.here && fresh.value.has(nearby.value)),
);

effect(() => {
  if (reporting.value) import('./tracking.ts').catch(() => {});
}); // They stay in the area in which they are shown.

/** turn grows when a fix that is on its way must no longer be used. */
export const fixes = { turn: 0 };

/** LocalState is what all tabs of a person know together. */
export interface LocalState {
  stays?: Stays;
  private?: readonly Fix[]; // Where they are never shown.
  early?: boolean; // There are only private places, from before the consent. That it is missing does not mean that it was withdrawn.
  at?: number; // Of the last fix, in Unix milliseconds.
  said?: string; // The cell that the server has; empty: that is not known.
  granted?: boolean; // The browser gave the last fix without having to ask.
}

export function loadLocalState(): LocalState {
  try {
    return JSON.parse(savedPlaces.get() ?? '{}') as LocalState;
  } catch {
    return {};
  } // What is damaged is forgotten.
}

/** localStateVersion grows when the memory has changed. */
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
    // It may have been withdrawn while this page was closed.
    call('Consents.List', {}).then(
      ({ consents }) => {
        if (!consents?.some((c) => c.purpose === purpose && c.given)) forgetPlaces();
      },
      () => {},
    ); // The next connection asks again.
  }
});
