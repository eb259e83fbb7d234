// Popup menus. A menu closes on Esc or an outside click, and then restores focus.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { moveFocus } from './keyboard.ts';
import { Icon, type IconName } from './icons.tsx';

export interface MenuItem {
  icon: IconName;
  name: string;
  hint?: string;
  act: () => void;
  bad?: boolean;
}

export interface MenuPosition {
  x: number;
  y: number;
  over: number; // The menu's bottom edge if it has to open upward.
}

interface MenuState extends MenuPosition {
  label: string;
  items: MenuItem[];
  above?: ComponentChildren;
  back: HTMLElement | null;
  inSheet: boolean;
}
const opened = signal<MenuState | undefined>(undefined);

/**
 * menuPosition returns the pointer position for a right-click, and otherwise a point below the event's
 * element.
 */
export function menuPosition(event: Event): MenuPosition {
  const { left, top, bottom } = ((event.currentTarget ?? event.target) as HTMLElement).getBoundingClientRect();
  return event instanceof MouseEvent && event.type === 'contextmenu' && event.clientX
    ? { x: event.clientX, y: event.clientY, over: event.clientY }
    : { x: left, y: bottom + 4, over: top - 4 };
}

/**
 * openMenu opens a menu at an event or position. `above` is rendered above the items, and `back` receives
 * focus when the menu closes.
 */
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
    inSheet: at instanceof Event && Boolean((at.target as Element).closest('dialog.modal')),
  };
}

export const isMenuOpen = () => Boolean(opened.value);

export const closeMenu = () => {
  opened.value = undefined;
};

/**
 * Menu renders the open menu. Mount it once per page. A sheet mounts another, for the menus that its own events
 * open, because the page behind a sheet is inert.
 */
export function Menu({ inSheet = false }) {
  const menu = opened.value?.inSheet === inSheet ? opened.value : undefined;
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(
    () => () => {
      if (opened.peek()?.inSheet === inSheet) closeMenu();
    },
    [],
  );
  useLayoutEffect(() => {
    const el = box.current;
    if (!menu || !el) return;
    el.showPopover();
    const { width, height } = el.getBoundingClientRect();
    el.style.left = `${Math.max(8, Math.min(menu.x, innerWidth - width - 8))}px`;
    el.style.top = `${menu.y + height > innerHeight - 8 ? Math.max(8, menu.over - height) : menu.y}px`;
    el.querySelector<HTMLElement>('[role=menuitem]')?.focus();
    // Handle outside clicks manually, because native light dismiss would close the menu when a long press
    // is released.
    const away = (e: Event) => {
      if (!el.contains(e.target as Node)) closeMenu();
    };
    addEventListener('pointerdown', away, true);
    return () => {
      removeEventListener('pointerdown', away, true);
      if (document.activeElement === document.body) menu.back?.focus({ preventScroll: true }); // Unless the chosen action moved focus.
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
              {item.hint && <span class="small soft">{item.hint}</span>}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}
