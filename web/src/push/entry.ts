// What every page does for notifications: it tells the server when the person is looking, and loads the rest if they are on.

import { effect, signal } from '@preact/signals';
import { call, connected } from '../api/socket.ts';
import { session } from '../api/session.ts';
import { navigate } from '../route.ts';

/** A browser has one subscription, and its tabs can be several people. This says whose it is. */
const place = 'kith-push';
const who = () => `${session()?.tenant}/${session()?.user}`;

/** pushEnabled says that this person has turned notifications on in this browser. */
export const pushEnabled = signal(false);

function readWanted() {
  try {
    pushEnabled.value = localStorage.getItem(place) === who();
  } catch {
    /* Without storage there is no worker either. */
  }
}

export function setPushEnabled(on: boolean) {
  if (on) localStorage.setItem(place, who());
  else if (pushEnabled.value) localStorage.removeItem(place);
  pushEnabled.value = on;
}

/** stopPush is for who leaves this browser: the next person must not get their notifications. */
export async function stopPush() {
  if (pushEnabled.value) await import('./device.ts').then((m) => m.unsubscribe()).catch(() => {}); // The server forgets the token with the device.
}

/** The server believes for a minute that the person is looking. It is told again after so many ms. */
const remind = 45_000;

export function startPush() {
  const looking = signal(false);
  const look = () => {
    looking.value = document.visibilityState === 'visible' && document.hasFocus();
  };
  for (const type of ['focus', 'blur', 'visibilitychange']) addEventListener(type, look);
  look();
  const tell = (foreground: boolean) => void call('Push.SetForeground', { foreground }).catch(() => {}); // At worst there is a notification too many.
  effect(() => {
    if (!looking.value || !connected.value) return;
    void pushEnabled.value; // The server notes it only for people who have a token.
    tell(true);
    const timer = setInterval(() => tell(true), remind);
    return () => {
      clearInterval(timer);
      if (connected.peek()) tell(false);
    };
  });
  navigator.serviceWorker?.addEventListener('message', (event) => {
    if (event.data.to) navigate(event.data.to);
  }); // A notification was clicked.
  addEventListener('storage', readWanted);
  readWanted();
  effect(() => {
    if (pushEnabled.value) import('./device.ts').catch(() => {});
  }); // Without a network the next visit does it.
}
