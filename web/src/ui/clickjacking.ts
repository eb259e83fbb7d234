// Defends against double-clickjacking, in which another site opens this app under the pointer between two
// clicks. One rule covers every button, because confirmations for single buttons would always miss one. It does not stop
// social engineering, so friendships, rooms and QR codes still ask for confirmation.

/**
 * How long the page must be visible and free of clicks before it accepts one, in ms. Browsers use the same
 * delay for their own prompts.
 */
export const clickDelay = 500;
/**
 * For this many ms after load, newly added controls restart the delay. The limit keeps frequently updating
 * screens usable.
 */
const loading = 10_000;
const controls = '.button, .wide, .bot-keyboard, input';

/**
 * hasInteracted is true after the first accepted click or key press. Until then, an untrusted link may
 * have chosen the current screen.
 */
export let hasInteracted = false;

/**
 * guardFirstClick briefly blocks clicks if the page was opened through a deep link (`linked`). Call it
 * after the first render.
 */
export function guardFirstClick(linked: boolean) {
  const { classList } = document.documentElement;
  let timer: ReturnType<typeof setTimeout>;
  const hold = () => {
    if (hasInteracted || !linked) return;
    classList.add('click-guard');
    clearTimeout(timer);
    timer = setTimeout(() => classList.remove('click-guard'), clickDelay);
  };
  const pressed = (e: Event) => {
    if (!classList.contains('click-guard')) hasInteracted = true;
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
