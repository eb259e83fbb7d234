// The list of people nearby, from the pages of the server.

import type { FindNearbyResponse } from '../api/types.gen.ts';

export interface Found {
  rings: readonly (readonly [km: number, people: readonly string[]])[]; // The nearest first.
  more: boolean;
}

/** find asks for so many pages from the first on. People come and go between two pages, so somebody may be in both. */
export async function find(pages: number, ask: (cursor: string) => Promise<FindNearbyResponse>): Promise<Found> {
  const within = new Map<string, number>();
  let cursor = '';
  do {
    const page = await ask(cursor);
    for (const p of page.people ?? []) within.set(p.user_id!, p.within_km!);
    cursor = page.cursor ?? '';
  } while (cursor && --pages > 0);
  const distances = [...new Set(within.values())].sort((a, b) => a - b);
  return { rings: distances.map((km) => [km, [...within.keys()].filter((id) => within.get(id) === km)]), more: Boolean(cursor) };
}
