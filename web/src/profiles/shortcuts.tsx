// The keyboard shortcut reference.

import { Sheet } from '../ui/sheet.tsx';
import { t } from '../i18n/all.ts';
import './shortcuts.css';

const mac = /Mac|iPhone|iPad/.test(navigator.userAgent);

const keys: Record<keyof typeof t.shortcuts, string[][]> = {
  search: [[mac ? '⌘' : 'Ctrl', 'K']],
  nextChat: [
    [mac ? '⌥' : 'Alt', '↓'],
    [mac ? '⌥' : 'Alt', '↑'],
  ],
  back: [['Esc']],
  move: [['↑'], ['↓']],
  aside: [['←'], ['→']],
  menu: [['Enter']],
  edit: [['↑']],
  send: [['Enter']],
  line: [['Shift', 'Enter']],
  help: [['?']],
};

export const Shortcuts = () => (
  <ul class="card rows shortcuts">
    {(Object.keys(keys) as (keyof typeof keys)[]).map((what) => (
      <li key={what}>
        <span class="grow">{t.shortcuts[what]}</span>
        {keys[what].map((one) => (
          <span key={one.join()}>
            {one.map((k) => (
              <kbd key={k}>{k}</kbd>
            ))}
          </span>
        ))}
      </li>
    ))}
  </ul>
);

export const ShortcutSheet = () => (
  <Sheet title={t.settingsPages.keys}>
    <div class="scroll pad">
      <Shortcuts />
    </div>
  </Sheet>
);
