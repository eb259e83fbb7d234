// Lists that come in pages: the first at once, the next when the end of what is there comes into view.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { connected } from '../api/socket.ts';

interface Page<T> {
  items: readonly T[];
  cursor?: string;
}

/** usePages asks for pages and puts each to what is there. The element that gets `end` stands after the list. */
export function usePages<T>(
  ask: (cursor: string) => Promise<Page<T>>,
  add: (there: readonly T[], more: readonly T[]) => readonly T[],
) {
  const items = useSignal<readonly T[] | undefined>(undefined);
  const cursor = useSignal<string | undefined>('');
  const end = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const next = cursor.value;
    if (next === undefined || !connected.value) return;
    let asked = false;
    const more = async () => {
      if (asked) return;
      asked = true;
      try {
        const page = await ask(next);
        items.value = add(items.value ?? [], page.items);
        cursor.value = page.cursor || undefined;
      } catch {
        asked = false;
      } // Scrolling back to here asks again, and so does the next connection.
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
