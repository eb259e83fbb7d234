// Filters out key events that belong to an input method (IME), so that key handlers need no check of their
// own.

/** The keyCode of a key that an input method has processed (W3C UI Events). */
const processed = 229;

/** ignoreImeKeys must be called before any other keydown listener is added to the window. */
export function ignoreImeKeys() {
  addEventListener(
    'keydown',
    (event) => {
      if (!event.isComposing && event.keyCode !== processed) return;
      event.stopImmediatePropagation();
      // Safari ends the composition before its last keydown (WebKit bug 165004). That key must not submit a form or close a dialog.
      if (!event.isComposing && ['Enter', 'Escape'].includes(event.key)) event.preventDefault();
    },
    true,
  );
}
