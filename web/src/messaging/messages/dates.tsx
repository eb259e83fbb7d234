// The dates in a message list. Each opens a calendar.

import { useSignal, type ReadonlySignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { formatDate, t } from '../../i18n/index.ts';

/** openCalendar lets the user jump to a day. The calendar starts at the time `at`. */
export const openCalendar = async (conversation: number, at?: number) =>
  (await import('./calendar.tsx')).showCalendar(conversation, at);

/** DateButton is not a tab stop. Keyboard users open the calendar from the chat's search bar. */
export const DateButton = ({ conversation, at }: { conversation: number; at: number }) => (
  <button tabIndex={-1} title={t.jumpToDate} aria-haspopup="dialog" onClick={() => void openCalendar(conversation, at)}>
    <time dateTime={isoDate(at)}>{formatDate(at)}</time>
  </button>
);

/** isoDate returns the local date of a time, such as "2026-01-31". */
export const isoDate = (at: number) =>
  new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);

/** How long the floating date stays after the user stops scrolling, in ms. */
const lingersFor = 2000;

interface Props {
  conversation: number;
  scrolledTo: ReadonlySignal<{ at: number } | undefined>;
}

/** FloatingDate shows the date of the top message while the user scrolls. */
export function FloatingDate({ conversation, scrolledTo: { value: top } }: Props) {
  const faded = useSignal<typeof top>(undefined);
  const isHovered = useSignal(false);
  useEffect(() => {
    if (isHovered.value) return;
    const timer = setTimeout(() => {
      faded.value = top;
    }, lingersFor);
    return () => clearTimeout(timer);
  }, [top, isHovered.value]);
  if (!top || faded.value === top) return null;
  const hover = (event: PointerEvent) => {
    isHovered.value = event.type === 'pointerenter';
  };
  return (
    <div class="day floating" onPointerEnter={hover} onPointerLeave={hover}>
      <DateButton conversation={conversation} at={top.at} />
    </div>
  );
}
