// The appearance settings of this browser. They are applied before the first render, and all tabs share them.

import { effect, signal } from '@preact/signals';

export interface Preference<T extends string> {
  value: T;
  readonly choices: readonly T[];
}

/** preference returns one of `choices` in localStorage. If storage is blocked, the value lasts until a reload. */
function preference<const T extends string>(key: string, choices: readonly T[], initial: T): Preference<T> {
  const current = signal(initial);
  const read = () => {
    try {
      const stored = localStorage.getItem(key);
      current.value = choices.find((choice) => choice === stored) ?? initial;
    } catch {
      /* Keep the current value. */
    }
  };
  read();
  addEventListener('storage', read);
  return {
    choices,
    get value() {
      return current.value;
    },
    set value(next) {
      current.value = next;
      try {
        localStorage.setItem(key, next);
      } catch {
        /* Keep the value in memory. */
      }
    },
  };
}

export const theme = preference('kith-theme', ['system', 'light', 'dark'], 'system');
export const textSize = preference('kith-text-size', ['small', 'normal', 'large', 'largest'], 'normal');
export const density = preference('kith-density', ['comfortable', 'compact'], 'comfortable');
export const sendKey = preference('kith-send-key', ['enter', 'ctrl-enter'], 'enter');

/** isSendKey reports whether a key in a composer sends the message. On a touch screen, Enter starts a new line. */
export function isSendKey({ key, shiftKey, ctrlKey, metaKey }: KeyboardEvent): boolean {
  if (key !== 'Enter' || shiftKey) return false;
  return ctrlKey || metaKey || (sendKey.value === 'enter' && !matchMedia('(pointer: coarse)').matches);
}

effect(() => {
  const { dataset } = document.documentElement;
  dataset.textSize = textSize.value;
  dataset.density = density.value;
  if (theme.value === 'system') delete dataset.theme;
  else dataset.theme = theme.value;
  for (const bar of document.querySelectorAll<HTMLMetaElement>('meta[name=theme-color]')) {
    // Match the browser's toolbar color to the theme.
    const of = bar.dataset.of!;
    bar.media = theme.value === 'system' ? `(prefers-color-scheme: ${of})` : of === theme.value ? 'all' : 'not all';
  }
});
