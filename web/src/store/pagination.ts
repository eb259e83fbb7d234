// Infinite scrolling for cursor-paginated lists.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { connected } from '../api/socket.ts';

interface Page<T> {
  items: readonly T[];
  cursor?: string;
}

/**
 * usePages fetches pages with `fetcher` and merges them with `add`. Attach the `end` ref to an element after
 * the list; the next page loads when that element scrolls into view.
 */
export function usePages<T>(
  fetcher: (cursor: string) => Promise<Page<T>>,
  add: (existing: readonly T[], more: readonly T[]) => readonly T[],
) {
  const items = useSignal<readonly T[] | undefined>(undefined);
  const cursor = useSignal<string | undefined>('');
  const end = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const next = cursor.value;
    if (next === undefined || !connected.value) return;
    let requested = false;
    const more = async () => {
      if (requested) return;
      requested = true;
      try {
        const page = await fetcher(next);
        items.value = add(items.value ?? [], page.items);
        cursor.value = page.cursor || undefined;
      } catch {
        requested = false;
      } // Retried on reconnect or when the end scrolls into view again.
    };
    const watch = new IntersectionObserver(([last]) => {
      if (last?.isIntersecting) void more();
    });
    if (!next) void more();
    watch.observe(end.current!);
    return () => watch.disconnect();
  }, [cursor.value, connected.value]);
  return { items, end, whole: cursor.value === undefined };
}
