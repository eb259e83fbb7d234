// Helpers shared by the album screens. Like posts, albums are fetched on demand and never stored on the
// device.

import type { AlbumItemView, AlbumView } from '@kith/sdk/types';
import type { Slide } from '../../messaging/files/slides.ts';
import { Tile } from '../../messaging/files/tile.tsx';
import type { Message } from '@kith/sdk/log';
import type { SyncEvent } from '../../store/sync.ts';
import { affectsVisibility } from '../../store/queries.ts';
import './albums.css';
import { strings } from './strings.ts';

/** Album is an AlbumView plus the conversation and seq of its post. */
export interface Album extends AlbumView {
  conversation_id: number;
  seq: number;
  page_of?: string;
}

/**
 * affectsAlbum returns a predicate for events that may change the album at `seq`, or any album in the
 * conversation if `seq` is omitted.
 */
export const affectsAlbum = (conversation: number, seq?: number) => (event: SyncEvent) =>
  affectsVisibility(event, conversation) ||
  (event.conversation === conversation &&
    ['AlbumChanged', 'MessageEdited', 'MessageRevoked', 'PostChanged'].includes(event.type) &&
    (!seq || (event as { body: { seq?: number } }).body.seq === seq));

/**
 * slideOf wraps an album item in a synthetic message for the media viewer. The message carries the album's
 * seq, which is needed to download the item's files.
 */
export function slideOf(seq: number, { id = 0, item = {}, caption, by, at = 0 }: AlbumItemView): Slide {
  return {
    index: id,
    item,
    message: { type: 'MessageSent', seq, at, by, body: { content: { album: { caption } } } } as Message,
  };
}

export const loadActions = () => import('./actions.tsx');

/** Thumbnail renders an album item as a tile that opens the media viewer. */
export const Thumbnail = ({ album, of }: { album: Album; of: AlbumItemView }) => (
  <Tile
    {...slideOf(album.seq, of)}
    conversation={album.conversation_id}
    stop
    label={of.caption}
    open={() => void loadActions().then((m) => m.view(album, of))}
  />
);

export const itemCountLabel = ({ items }: AlbumView) => (items ? strings.items(items) : strings.empty);
