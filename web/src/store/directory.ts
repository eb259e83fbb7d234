// Searches the server's member directory, if it has one.

import { signal } from '@preact/signals';
import { call, type KithError } from '../api/socket.ts';
import { replacePeople } from './state.ts';

/** A search stops after this many matches. The first page has them, unless the server is still building its index. */
const enough = 20;

/** hasDirectory is false if the last search found that the server has no member directory. */
export const hasDirectory = signal(true);

/**
 * searchDirectory returns the IDs of the users whose names match, or of the first users if `words` is empty. It
 * supplements other results, so it returns what it has found if a request fails or `isStale` returns true.
 */
export async function searchDirectory(words: string, isStale = () => false): Promise<string[]> {
  const ids: string[] = [];
  try {
    for (let cursor = ''; ids.length < enough && !isStale();) {
      const page = await call('MemberDirectory.Search', { words, cursor });
      hasDirectory.value = true;
      replacePeople(page.people);
      ids.push(...(page.people ?? []).map((p) => p.user_id!));
      if (!page.cursor) break;
      cursor = page.cursor;
    }
  } catch (error) {
    if ((error as KithError).reason === 'member_directory_disabled') hasDirectory.value = false;
  }
  return ids;
}
