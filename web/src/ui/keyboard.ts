// Arrow keys: up and down go from one item of a list to the next, to the sides through what can
// be done in one. So Tab needs to stop only once in a list, however long it is.

const at = () => document.activeElement as HTMLElement;

/** moveFocus goes through a menu or a list. Its items have data-item. */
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

/** moveFocusSideways goes to the next or the last thing in the same item, and says whether the key was for that. */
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

/** rovingTabIndex makes a list one stop for Tab: it leads to the item that is open, or to the first. What is in it has tabIndex -1. */
export const rovingTabIndex = {
  tabIndex: 0,
  onKeyDown: moveFocus,
  onFocusIn({ currentTarget: list, target }: FocusEvent & { currentTarget: HTMLElement }) {
    if (target === list && !list.matches(':focus-visible')) return; // A click beside the items.
    list.tabIndex = -1; // Otherwise Shift+Tab would not leave it.
    if (target === list) (list.querySelector<HTMLElement>('[data-item][aria-current]') ?? itemsOf(list)[0])?.focus();
  },
  onFocusOut({ currentTarget: list, relatedTarget }: FocusEvent & { currentTarget: HTMLElement }) {
    if (!list.contains(relatedTarget as Node | null)) list.tabIndex = 0;
  },
};

/** focusList leads from a field to the list below it: by the arrow, or by any key if the caller says so. */
export function focusList(event: KeyboardEvent, anyKey = false) {
  if (event.key !== 'ArrowDown' && !anyKey) return;
  const list = (event.currentTarget as HTMLElement).closest('dialog, section')!.querySelector<HTMLElement>('ul.scroll');
  if (list) itemsOf(list)[0]?.focus();
  event.preventDefault();
}
