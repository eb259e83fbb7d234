// Light, dark, or as the system is. It is known before anything is drawn.

import { signal } from '@preact/signals';

export type Theme = 'system' | 'light' | 'dark';

const place = 'kith-theme';

const chosen = (): Theme => {
  try {
    const there = localStorage.getItem(place);
    return there === 'light' || there === 'dark' ? there : 'system';
  } catch {
    return 'system'; // Without storage it was not chosen.
  }
};

export const theme = signal<Theme>(chosen());

export function setTheme(next: Theme) {
  theme.value = next;
  show();
  try {
    localStorage.setItem(place, next);
  } catch {
    /* It lasts as long as the page. */
  }
}

function show() {
  const { dataset } = document.documentElement;
  if (theme.value === 'system') delete dataset.theme;
  else dataset.theme = theme.value;
  for (const bar of document.querySelectorAll<HTMLMetaElement>('meta[name=theme-color]')) {
    // The browser's own bars.
    const of = bar.dataset.of!;
    bar.media = theme.value === 'system' ? `(prefers-color-scheme: ${of})` : of === theme.value ? 'all' : 'not all';
  }
}

show();
addEventListener('storage', (event) => {
  // It was changed in another tab.
  if (event.key !== place) return;
  theme.value = chosen();
  show();
});
