// Restores data from an export.

import { openFilePicker } from '../../components/file-picker.ts';
import { stringsOf } from '../../i18n/strings.ts';
import { exportButtons } from '../../slots/account.ts';
import type { Strings } from './i18n/en.ts';

const strings = stringsOf<Strings>('identity/import');

const pickExport = (): void =>
  openFilePicker('.zip', false, async ([file]) => (await import('./sheet.tsx')).openImport(file!));

exportButtons.add((isOnline) => (
  <button class="button little" disabled={!isOnline} onClick={pickExport}>
    {strings.importData}
  </button>
));
