// While this device says where the person is, it tells the server when they are in another cell:
// whichever screen is open. It begins when it is loaded. Browsers give no fix to a page that is not seen.

import { effect } from '@preact/signals';
import { call } from '../api/socket.ts';
import { lastError } from '../store/outbox.ts';
import { toDeviceDelay } from '../store/time.ts';
import { route } from '../route.ts';
import { setLocationError, hide, locate, permission, sendCell, locationError } from './locate.ts';
import { loadLocalState, reporting } from './state.ts';

/**
 * between is the time from one fix to the next, in ms of the server: its shortest tick. Others would see
 * nothing of more fixes.
 */
const between = 15 * 60_000;

/** So often the page looks whether a fix is due, in ms of the server. That is also the pause after one that has failed. */
const pollInterval = 60_000;

const due = () => reporting.peek() && Math.abs(Date.now() - (loadLocalState().at ?? 0)) >= toDeviceDelay(between); // A clock can be set back.

let locating = false;

async function look() {
  if (!reporting.peek()) return;
  const state = (await permission())?.state;
  // Some browsers say "prompt" although they give fixes, so that counts only where it was "granted".
  if (state === 'denied' || (state === 'prompt' && loadLocalState().granted)) return withdrawn();
  if (locating || document.hidden || !due()) return;
  locating = true;
  try {
    const cell = await locate(due); // Another tab may be faster.
    if (cell !== loadLocalState().said) await sendCell(cell, () => call('Nearby.Move', { cell }));
    locationError.value = undefined;
  } catch (no) {
    if (no === 'denied') withdrawn();
    else if (no === 'private') explain(no);
    else if (no !== 'offline') setLocationError(no);
  } finally {
    locating = false;
  }
}

/** withdrawn hides somebody who no longer lets the page know where they are. */
function withdrawn() {
  if (!reporting.peek()) return;
  hide();
  explain('withdrawn');
}

/** explain says why the person is hidden now, on whichever screen they are. */
function explain(why: 'withdrawn' | 'private') {
  locationError.value = why;
  if (route.peek().at !== 'nearby')
    import('./strings.ts').then(
      ({ strings }) => {
        lastError.value = strings.troubles[why];
      },
      () => {},
    ); // The screen still says it.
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
