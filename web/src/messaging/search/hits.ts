// Pure functions for invalidating and highlighting message search results.

import type { FoundMessage } from '@kith/sdk/types';
import { hides } from '@kith/sdk/log';
import type { SyncEvent } from '../../store/sync.ts';

export const keyOf = (hit: FoundMessage) => `${hit.conversation_id} ${hit.seq} ${hit.comment ?? 0}`;

/** removes reports whether an event deletes a search result. Comments usually outlive a deleted post. */
export function removes(event: SyncEvent, { conversation_id, seq = 0, comment }: FoundMessage): boolean {
  if (event.type === 'MessagesHidden') return event.body.conversation_id === conversation_id && hides(event.body, seq);
  if (event.type === 'DialogLeft') return event.body.conversation_id === conversation_id;
  if (event.conversation !== conversation_id) return false;
  if (event.type === 'MessagesExpired') return seq >= (event.body.from ?? 0) && seq <= (event.body.through ?? 0);
  return event.type === 'MessageRevoked' && event.body.seq === seq && (!comment || Boolean(event.body.with_replies));
}

/** alters reports whether an event may have changed a result, so that the search must be rerun. */
export function alters(event: SyncEvent, { conversation_id, seq, thread_id }: FoundMessage): boolean {
  if (thread_id && event.type === 'PersonBlocked') return true;
  if (thread_id && event.conversation === thread_id)
    return event.type === 'AccessChanged' || (event.type === 'Commented' && !event.body.busy); // These events arrive only while the thread is open.
  if (event.conversation !== conversation_id) return false;
  return (
    event.type === 'AccessChanged' ||
    ((event.type === 'MessageEdited' || event.type === 'PostChanged') && event.body.seq === seq)
  );
}

/** Characters of context before the first match. Kept short because a row shows only two lines. */
const lead = 30;

/** splitHighlights splits an excerpt at its match boundaries. The odd-indexed pieces are the matches. */
export function splitHighlights({ excerpt = '', words = [] }: FoundMessage): string[] {
  const pieces: string[] = [];
  let done = 0;
  for (const { offset = 0, length = 0 } of words) {
    if (offset < done) continue;
    pieces.push(excerpt.slice(done, offset), excerpt.slice(offset, (done = offset + length)));
  }
  if (pieces[0]) pieces[0] = ending(pieces[0]);
  return [...pieces, excerpt.slice(done)];
}

/**
 * ending returns the last `lead` characters of a text, starting at a word boundary if possible. CJK
 * characters count double. U+2060 prevents a line break after the ellipsis.
 */
function ending(text: string): string {
  const all = [...text];
  let first = all.length;
  for (let room = lead; first > 0 && room > 0; first--) room -= all[first - 1]! >= '\u2e80' ? 2 : 1;
  return first
    ? `…\u2060${all
        .slice(first)
        .join('')
        .replace(/^\p{L}{0,12}\p{P}*\s+(?=\S)/u, '')}`
    : text;
}
