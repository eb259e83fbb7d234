// Fires a contextmenu event on long press, for touch browsers that do not fire it natively.

/**
 * Press duration in ms and movement tolerance in px. Native contextmenu events fire within 500 ms, so they
 * take precedence.
 */
const long = 550;
const far = 10;

/** listenForLongPress installs the global long-press listener. */
export function listenForLongPress() {
  addEventListener('pointerdown', ({ pointerType, isPrimary, target, clientX, clientY }) => {
    if (pointerType === 'mouse' || !isPrimary) return;
    const stop = new AbortController();
    const { signal } = stop;
    const timer = setTimeout(() => {
      stop.abort();
      const menuEvent = new MouseEvent('contextmenu', { bubbles: true, cancelable: true, clientX, clientY });
      if (!target!.dispatchEvent(menuEvent)) swallowClick();
    }, long);
    const end = () => {
      clearTimeout(timer);
      stop.abort();
    };
    addEventListener(
      'pointermove',
      (e) => {
        if (Math.hypot(e.clientX - clientX, e.clientY - clientY) > far) end();
      },
      { signal },
    );
    for (const type of ['pointerup', 'pointercancel', 'contextmenu', 'scroll'])
      addEventListener(type, end, { signal, capture: true });
  });
}

/** swallowClick suppresses the click that follows the release of a long press. */
function swallowClick() {
  const stop = new AbortController();
  addEventListener(
    'click',
    (e) => {
      e.preventDefault();
      e.stopPropagation();
    },
    { capture: true, signal: stop.signal },
  );
  addEventListener('pointerup', () => setTimeout(() => stop.abort(), 50), { once: true, capture: true });
}
