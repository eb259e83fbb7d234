// The keyboard shortcut reference.

import type { Format } from '../../components/text/format-commands.ts';
import { formatKeys, isMac } from '../../components/text/text-tools.tsx';
import { Sheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import '../../components/shortcuts.css';

const keys: Record<keyof typeof t.shortcuts, string[][]> = {
  search: [[isMac ? '⌘' : 'Ctrl', 'K']],
  nextChat: [
    [isMac ? '⌥' : 'Alt', '↓'],
    [isMac ? '⌥' : 'Alt', '↑'],
  ],
  back: [['Esc']],
  move: [['↑'], ['↓']],
  aside: [['←'], ['→']],
  menu: [['Enter']],
  edit: [['↑']],
  send: [['Enter']],
  line: [['Shift', 'Enter']],
  help: [[isMac ? '⌘' : 'Ctrl', '/']],
};

export const Shortcuts = () => (
  <ul class="card rows shortcuts" tabIndex={0}>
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
