// Content accessors and layout for messages with attachments. Part of the initial bundle.

import type { AlbumItem, Content, Text } from '@kith/sdk/types';
import { textOf } from '@kith/sdk';

export { encryptedPrefix, isEncryptedFile, maxEncryptedBytes } from '@kith/sdk/encrypted-refs';
export { textOf };

/** itemsOf returns a message's images and videos, excluding view-once photos. */
export const itemsOf = (c: Content = {}): AlbumItem[] =>
  (c.album ?? c.post)?.items ?? (c.video ? [{ video: c.video }] : c.image && !c.image.once ? [{ image: c.image }] : []);

/** isGif reports whether an item is a GIF image, or a video that plays like one. */
export const isGif = ({ image, video }: AlbumItem = {}) =>
  Boolean((image ?? video)?.animation || image?.media?.mime === 'image/gif');

/** maxPlayedBytes is the size of the largest GIF that plays without being opened. */
export const maxPlayedBytes = 5e6;

/** refOf returns the ref of the first file. */
export const refOf = (c: Content = {}): string | undefined =>
  (c.album ?? c.post) ? refOf(itemsOf(c)[0]) : (c.image ?? c.video ?? c.voice ?? c.file)?.media?.ref;

/** linkOf returns the link card of a link message, a post or a text. */
export const linkOf = (c: Content = {}) => c.link ?? c.post?.link ?? c.text?.preview;

/** isHosted reports whether this server serves a ref: an upload or a built-in sticker. */
export const isHosted = (ref = '') => /^kith(-|_sticker_)/.test(ref);

const captioned = ['image', 'video', 'album', 'file'] as const;

export const captionOf = (c: Content = {}) => (!c.text && textOf(c).text) || '';

/** takesCaption reports whether a sent message's caption can be edited. */
export const takesCaption = (c: Content = {}) => captioned.some((kind) => c[kind]) && !c.image?.once;

/** withCaption returns the content with a new caption. */
export function withCaption(c: Content, { text: caption, entities }: Text): Content {
  const kind = captioned.find((k) => c[k]);
  return kind ? { [kind]: { ...c[kind], caption, caption_entities: entities } } : c;
}

/**
 * Size limits for media, in px. The minimum widths leave space for the timestamp (`least`) or a caption
 * (`withWords`).
 */
const room = { width: 420, height: 380, least: 140, withWords: 260 };

/** rowsOf[n] lists the number of items in each row of an album of n items. */
const rowsOf = [[], [1], [2], [1, 2], [2, 2], [2, 3], [3, 3], [2, 2, 3], [2, 3, 3], [3, 3, 3], [3, 3, 4]];

const within = (min: number, n: number, max: number) => Math.max(min, Math.min(n, max));

/** Layout is a grid of equally wide rows. Ratios are width divided by height. */
export interface Layout {
  width: number;
  ratio: number;
  rows: { ratio: number; cells: { index: number; ratio: number }[] }[];
}

/**
 * layout arranges media in rows and crops extreme aspect ratios. Video dimensions come from the sender and
 * are untrusted.
 */
export function layout(items: AlbumItem[], words: boolean): Layout {
  const sizes = items.map((item) => item.image ?? item.video ?? {});
  const [min, max] = items.length > 1 ? [0.7, 1.8] : [0.55, 3];
  let next = 0;
  const rows = (rowsOf[items.length] ?? rowsOf.at(-1)!).map((n, _, all) => {
    const cells = sizes.slice(next, next + n).map(({ width, height }, i) => ({
      index: next + i,
      ratio: width && height ? within(min, width / height, max) : 1.5,
    }));
    next += n;
    const leastRatio = items.length > 1 ? Math.max(1.5, 0.8 * all.length) : 0; // Keeps albums from getting too tall.
    return {
      cells,
      ratio: Math.max(
        leastRatio,
        cells.reduce((sum, c) => sum + c.ratio, 0),
      ),
    };
  });
  const ratio = 1 / rows.reduce((sum, row) => sum + 1 / row.ratio, 0);
  if (items.length > 1) return { width: room.width, ratio, rows };
  const wanted = Math.min(room.height * ratio, items[0]?.image?.width || room.width);
  const width = Math.round(within(words ? room.withWords : room.least, wanted, room.width));
  return { width, ratio: Math.max(ratio, width / room.height), rows };
}

/** isAlbum reports whether a post is a photo album. */
export const isAlbum = (c?: Content): boolean => Boolean(c?.text?.entities?.some((e) => e.type === 'album'));
