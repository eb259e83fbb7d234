// Pure functions that shorten a run of group changes.

import type { GroupActivity } from '@kith/sdk/types';

/** ActivityLine is one line of text. `users` lists who joined, left, or was added or removed. */
export type ActivityLine = GroupActivity & { users: string[] };

/**
 * mergeActivity merges consecutive joins, departures, and additions or removals by the same member.
 * A change that lets a bot read all messages keeps its own line.
 */
export function mergeActivity(items: readonly GroupActivity[]): ActivityLine[] {
  const lines: ActivityLine[] = [];
  for (const item of items) {
    if (!item.kind) continue; // The server has redacted it.
    const own = item.kind === 'JOINED' || item.kind === 'LEFT';
    const users = own ? [item.by ?? ''] : [...(item.user_ids ?? [])];
    const last = lines.at(-1);
    const aboutReadingBot = item.reading_bot_ids?.length || last?.reading_bot_ids?.length;
    if (last && users.length && !aboutReadingBot && last.kind === item.kind && (own || last.by === item.by)) {
      last.users.push(...users);
      last.others = (last.others ?? 0) + (item.others ?? 0);
    } else lines.push({ ...item, users });
  }
  return lines;
}
