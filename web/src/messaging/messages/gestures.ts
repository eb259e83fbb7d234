// Touch gestures in the message list: a swipe replies, and a double tap reacts.

import { DragGesture } from '@use-gesture/vanilla';

/** Distances in px. */
const swipe = { starts: 12, replies: 56, max: 80 };
const maxTapDistance = 24;

/** The longest tap, and the longest pause within a double tap, in ms. */
const maxTapTime = 300;

interface Actions {
  bubbleAt(event: MouseEvent): HTMLElement | undefined;
  canReply(): boolean;
  reply(bubble: HTMLElement): void;
  react(bubble: HTMLElement): void;
}

/** listenForGestures returns a function that stops listening. */
export function listenForGestures(box: HTMLElement, actions: Actions): () => void {
  let bubble: HTMLElement | undefined;
  let isSwiping = false;
  let lastTap: { bubble: HTMLElement; event: PointerEvent } | undefined;

  const onTap = (bubble: HTMLElement, event: PointerEvent) => {
    const first = lastTap;
    lastTap = undefined;
    if ((event.target as Element).closest('a, button, [role=button]')) return;
    if (first?.bubble === bubble && isDoubleTap(first.event, event)) actions.react(bubble);
    else lastTap = { bubble, event };
  };

  const gesture = new DragGesture(
    box,
    ({ event: anyEvent, first, last, tap, elapsedTime, movement: [x, y] }) => {
      const event = anyEvent as PointerEvent;
      if (first) {
        const isIgnored =
          event.pointerType === 'mouse' || (event.target as Element).closest('input, .leaflet-container');
        bubble = isIgnored ? undefined : actions.bubbleAt(event);
        isSwiping = false;
      }
      if (!bubble) return;
      isSwiping ||= Math.abs(x) > Math.max(swipe.starts, 2 * Math.abs(y)) && actions.canReply();
      if (isSwiping) showSwipe(bubble, last ? 0 : x);
      if (event.type !== 'pointerup') return; // The browser cancels the pointer when it starts to scroll.
      if (isSwiping && Math.abs(x) >= swipe.replies) actions.reply(bubble);
      else if (tap && elapsedTime < maxTapTime) onTap(bubble, event);
    },
    { pointer: { capture: false, keys: false }, tapsThreshold: swipe.starts },
  );
  return () => gesture.destroy();
}

const isDoubleTap = (first: PointerEvent, second: PointerEvent) =>
  second.timeStamp - first.timeStamp < 2 * maxTapTime &&
  Math.hypot(second.clientX - first.clientX, second.clientY - first.clientY) < maxTapDistance;

/** showSwipe moves a bubble with the finger. Both directions work, because Telegram and Signal differ. */
function showSwipe(bubble: HTMLElement, x: number) {
  const distance = Math.min(Math.abs(x), swipe.max);
  bubble.style.translate = x ? `${Math.sign(x) * distance}px` : '';
  if (x) bubble.dataset.swipe = x < 0 ? 'left' : 'right';
  else delete bubble.dataset.swipe;
  bubble.toggleAttribute('data-replies', distance >= swipe.replies);
}
