// The theme setting. It is applied before the first render.

import { signal } from '@preact/signals';

export type Theme = 'system' | 'light' | 'dark';

const place = 'kith-theme';

const chosen = (): Theme => {
  try {
    const existing = localStorage.getItem(place);
    return existing === 'light' || existing === 'dark' ? existing : 'system';
  } catch {
    return 'system'; // Storage is blocked.
  }
};

export const theme = signal<Theme>(chosen());

export function setTheme(next: Theme) {
  theme.value = next;
  show();
  try {
    localStorage.setItem(place, next);
  } catch {
    /* Storage is blocked; the theme lasts until reload. */
  }
}

function show() {
  const { dataset } = document.documentElement;
  if (theme.value === 'system') delete dataset.theme;
  else dataset.theme = theme.value;
  for (const bar of document.querySelectorAll<HTMLMetaElement>('meta[name=theme-color]')) {
    // Match the browser's toolbar color to the theme.
    const of = bar.dataset.of!;
    bar.media = theme.value === 'system' ? `(prefers-color-scheme: ${of})` : of === theme.value ? 'all' : 'not all';
  }
}

show();
addEventListener('storage', (event) => {
  // Apply theme changes made in other tabs.
  if (event.key !== place) return;
  theme.value = chosen();
  show();
});
