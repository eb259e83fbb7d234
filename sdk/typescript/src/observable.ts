import { computed, type ReadonlySignal } from '@preact/signals-core';

/** observable returns a computed signal whose subscribers cannot interrupt the SDK. Their exceptions go to `onError`. */
export function observable<T>(compute: () => T, onError: (error: unknown) => void): ReadonlySignal<T> {
  const signal = computed(compute);
  const subscribe = signal.subscribe.bind(signal);
  signal.subscribe = (listener) =>
    subscribe((value) => {
      try {
        listener(value);
      } catch (error) {
        onError(error);
      }
    });
  return signal;
}
