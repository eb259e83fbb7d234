// Reports cell changes to the server, from any screen, while this device is the source of the user's
// location. Importing the module starts tracking. Tracking pauses in background tabs, where browsers
// provide no location.

import { effect } from '@preact/signals';
import { call } from '../../api/socket.ts';
import { lastError } from '../../store/outbox.ts';
import { toDeviceDelay } from '../../store/time.ts';
import { route } from '../../route.ts';
import { setLocationError, hide, locate, permission, sendCell, locationError } from './locate.ts';
import { loadLocalState, reporting } from '../../store/nearby.ts';

/**
 * between is the interval between fixes, in ms of server time. It matches the server's shortest update
 * interval, so more frequent fixes would have no visible effect.
 */
const between = 15 * 60_000;

/**
 * How often to check whether a fix is due, in ms of server time. This is also the retry delay after a
 * failed fix.
 */
const pollInterval = 60_000;

// Math.abs handles a clock that was set back.
const due = () => reporting.peek() && Math.abs(Date.now() - (loadLocalState().at ?? 0)) >= toDeviceDelay(between);

let locating = false;

async function look() {
  if (!reporting.peek()) return;
  const state = (await permission())?.state;
  // Some browsers report "prompt" even though they provide fixes, so treat it as revoked only if the state
  // was previously "granted".
  if (state === 'denied' || (state === 'prompt' && loadLocalState().granted)) return withdrawn();
  if (locating || document.hidden || !due()) return;
  locating = true;
  try {
    const cell = await locate(due); // Rechecks `due`, in case another tab got a fix first.
    if (cell !== loadLocalState().said) await sendCell(cell, () => call('Nearby.Move', { cell }));
    locationError.value = undefined;
  } catch (error) {
    if (error === 'denied') withdrawn();
    else if (error === 'private') explain(error);
    else if (error !== 'offline') setLocationError(error);
  } finally {
    locating = false;
  }
}

/** withdrawn hides the user after the geolocation permission is revoked. */
function withdrawn() {
  if (!reporting.peek()) return;
  hide();
  explain('withdrawn');
}

/** explain tells the user why they were hidden: inline on the Nearby screen, and with a toast elsewhere. */
function explain(why: 'withdrawn' | 'private') {
  locationError.value = why;
  if (route.peek().at !== 'nearby')
    import('./strings.ts').then(
      ({ strings }) => {
        lastError.value = strings.troubles[why];
      },
      () => {},
    ); // If the strings fail to load, the Nearby screen still shows the reason.
}

effect(() => {
  if (reporting.value) void look();
});
effect(() => {
  const timer = setInterval(look, toDeviceDelay(pollInterval));
  return () => clearInterval(timer);
});
document.addEventListener('visibilitychange', look);
void permission().then((status) => status?.addEventListener('change', look));
