// Merges pages of Nearby.Find results into a grouped list of users.

import type { FindNearbyResponse, NearbyPerson } from '@kith/sdk/types';

export interface NearbyResults {
  alike: readonly NearbyPerson[]; // Users with shared interests, in server order. They are not repeated in `rings`.
  rings: readonly (readonly [km: number, people: readonly string[]])[]; // User IDs grouped by distance, nearest first.
  more: boolean;
}

/**
 * find fetches up to `pages` pages of nearby users. It deduplicates them, because the list can shift
 * between requests.
 */
export async function find(
  pages: number,
  ask: (cursor: string) => Promise<FindNearbyResponse>,
): Promise<NearbyResults> {
  const people = new Map<string, NearbyPerson>();
  let cursor = '';
  do {
    const page = await ask(cursor);
    for (const p of page.people ?? []) people.set(p.user_id!, p);
    cursor = page.cursor ?? '';
  } while (cursor && --pages > 0);
  const [alike, others] = [true, false].map((shares) =>
    [...people.values()].filter((p) => Boolean(p.shared?.length) === shares),
  ) as [NearbyPerson[], NearbyPerson[]];
  const distances = [...new Set(others.map((p) => p.within_km!))].sort((a, b) => a - b);
  return {
    alike,
    rings: distances.map((km) => [km, others.filter((p) => p.within_km === km).map((p) => p.user_id!)]),
    more: Boolean(cursor),
  };
}

/** without removes users from the results, along with any distance group that becomes empty. */
export const without = ({ alike, rings, more }: NearbyResults, gone: readonly string[]): NearbyResults => ({
  alike: alike.filter((p) => !gone.includes(p.user_id!)),
  rings: rings
    .map(([km, ids]) => [km, ids.filter((id) => !gone.includes(id))] as const)
    .filter(([, ids]) => ids.length),
  more,
});
