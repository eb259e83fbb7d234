// What the screens of albums share. Like posts, albums are asked for and never kept on the device.

import type { AlbumItemView, AlbumView } from '../api/types.gen.ts';
import type { Slide } from '../files/slides.ts';
import { Tile } from '../files/tile.tsx';
import type { Message } from '../store/log.ts';
import type { SyncEvent } from '../store/sync.ts';
import { affectsVisibility } from '../tribes/queries.ts';
import './albums.css';
import { strings } from './strings.ts';

/** An Album knows where it stands. */
export interface Album extends AlbumView {
  conversation_id: number;
  seq: number;
  page_of?: string;
}

/** affectsAlbum says whether an event may change an album or, without a seq, the albums of a conversation. */
export const affectsAlbum = (conversation: number, seq?: number) => (event: SyncEvent) =>
  affectsVisibility(event, conversation) ||
  (event.conversation === conversation &&
    ['AlbumChanged', 'MessageEdited', 'MessageRevoked', 'PostChanged'].includes(event.type) &&
    (!seq || (event as { body: { seq?: number } }).body.seq === seq));

/** slideOf lets an item stand in for a message: its files are fetched with the seq of its album. */
export function slideOf(seq: number, { id = 0, item = {}, caption, by, at = 0 }: AlbumItemView): Slide {
  return {
    index: id,
    item,
    message: { type: 'MessageSent', seq, at, by, body: { content: { album: { caption } } } } as Message,
  };
}

export const loadActions = () => import('./actions.tsx');

/** Thumbnail opens the viewer at an item. */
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
