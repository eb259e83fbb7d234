import { signal, type Signal } from '@preact/signals';

/**
 * perConversation returns an accessor for per-conversation signals. Each signal is created on first access
 * with the value `first`.
 */
export function perConversation<T>(
  first: T,
): ((conversation: number) => Signal<T>) & { all(): Iterable<[number, Signal<T>]> } {
  const there = new Map<number, Signal<T>>();
  const of = (conversation: number) => {
    let one = there.get(conversation);
    if (!one) there.set(conversation, (one = signal(first)));
    return one;
  };
  return Object.assign(of, { all: () => there.entries() });
}
