// Helpers for quoted messages. Quotes are never persisted, and are refetched when a quoted message may
// have changed.

import type { Quote } from '@kith/sdk/types';
import { asAuthored, authorOf } from '../../store/titles.ts';
import { toChat, toComment, toTribe } from '../../route.ts';
import { alters, removes } from '../search/hits.ts';
import { dialog, me } from '../../store/state.ts';
import type { SyncEvent } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import { affectsVisibility } from '../../store/queries.ts';

type MessageRef = Pick<Quote, 'conversation_id' | 'seq' | 'by' | 'parent_id' | 'post' | 'imported' | 'author_name'>;

export const toMessage = ({ conversation_id = 0, seq = 0, parent_id, post }: MessageRef): string =>
  parent_id
    ? toComment(
        dialog(parent_id) ? toMessage({ conversation_id: parent_id, seq: post }) : toTribe(parent_id, post!),
        seq,
      )
    : dialog(conversation_id)?.info?.type === 'TRIBE'
      ? toTribe(conversation_id, ...(seq ? [seq] : []))
      : toChat(conversation_id, seq);

/**
 * affectsMessages reports whether an event may have changed the content or visibility of any of the
 * messages.
 */
export const affectsMessages = (event: SyncEvent, all: readonly MessageRef[]) =>
  all.some(
    ({ conversation_id, seq, parent_id }) =>
      removes(event, { conversation_id, seq }) ||
      alters(event, { conversation_id, seq }) ||
      affectsVisibility(event, parent_id ?? conversation_id),
  );

export function quoteAuthor(quote: MessageRef): string {
  return quote.by === me.value ? t.you : authorOf(dialog(quote.conversation_id ?? 0), asAuthored(quote));
}

/** quoteText returns a quote's preview text, including its media type if it has one. */
export function quoteText({ text, type = '', forwarded, generated }: Quote): string {
  const kinds: Record<string, string> = {
    image: t.photo,
    video: t.video,
    album: t.album,
    file: t.file,
    voice: t.voice,
    sticker: t.sticker,
    location: t.location,
    live: t.liveLocation,
    contact: t.contact,
  };
  return [forwarded && '↪', generated && `${t.generated}:`, [kinds[type], text].filter(Boolean).join(' · ') || t.post]
    .filter(Boolean)
    .join(' ');
}
