// The second tap of a double tap must not press a control that the first tap has moved under the finger.

/** Two taps within this many ms and px are a double tap. A mouse reports double clicks itself. */
const maxDelay = 400;
const maxDistance = 30;

const controlOf = (element: Element) =>
  element.closest('label') ?? element.closest('button, a, input, select, summary, dialog') ?? element;

/** guardDoubleTaps ignores the second half of a double tap if the first half's control is no longer there. */
export function guardDoubleTaps() {
  let first: { control: Element; x: number; y: number; at: number } | undefined;
  let isTouch = false; // Safari reports every click as a mouse's.
  addEventListener(
    'pointerdown',
    (event) => {
      isTouch = event.pointerType !== 'mouse';
    },
    true,
  );
  addEventListener(
    'click',
    (event) => {
      if (!event.isTrusted || !event.detail || !(event.target instanceof Element)) return;
      const tap = { control: controlOf(event.target), x: event.clientX, y: event.clientY, at: event.timeStamp };
      const isNear = first && Math.hypot(tap.x - first.x, tap.y - first.y) < maxDistance;
      const isSecond = isNear && (isTouch ? tap.at - first!.at < maxDelay : event.detail > 1);
      const there = isSecond && document.elementFromPoint(first!.x, first!.y);
      if (there && tap.control !== first!.control && controlOf(there) !== first!.control) {
        event.preventDefault();
        event.stopImmediatePropagation();
      } else first = tap;
    },
    true,
  );
}
