// A menu opens where the person is, closes with Esc or a click elsewhere, and gives the
// focus back.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { moveFocus } from './keyboard.ts';
import { Icon, type IconName } from './icons.tsx';

export interface MenuItem {
  icon: IconName;
  name: string;
  act: () => void;
  bad?: boolean;
}

export interface MenuPosition {
  x: number;
  y: number;
  over: number; // Where a menu ends if there is no room below.
}

interface MenuState extends MenuPosition {
  label: string;
  items: MenuItem[];
  above?: ComponentChildren;
  back: HTMLElement | null;
}
const opened = signal<MenuState | undefined>(undefined);

/** menuPosition is where a menu opens: at a click of the second button, or below what was used. */
export function menuPosition(event: Event): MenuPosition {
  const { left, top, bottom } = ((event.currentTarget ?? event.target) as HTMLElement).getBoundingClientRect();
  return event instanceof MouseEvent && event.type === 'contextmenu' && event.clientX
    ? { x: event.clientX, y: event.clientY, over: event.clientY }
    : { x: left, y: bottom + 4, over: top - 4 };
}

/** openMenu opens a menu where something has happened. above stands over the items; back gets the focus after it. */
export function openMenu(
  at: Event | MenuPosition,
  label: string,
  items: (MenuItem | false | undefined)[],
  above?: ComponentChildren,
  back = document.activeElement as HTMLElement | null,
) {
  if (at instanceof Event) at.preventDefault();
  opened.value = {
    ...(at instanceof Event ? menuPosition(at) : at),
    label,
    items: items.filter((i) => typeof i === 'object'),
    above,
    back,
  };
}

export const closeMenu = () => {
  opened.value = undefined;
};

/** Menu shows the one that is open. It stands once in the page. */
export function Menu() {
  const menu = opened.value;
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const el = box.current;
    if (!menu || !el) return;
    el.showPopover();
    const { width, height } = el.getBoundingClientRect();
    el.style.left = `${Math.max(8, Math.min(menu.x, innerWidth - width - 8))}px`;
    el.style.top = `${menu.y + height > innerHeight - 8 ? Math.max(8, menu.over - height) : menu.y}px`;
    el.querySelector<HTMLElement>('[role=menuitem]')?.focus();
    // The browser's own way to close a popup would take the end of a long press for a click elsewhere.
    const away = (e: Event) => {
      if (!el.contains(e.target as Node)) closeMenu();
    };
    addEventListener('pointerdown', away, true);
    return () => {
      removeEventListener('pointerdown', away, true);
      if (document.activeElement === document.body) menu.back?.focus({ preventScroll: true }); // Unless what was chosen took it.
    };
  }, [menu]);
  if (!menu) return null;
  return (
    <div
      class="popup card"
      role="dialog"
      aria-label={menu.label}
      popover="manual"
      ref={box}
      onKeyDown={(e) => {
        if (e.key === 'Escape') {
          e.preventDefault();
          closeMenu();
        } else moveFocus(e);
      }}
    >
      {menu.above}
      {menu.items.length > 0 && (
        <div role="menu" aria-label={menu.label}>
          {menu.items.map((item) => (
            <button
              key={item.name}
              role="menuitem"
              class={item.bad ? 'bad' : ''}
              onClick={() => {
                closeMenu();
                item.act();
              }}
            >
              <Icon name={item.icon} />
              {item.name}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}
