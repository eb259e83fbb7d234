// Asks the browser where it is, and turns that into a cell. The point goes into this browser's local
// storage and nowhere else.

import { signal } from '@preact/signals';
import { connected, ApiError } from '../api/socket.ts';
import { savedPlaces } from '../store/persist.ts';
import { fixes, nearby, loadLocalState, localStateVersion, type LocalState } from './state.ts';
import type { Fix } from './stays.ts';

function remember(more: LocalState) {
  savedPlaces.put(JSON.stringify({ ...loadLocalState(), ...more }));
  localStateVersion.value++;
}

/** A Failure is why there is no cell. `dropped`: it is no longer wanted, so there is nothing to say. `private`: the person is at a private place. */
export type Failure = 'denied' | 'noFix' | 'noService' | 'notLoaded' | 'offline' | 'withdrawn' | 'private' | 'dropped';

/** locationError is what has gone wrong last. The screen puts it into words. */
export const locationError = signal<Failure | ApiError | undefined>(undefined);

export function setLocationError(no: unknown) {
  if (no !== 'dropped')
    locationError.value = no instanceof ApiError || typeof no === 'string' ? (no as Failure | ApiError) : 'noFix';
}

/** fixTimeout is how long a fix may take, in ms. The time in which the browser asks for permission does not count. */
const fixTimeout = 20_000;

/**
 * locate returns the cell to say, unless it is no longer wanted when the fix comes. It throws a Failure.
 * At a private place there is no cell, and whoever is shown is hidden.
 */
export async function locate(wanted: () => boolean): Promise<string> {
  const { fix, granted, rule } = await take(wanted);
  remember({ at: fix.at, granted, early: false });
  if (rule.isPrivate(loadLocalState().private ?? [], fix)) {
    if (nearby.peek()?.area) hide();
    throw 'private';
  }
  const [cell, stays] = rule.cellFor(loadLocalState().stays ?? {}, fix);
  remember({ stays });
  return cell;
}

/** markPrivate makes the place private at which the person is, and hides them. It throws a Failure. */
export async function markPrivate(agreed: boolean) {
  const { fix, rule } = await take(() => true);
  remember({ private: rule.withPrivate(loadLocalState().private ?? [], fix), early: !agreed });
  if (nearby.peek()?.area) hide();
}

/** unmarkPrivate deletes the private place that was marked at a time. */
export function unmarkPrivate(at: number) {
  if (savedPlaces.get()) remember({ private: loadLocalState().private?.filter((place) => place.at !== at) });
}

/** take returns a fix that may be remembered, with the rule for it, which is loaded meanwhile. */
async function take(wanted: () => boolean) {
  const { turn } = fixes;
  const [fix, rule] = await Promise.all([
    ask(),
    import('./stays.ts').catch(() => {
      throw 'notLoaded';
    }),
  ]);
  const granted = (await permission())?.state === 'granted';
  if (turn !== fixes.turn || !wanted()) throw 'dropped';
  if (!connected.value) throw 'offline'; // Also after a sign-out, when nothing may be written any more.
  return { fix, granted, rule };
}

/** position is for places, and is not remembered. It throws a Failure. */
export const position = async () => ask().then(({ lat, lng }) => ({ latitude: lat, longitude: lng }));

const ask = () =>
  new Promise<Fix>((resolve, reject) => {
    if (!isSecureContext || !navigator.geolocation) return reject('noService');
    navigator.geolocation.getCurrentPosition(
      ({ coords }) =>
        resolve({ lat: coords.latitude, lng: coords.longitude, accuracy: coords.accuracy, at: Date.now() }),
      (error) => reject(error.code === error.PERMISSION_DENIED ? 'denied' : 'noFix'),
      { timeout: fixTimeout },
    );
  });

/** permission is undefined in browsers that do not say. */
export const permission = async () => navigator.permissions?.query({ name: 'geolocation' }).catch(() => undefined);

/**
 * sendCell sends a cell once. It never uses the outbox: a request id would leave a hash on the server from which
 * the cell can be guessed, and a late request would say where the person was.
 */
export async function sendCell(cell: string, send: () => Promise<unknown>) {
  const { turn } = fixes;
  remember({ said: '' });
  try {
    await send();
    if (turn === fixes.turn && savedPlaces.get()) remember({ said: cell });
  } finally {
    nearby.refresh(); // No event says that a move waits.
  }
}

/** hide does use the outbox: who is offline is hidden as soon as the server can be reached. */
export function hide() {
  fixes.turn++;
  locationError.value = undefined;
  nearby.does('Nearby.Hide', {}).catch(() => {}); // The page shows the server's sentence.
}
