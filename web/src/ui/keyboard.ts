// Keyboard navigation for lists. Each list is one tab stop. Up and Down move between items, and Left and
// Right move between the controls of an item.

const at = () => document.activeElement as HTMLElement;

/**
 * moveFocus handles the arrow, Home and End keys in a menu or list. Items need `data-item` or the menuitem
 * role.
 */
export function moveFocus(event: KeyboardEvent) {
  if (moveFocusSideways(event)) return;
  const step = { ArrowDown: 1, ArrowUp: -1, Home: -Infinity, End: Infinity }[event.key];
  if (!step || event.altKey) return;
  const items = itemsOf(event.currentTarget as HTMLElement);
  if (!items.length) return;
  const now = items.findIndex((item) => item === at() || item.closest('li, .quick')?.contains(at()));
  items[Math.max(0, Math.min(items.length - 1, now + step))]?.focus();
  event.preventDefault();
}

/**
 * moveFocusSideways focuses the next or previous control in an item, and reports whether it handled the
 * key.
 */
export function moveFocusSideways(event: KeyboardEvent): boolean {
  const one = at().closest<HTMLElement>('.bubble, .quick, li');
  const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
  if (!one || !step || event.altKey || at().matches('textarea, select, input:not([type=checkbox])')) return false;
  const all = [one, ...one.querySelectorAll<HTMLElement>('a, button, input')].filter(
    (el) => el.matches('[tabindex], a, button, input') && !el.ariaHidden && el.checkVisibility(),
  );
  all[all.indexOf(at()) + (getComputedStyle(one).direction === 'rtl' ? -step : step)]?.focus();
  event.preventDefault();
  return true;
}

const itemsOf = (box: HTMLElement) => [...box.querySelectorAll<HTMLElement>('[role=menuitem], [data-item]')];

/**
 * rovingTabIndex holds the props that make a list a single tab stop. Tabbing in focuses the current or
 * first item. Items must have tabIndex -1.
 */
export const rovingTabIndex = {
  tabIndex: 0,
  onKeyDown: moveFocus,
  onFocusIn({ currentTarget: list, target }: FocusEvent & { currentTarget: HTMLElement }) {
    if (target === list && !list.matches(':focus-visible')) return; // Ignore clicks on empty space.
    list.tabIndex = -1; // Allows Shift+Tab to leave the list.
    if (target === list) (list.querySelector<HTMLElement>('[data-item][aria-current]') ?? itemsOf(list)[0])?.focus();
  },
  onFocusOut({ currentTarget: list, relatedTarget }: FocusEvent & { currentTarget: HTMLElement }) {
    if (!list.contains(relatedTarget as Node | null)) list.tabIndex = 0;
  },
};

/** focusList moves focus from a field to the list below it on ArrowDown, or on any key if `anyKey` is set. */
export function focusList(event: KeyboardEvent, anyKey = false) {
  if (event.key !== 'ArrowDown' && !anyKey) return;
  const list = (event.currentTarget as HTMLElement).closest('dialog, section')!.querySelector<HTMLElement>('ul.scroll');
  if (list) itemsOf(list)[0]?.focus();
  event.preventDefault();
}

let activePane: Element | null = null;

/** trackActivePane remembers the pane that the user last used, because a chat and its thread each have a composer. */
export function trackActivePane() {
  const remember = ({ target }: Event) => {
    if (target instanceof Element) activePane = target.closest('.main-pane') ?? activePane;
  };
  for (const type of ['focusin', 'pointerdown', 'dragenter']) addEventListener(type, remember, { capture: true });
}

/** findInActivePane returns an element of the active pane, or else of the document. */
export const findInActivePane = (selector: string) =>
  (activePane?.isConnected && activePane.querySelector<HTMLElement>(selector)) ||
  document.querySelector<HTMLElement>(selector);

export const composerField = () => findInActivePane('#write, #write-reply');

/** focusComposer focuses the open chat's composer, except on a touch screen, where the keyboard would cover the chat. */
export function focusComposer() {
  if (!matchMedia('(pointer: coarse)').matches) composerField()?.focus({ preventScroll: true });
}

/** redirectTyping focuses the composer if a key would type or paste text, so that the text arrives there. */
export function redirectTyping(event: KeyboardEvent) {
  const target = event.target as HTMLElement;
  const hasCommandKey = (event.ctrlKey || event.metaKey) && !event.getModifierState('AltGraph');
  const types = hasCommandKey ? event.code === 'KeyV' : /^(.|Dead|Process)$/u.test(event.key);
  const activates = event.key === ' ' && target.matches('button, summary, video, audio, [role=button]');
  if (types && !activates && !acceptsText(target)) composerField()?.focus({ preventScroll: true });
}

export const acceptsText = (element: Element) => element.matches('input, textarea, select, [contenteditable]');
