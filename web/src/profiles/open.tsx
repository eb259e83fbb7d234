// Opens what the profiles show above the page. Each is loaded when it is first opened.

import type { ComponentType } from 'preact';
import { openSheet } from '../ui/sheet.tsx';
import { lastError } from '../store/outbox.ts';
import { t } from '../i18n/index.ts';

const show = (load: Promise<ComponentType>) =>
  load.then(openSheet, () => {
    lastError.value = t.notLoaded;
  });

/** openShortcuts shows which keys do something. */
export const openShortcuts = () => show(import('./shortcuts.tsx').then((m) => m.ShortcutSheet));

/** openPerson shows who somebody is, and leads to a chat with them. */
export const openPerson = (id: string) =>
  show(
    import('./person.tsx').then(({ Person }) => () => <Person id={id} />),
  );
