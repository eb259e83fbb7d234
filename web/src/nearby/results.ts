// The list of people nearby, from the pages of the server.

import type { FindNearbyResponse, NearbyPerson } from '../api/types.gen.ts';

export interface NearbyResults {
  alike: readonly NearbyPerson[]; // Who shares interests with the person, in the server's order. They are in no ring.
  rings: readonly (readonly [km: number, people: readonly string[]])[]; // The nearest first.
  more: boolean;
}

/** find asks for so many pages from the first on. People come and go between two pages, so somebody may be in both. */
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
