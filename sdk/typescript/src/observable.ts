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

/** isEqual compares JSON-like values. An undefined field equals a missing one. */
function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (!a || !b || typeof a !== 'object' || typeof b !== 'object') return false;
  for (const key in a) if (!isEqual(a[key as never], b[key as never])) return false;
  for (const key in b) if (!(key in a) && b[key as never] !== undefined) return false;
  return true;
}

/** observableList is like observable, but an unchanged item keeps its identity, and so does an unchanged list. */
export function observableList<T extends { id: unknown }>(compute: () => T[], onError: (error: unknown) => void) {
  let list: readonly T[] = [];
  return observable(() => {
    const previous = new Map(list.map((item) => [item.id, item]));
    const next = compute().map((item) => (isEqual(previous.get(item.id), item) ? previous.get(item.id)! : item));
    if (next.length !== list.length || next.some((item, i) => item !== list[i])) list = next;
    return list;
  }, onError);
}
