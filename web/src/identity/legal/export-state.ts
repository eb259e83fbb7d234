// Tracks account data exports. When one device requests an export, the other devices show a warning in
// case the account is compromised.

import { effect } from '@preact/signals';
import type { GetExportResponse } from '@kith/sdk/types';
import { session } from '../../api/session.ts';
import { userResource } from '../../store/resource.ts';

/** exportState holds the times at which the export can be downloaded or a new one can be requested. */
export const exportState = userResource<GetExportResponse>({
  key: 'copy',
  initial: {},
  events: ['ExportRequested', 'ExportStopped', 'ExportDownloaded'],
  fetcher: (call) => call('Accounts.GetExport', {}),
  apply: (existing, { method }) =>
    method === 'Accounts.StopExport' ? { operator_at: existing.operator_at } : existing,
});

const place = 'kith-copy';
let shown = ''; // Identifies the last warning shown since the page loaded.

function answered(): string | null {
  try {
    return localStorage.getItem(place);
  } catch {
    return null;
  }
}

/**
 * dismissExportWarning permanently dismisses the current warning, which otherwise reappears on each page
 * load.
 */
export function dismissExportWarning() {
  try {
    localStorage.setItem(place, shown);
  } catch {
    /* Storage is blocked; the warning reappears after a reload. */
  }
}

effect(() => {
  const { times, operator_at: operator } = exportState.value;
  const stranger = times?.device_id && times.device_id !== session()?.device; // An export that staff granted has no device.
  const news = `${stranger ? times.from : ''} ${operator ?? ''}`;
  if ((stranger || operator) && news !== shown && news !== answered()) {
    shown = news;
    void import('./data-export.tsx').then((m) =>
      stranger ? m.warnOfExport(times) : m.warnOfOperatorExport(operator!),
    );
  }
});
