// A finger that rests on something asks for its menu, like the second button of a mouse.
// Where the browser does not say so itself, this does.

/** Browsers that say it do so within half a second. The finger may move a little. */
const long = 550;
const far = 10;

/** listenForLongPress begins to watch for it on the whole page. */
export function listenForLongPress() {
  addEventListener('pointerdown', ({ pointerType, isPrimary, target, clientX, clientY }) => {
    if (pointerType === 'mouse' || !isPrimary) return;
    const stop = new AbortController();
    const { signal } = stop;
    const timer = setTimeout(() => {
      stop.abort();
      const asked = new MouseEvent('contextmenu', { bubbles: true, cancelable: true, clientX, clientY });
      if (!target!.dispatchEvent(asked)) swallowClick();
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

/** swallowClick drops the click that comes when the finger goes: it was not meant for what is there. */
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
