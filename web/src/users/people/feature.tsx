// Lazy-loads the profile and keyboard shortcut sheets.

import type { ComponentType } from 'preact';
import { openSheet } from '../../ui/sheet.tsx';
import { lastError } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';

const show = (load: Promise<ComponentType>) =>
  load.then(openSheet, () => {
    lastError.value = t.notLoaded;
  });

/** openShortcuts opens the list of keyboard shortcuts. */
export const openShortcuts = () => show(import('../../app/settings/shortcuts.tsx').then((m) => m.ShortcutSheet));

/** openPerson opens a user's profile sheet. */
export const openPerson = (id: string) =>
  show(
    import('./person.tsx').then(({ Person }) => () => <Person id={id} />),
  );
