// Converts state that was stored before the client moved onto the SDK.

import { reasonExpired, type OutboxItem } from '@kith/sdk/core';
import type { Dialog } from '@kith/sdk/dialog';
import { load, save } from './persist.ts';

type LegacyItem = OutboxItem & { since?: number; left?: number; refused?: string; doubtful?: boolean };

/** loadOutbox returns the stored items with a key prefix, and rewrites those in the old format. */
export async function loadOutbox(prefix: string): Promise<Map<string, OutboxItem>> {
  const rows = await load<LegacyItem>(prefix);
  for (const [key, { since, left, refused, doubtful, ...item }] of rows) {
    if ((since ?? left ?? refused) === undefined) continue;
    item.afterSeq ??= since;
    item.sentAt ??= left;
    if (refused)
      item.error = {
        message: refused,
        ...(doubtful ? { code: 'expired', reason: reasonExpired } : { code: 'invalid' }),
      };
    rows.set(key, item);
    void save(key, item);
  }
  return rows;
}

export const upgradeDialog = ({ untold, ...dialog }: Dialog & { untold?: number }): Dialog => ({
  pendingRead: untold,
  ...dialog,
});
