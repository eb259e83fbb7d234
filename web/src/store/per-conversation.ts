import { signal, type Signal } from '@preact/signals';

/**
 * perConversation returns an accessor for per-conversation signals. Each signal is created on first access
 * with the value `first`.
 */
export function perConversation<T>(
  first: T,
): ((conversation: number) => Signal<T>) & { all(): Iterable<[number, Signal<T>]> } {
  const existing = new Map<number, Signal<T>>();
  const of = (conversation: number) => {
    let one = existing.get(conversation);
    if (!one) existing.set(conversation, (one = signal(first)));
    return one;
  };
  return Object.assign(of, { all: () => existing.entries() });
}
