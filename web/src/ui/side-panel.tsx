// A side panel shows part of a chat, such as its details, beside the chat. In a narrow window it covers the chat,
// which stays mounted and keeps its scroll position. Each panel has its own URL, so Back closes it.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../i18n/index.ts';
import { Icon } from './icons.tsx';

const narrowWindow = matchMedia('(max-width: 1099px)'); // Must match the rules for .side-panel in kith.css.
const isNarrow = signal(narrowWindow.matches);
narrowWindow.addEventListener('change', () => {
  isNarrow.value = narrowWindow.matches;
});

const openPanels = signal(0);

/** panelCoversChat reports whether a side panel hides the chat. A component that calls it rerenders on a change. */
export const panelCoversChat = () => openPanels.value > 0 && isNarrow.value;

/** isBehindPanel reports whether a side panel hides an element. */
export const isBehindPanel = (element: Element) => panelCoversChat() && !element.closest('.side-panel');

interface Props {
  title: string;
  subtitle?: string;
  label?: string; // The accessible name. The default is the title.
  up: string; // The URL that the close button and Esc open.
  nested?: boolean; // `up` is another panel, so the button reads Back.
  actions?: ComponentChildren; // Buttons at the end of the header.
  children: ComponentChildren;
}

/** SidePanel must be rendered as the next sibling of the chat's pane. Its children form a flex column. */
export function SidePanel({ title, subtitle, label = title, up, nested, actions, children }: Props) {
  const panel = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement;
    const isStepping = opener.closest('[role=search]') && !isNarrow.value; // The user steps through search results.
    if (!panel.current!.contains(opener) && !isStepping) panel.current!.querySelector('a')!.focus();
    openPanels.value++;
    return () => {
      openPanels.value--;
      requestAnimationFrame(() => restoreFocus(opener));
    };
  }, []);
  const isBack = nested || isNarrow.value;
  return (
    <section class="main-pane side-panel" aria-label={label} ref={panel}>
      <header class="bar">
        <a class="icon" href={up} aria-label={isBack ? t.back : t.close}>
          <Icon name={isBack ? 'back' : 'x'} />
        </a>
        <div class="grow">
          <h1 class="headline truncate">{title}</h1>
          {subtitle && (
            <p class="small soft truncate">
              <bdi>{subtitle}</bdi>
            </p>
          )}
        </div>
        {actions}
      </header>
      {children}
    </section>
  );
}

function restoreFocus(opener: HTMLElement) {
  const target = opener.isConnected ? opener : document.querySelector<HTMLElement>('[role=log]');
  if (document.activeElement === document.body) target?.focus({ preventScroll: true });
}
