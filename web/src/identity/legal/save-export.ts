// Downloads the user's own data export.

import { inPortal } from '../../api/session.ts';
import { exportName, fetchExport } from '../../components/download.ts';
import { exportWriters } from '../../slots/account.ts';
import { mayHoldHistory } from '../../store/encrypted-history.ts';
import { saveBlob } from '../../ui/save-file.ts';
import { strings } from './strings.ts';

/** saveExport adds this device's encrypted chats to the server's export, and returns a summary of them. */
export async function saveExport(
  onBytes: (bytes: number) => void,
  onStatus = (_status: string) => {},
): Promise<string> {
  const base = await fetchExport('/v1/export', onBytes);
  if (inPortal || !mayHoldHistory() || !exportWriters.isFilled) {
    saveBlob(base, exportName());
    return '';
  }
  try {
    return await exportWriters.first(exportName(), onStatus, base)!;
  } catch {
    saveBlob(base, exportName());
    throw new Error(strings.encryptedNotAdded);
  }
}
