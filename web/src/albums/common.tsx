// What the screens of albums share. Like posts, albums are asked for and never kept on the device.

import type { AlbumItemView, AlbumView } from '../api/types.gen.ts';
import type { Slide } from '../files/slides.ts';
import { Tile } from '../files/tile.tsx';
import type { Message } from '../store/log.ts';
import type { Heard } from '../store/sync.ts';
import { shifts } from '../tribes/queries.ts';
import './albums.css';
import { say } from './strings.ts';

/** An Album knows where it stands. */
export interface Album extends AlbumView {
  conversation_id: number;
  seq: number;
  page_of?: string;
}

/** touches says whether an event may change an album or, without a seq, the albums of a conversation. */
export const touches = (conversation: number, seq?: number) => (event: Heard) =>
  shifts(event, conversation) ||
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

export const actions = () => import('./actions.tsx');

/** Picture opens the viewer at an item. */
export const Picture = ({ album, of }: { album: Album; of: AlbumItemView }) => (
  <Tile
    {...slideOf(album.seq, of)}
    conversation={album.conversation_id}
    stop
    label={of.caption}
    open={() => void actions().then((m) => m.view(album, of))}
  />
);

export const howMany = ({ items }: AlbumView) => (items ? say.items(items) : say.empty);
