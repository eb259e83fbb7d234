// Uploads an ad's audience. Phone numbers are hashed on the device.

import { kith } from '../../api/client.ts';
import { call } from '../../api/socket.ts';
import { formatBytes } from '../../i18n/index.ts';
import { strings } from './strings.ts';

/** The server's limits for one request and for one ad, in hashes. */
const batchSize = 100;
export const maxHashes = 20_000;
/** maxFileBytes fits maxHashes rows of a spreadsheet with many columns. */
const maxFileBytes = 32 << 20;

export async function uploadAudience(campaign_id: number, file: File) {
  if (file.size > maxFileBytes) throw new Error(strings.audienceFileTooLarge(formatBytes(maxFileBytes)));
  const { readAudience } = await import('./audience-file.ts');
  const hashes = await readAudience(file, maxHashes, strings);
  for (let i = 0; i < hashes.length; i += batchSize)
    await kith.state.withRetries(() =>
      call('Ads.AddAudience', { campaign_id, hashes: hashes.slice(i, i + batchSize) }),
    );
}
