// What every page does for notifications: it tells the server when the person is looking, and loads the rest if they are on.

import { effect, signal } from '@preact/signals';
import { call, open } from '../api/socket.ts';
import { session } from '../api/session.ts';
import { go } from '../route.ts';

/** A browser has one subscription, and its tabs can be several people. This says whose it is. */
const place = 'kith-push';
const who = () => `${session()?.tenant}/${session()?.user}`;

/** wanted says that this person has turned notifications on in this browser. */
export const wanted = signal(false);

function readWanted() {
  try {
    wanted.value = localStorage.getItem(place) === who();
  } catch {
    /* Without storage there is no worker either. */
  }
}

export function want(on: boolean) {
  if (on) localStorage.setItem(place, who());
  else if (wanted.value) localStorage.removeItem(place);
  wanted.value = on;
}

/** endPush is for who leaves this browser: the next person must not get their notifications. */
export async function endPush() {
  if (wanted.value) await import('./device.ts').then((m) => m.unsubscribe()).catch(() => {}); // The server forgets the token with the device.
}

/** The server believes for a minute that the person is looking. It is told again after so many ms. */
const remind = 45_000;

export function beginPush() {
  const looking = signal(false);
  const look = () => {
    looking.value = document.visibilityState === 'visible' && document.hasFocus();
  };
  for (const type of ['focus', 'blur', 'visibilitychange']) addEventListener(type, look);
  look();
  const tell = (foreground: boolean) => void call('Push.SetForeground', { foreground }).catch(() => {}); // At worst there is a notification too many.
  effect(() => {
    if (!looking.value || !open.value) return;
    void wanted.value; // The server notes it only for people who have a token.
    tell(true);
    const timer = setInterval(() => tell(true), remind);
    return () => {
      clearInterval(timer);
      if (open.peek()) tell(false);
    };
  });
  navigator.serviceWorker?.addEventListener('message', (event) => {
    if (event.data.to) go(event.data.to);
  }); // A notification was clicked.
  addEventListener('storage', readWanted);
  readWanted();
  effect(() => {
    if (wanted.value) import('./device.ts').catch(() => {});
  }); // Without a network the next visit does it.
}
