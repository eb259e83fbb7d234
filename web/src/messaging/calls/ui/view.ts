import { signal } from '@preact/signals';

/** minimized is true while the call is shown as a bar above the app. */
export const minimized = signal(false);

export const minimize = () => {
  minimized.value = true;
};
export const expand = () => {
  minimized.value = false;
};
