// Single-key shortcuts for reviewers.

import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../../i18n/index.ts';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { strings } from './strings.ts';
import '../../components/shortcuts.css';

export interface Shortcut {
  key?: string;
  name: string;
  act: () => void;
}

export const submitKeys = /Mac/.test(navigator.userAgent) ? '⌘ Enter' : 'Ctrl Enter';

const mounted = new Set<{ current: Shortcut[] }>();

/** keyOf returns the pressed key. On a non-Latin layout, it returns the Latin letter at that position. */
const keyOf = ({ key, code }: KeyboardEvent) => (/^\p{ASCII}/u.test(key) ? key : code.replace('Key', '')).toLowerCase();

/** useShortcuts handles keys while the component is mounted, except while a form, sheet or menu is open. */
export function useShortcuts(shortcuts: Shortcut[]) {
  const latest = useRef(shortcuts);
  latest.current = shortcuts;
  useLayoutEffect(() => {
    const handle = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || event.repeat || event.defaultPrevented) return;
      if (document.querySelector('dialog[open], :popover-open, .case-form, :is(input, textarea, select):focus')) return;
      const shortcut = latest.current.find((s) => s.key === keyOf(event));
      if (!shortcut) return;
      event.preventDefault();
      shortcut.act();
    };
    mounted.add(latest);
    document.addEventListener('keydown', handle); // Runs before the global shortcuts, which listen on the window.
    return () => {
      mounted.delete(latest);
      document.removeEventListener('keydown', handle);
    };
  }, []);
}

/** showShortcuts lists the shortcuts that currently apply. */
export function showShortcuts() {
  const rows = [...mounted]
    .flatMap((list) => list.current)
    .flatMap((s) => (s.key ? [[s.name, s.key.toUpperCase()]] : []));
  rows.push([strings.submitForm, submitKeys], [t.cancel, 'Esc']);
  openSheet(() => (
    <Sheet title={t.settingsPages.keys}>
      <div class="scroll pad">
        <ul class="card rows shortcuts" tabIndex={0}>
          {rows.map(([name, keys]) => (
            <li key={keys}>
              <span class="grow">{name}</span>
              <kbd>{keys}</kbd>
            </li>
          ))}
        </ul>
      </div>
    </Sheet>
  ));
}
