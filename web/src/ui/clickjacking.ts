// Another site can open any screen under somebody's pointer, between two clicks that were meant for that site (296).

/** clickDelay is how long a page must be in view, without a click, before it takes its first one. Browsers guard their own questions for as long. */
const clickDelay = 500;
/** loading is how long new buttons count as a part of the page that is appearing. It ends, so that a busy screen stays usable. */
const loading = 10_000;
const controls = '.button, .wide, input';

/** hasInteracted says whether the person has pressed anything on this page. Until then, only a link has decided where they are. */
export let hasInteracted = false;

/** guardFirstClick is called when the page appears. linked: an address has chosen its screen. */
export function guardFirstClick(linked: boolean) {
  const { classList } = document.documentElement;
  let timer: ReturnType<typeof setTimeout>;
  const hold = () => {
    if (hasInteracted || !linked) return;
    classList.add('unseen');
    clearTimeout(timer);
    timer = setTimeout(() => classList.remove('unseen'), clickDelay);
  };
  const pressed = (e: Event) => {
    if (!classList.contains('unseen')) hasInteracted = true;
    else if (e.type === 'pointerdown') hold();
  };
  for (const press of ['pointerdown', 'keydown', 'click']) addEventListener(press, pressed, true);
  for (const shown of ['focus', 'visibilitychange']) addEventListener(shown, hold);
  const growth = new MutationObserver((changes) => {
    if (
      changes.some((c) =>
        [...c.addedNodes].some((n) => n instanceof Element && (n.matches(controls) || n.querySelector(controls))),
      )
    )
      hold();
  });
  if (linked) growth.observe(document.body, { childList: true, subtree: true });
  setTimeout(() => growth.disconnect(), loading);
  hold();
}
