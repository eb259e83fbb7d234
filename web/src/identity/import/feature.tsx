// Restores data from an export.

import { openFilePicker } from '../../components/file-picker.ts';
import { withStrings } from '../../i18n/strings.ts';
import { exportButtons } from '../../slots/account.ts';
import { labels } from './labels.ts';

const pickExport = (): void =>
  openFilePicker('.zip', false, async ([file]) => (await withStrings(import('./sheet.tsx'))).openImport(file!));

exportButtons.add((isOnline) => (
  <button class="button little" disabled={!isOnline} onClick={pickExport}>
    {labels.importData}
  </button>
));
