// A copy of everything about the person. When a device asks for one, all others say so: a thief may have it.

import { effect } from '@preact/signals';
import type { GetExportResponse } from '../api/types.gen.ts';
import { session } from '../api/session.ts';
import { userResource } from '../store/resource.ts';

/** exportState says when it can be downloaded, or when the next one can be asked for. */
export const exportState = userResource<GetExportResponse>({
  key: 'copy',
  first: {},
  events: ['ExportRequested', 'ExportStopped', 'ExportDownloaded'],
  ask: (call) => call('Accounts.GetExport', {}),
  after: (there, { method }) => (method === 'Accounts.StopExport' ? { operator_at: there.operator_at } : there),
});

const place = 'kith-copy';
let shown = ''; // During this visit.

function answered(): string | null {
  try {
    return localStorage.getItem(place);
  } catch {
    return null;
  }
}

/** dismissExportWarning keeps the warning that is shown from coming back. Closing the page does not. */
export function dismissExportWarning() {
  try {
    localStorage.setItem(place, shown);
  } catch {
    /* It is said once for each visit. */
  }
}

effect(() => {
  const { times, operator_at: operator } = exportState.value;
  const stranger = times && times.device_id !== session()?.device;
  const news = `${stranger ? times.from : ''} ${operator ?? ''}`;
  if ((stranger || operator) && news !== shown && news !== answered()) {
    shown = news;
    void import('../legal/data-export.tsx').then((m) =>
      stranger ? m.warnOfExport(times) : m.warnOfOperatorExport(operator!),
    );
  }
});
