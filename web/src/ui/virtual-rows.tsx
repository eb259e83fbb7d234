// Draws only the visible rows of a long list. The rows stay in the normal flow, and a margin replaces the omitted ones,
// so the list can have other rows before and after them, and any ancestor can scroll.

import { Fragment, type ComponentChildren, type LiHTMLAttributes } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { maxWholeRows, placeRows } from './row-layout.ts';

type Key = string | number;

/** RowProps must be spread on a row's `li`. */
export type RowProps = LiHTMLAttributes<HTMLLIElement> & { 'data-row'?: number };

interface Props<T> {
  items: readonly T[];
  keyOf: (item: T) => Key;
  current?: Key; // The open item. Its row stays drawn, also after it closes, so that focus can return to it.
  children: (item: T, row: RowProps) => ComponentChildren;
}

/** The height of a row before any has been measured, in px. */
const defaultHeight = 56;

/** The distance that the list scrolls before it draws other rows, in px. */
const scrollStep = 100;

/** VirtualRows goes inside a `ul`, at most once. */
export function VirtualRows<T>({ items, keyOf, current, children }: Props<T>) {
  const firstRow = useRef<HTMLLIElement>(null);
  const [top, setTop] = useState(0);
  const [focused, setFocused] = useState<Key>();
  const [, redraw] = useState({});
  const known = useRef({ heights: new Map<Key, number>(), usualHeight: defaultHeight, current }).current;
  known.current = current ?? known.current;
  const keys = items.map(keyOf);
  const isLong = keys.length > maxWholeRows;

  useLayoutEffect(() => {
    if (!isLong) return;
    const list = firstRow.current!.parentElement!;
    const rows = [...list.querySelectorAll<HTMLElement>(':scope > [data-row]')];
    const keyOfRow = (row: HTMLElement) => keys[Number(row.dataset.row)]!;
    const measure = () => {
      const usualHeight = rows.at(-1)!.getBoundingClientRect().height;
      if (!usualHeight) return; // On a phone, an open chat hides the list.
      if (Math.abs(usualHeight - known.usualHeight) > 0.5) {
        known.usualHeight = usualHeight; // The text size or the layout has changed.
        known.heights.clear();
        redraw({});
      }
      for (const row of rows) known.heights.set(keyOfRow(row), row.getBoundingClientRect().height);
      setTop(Math.round(-rows[0]!.getBoundingClientRect().top / scrollStep) * scrollStep);
    };
    const stop = new AbortController();
    const options = { signal: stop.signal, capture: true };
    const sizes = new ResizeObserver(measure); // It also reports the initial sizes.
    sizes.observe(rows.at(-1)!);
    addEventListener('scroll', ({ target }) => (target as Node).contains(list) && measure(), options);
    addEventListener('resize', () => redraw({}), options);
    for (const row of rows) row.addEventListener('focusin', () => setFocused(keyOfRow(row)), options);
    return () => {
      sizes.disconnect();
      stop.abort();
    };
  });

  const focusIndex = keys.indexOf(focused!);
  const currentIndex = keys.indexOf(known.current!);
  const kept = [focusIndex - 1, focusIndex, focusIndex + 1, currentIndex]; // The arrow keys need the neighbors.
  const heights = keys.map((key) => known.heights.get(key) ?? known.usualHeight);
  return placeRows(heights, { top, bottom: top + innerHeight }, kept).map(({ index, gap }) => (
    <Fragment key={keys[index]}>
      {children(items[index]!, {
        ref: index ? undefined : firstRow,
        style: gap ? { marginTop: `${gap}px` } : undefined,
        'data-row': index,
        'aria-posinset': isLong ? index + 1 : undefined,
        'aria-setsize': isLong ? keys.length : undefined,
      })}
    </Fragment>
  ));
}
