// The keyboard shortcut reference.

import type { Format } from '../../components/text/format-commands.ts';
import { formatKeys, isMac } from '../../components/text/text-tools.tsx';
import { Sheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { sendKey } from '../../ui/appearance.ts';
import '../../components/shortcuts.css';

type Shortcut = keyof typeof t.shortcuts;

const keys = (): Record<Shortcut, string[][]> => ({
  search: [[isMac ? '⌘' : 'Ctrl', 'K']],
  searchChat: [[isMac ? '⌘' : 'Ctrl', 'F']],
  nextChat: [
    [isMac ? '⌥' : 'Alt', '↓'],
    [isMac ? '⌥' : 'Alt', '↑'],
  ],
  back: [['Esc']],
  move: [['↑'], ['↓']],
  aside: [['←'], ['→']],
  menu: [['Enter']],
  edit: [['↑']],
  send: sendKey.value === 'enter' ? [['Enter']] : [[isMac ? '⌘' : 'Ctrl', 'Enter']],
  line: sendKey.value === 'enter' ? [['Shift', 'Enter']] : [['Enter']],
  help: [[isMac ? '⌘' : 'Ctrl', '/']],
});

export const Shortcuts = () => (
  <ul class="card rows shortcuts" tabIndex={0}>
    {Object.entries(keys()).map(([what, combinations]) => (
      <li key={what}>
        <span class="grow">{t.shortcuts[what as Shortcut]}</span>
        {combinations.map((one) => (
          <span key={one.join()}>
            {one.map((k) => (
              <kbd key={k}>{k}</kbd>
            ))}
          </span>
        ))}
      </li>
    ))}
    {Object.entries(formatKeys).map(([format, key]) => (
      <li key={format}>
        <span class="grow">{t.formats[format as Format]}</span>
        <span>
          {[isMac ? '⌘' : 'Ctrl', ...key.split('+')].map((k) => (
            <kbd key={k}>{k}</kbd>
          ))}
        </span>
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
