// This browser's notification preferences. All tabs share them.

import { signal } from '@preact/signals';

/** storedFlag returns a boolean in localStorage. If storage is blocked, the value lasts until the page closes. */
function storedFlag(key: string, initial: boolean) {
  const current = signal(initial);
  const read = () => {
    try {
      current.value = (localStorage.getItem(key) ?? String(initial)) === 'true';
    } catch {
      /* Keep the current value. */
    }
  };
  read();
  addEventListener('storage', read);
  return {
    get value() {
      return current.value;
    },
    set value(next: boolean) {
      current.value = next;
      try {
        localStorage.setItem(key, String(next));
      } catch {
        /* Keep the value in memory. */
      }
    },
  };
}

export const soundEnabled = storedFlag('kith-sound', true);

/** notificationsEnabled is true if an open tab may show notifications, which needs no push service. */
export const notificationsEnabled = storedFlag('kith-notifications', false);

/** offerAnswered is true once the user has accepted or dismissed the offer to turn on notifications. */
export const offerAnswered = storedFlag('kith-notification-offer', false);
