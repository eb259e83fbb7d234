// Converts an image to a sticker image. A canvas keeps transparency and copies no metadata. The server strips
// the metadata of animations, which are uploaded unchanged.

import { animationType } from './animation.ts';
import { strings } from './strings.ts';

/** The longer side of a sticker, in px. */
const side = 512;
/** The server's limit for photos. Decoding a larger image can exhaust a phone's memory. */
const maxMegapixels = 52;
/** The server's limit for a sticker. */
const maxBytes = 1 << 20;
const webpQuality = 0.9;

/**
 * toStickerImage returns an animation that the server accepts unchanged. Otherwise it returns the first frame
 * as a WebP, or as a PNG if the browser cannot encode WebP, with a `warning` if an animation was lost.
 * It throws an Error with a message for the user.
 */
export async function toStickerImage(file: File): Promise<{ blob: Blob; warning?: string }> {
  const source = new Image();
  try {
    // The load event provides the dimensions without decoding the pixels.
    await new Promise((end) => Object.assign(source, { onload: end, onerror: end, src: URL.createObjectURL(file) }));
    const { naturalWidth: width, naturalHeight: height } = source;
    if (!width || !height) throw new Error(strings.notImage(file.name));
    if (width * height > maxMegapixels * 1e6) throw new Error(strings.tooManyPixels(file.name, maxMegapixels));
    const type = await animationType(file);
    if (type && type !== 'image/avif' && Math.max(width, height) <= side && file.size <= maxBytes)
      return { blob: new Blob([file], { type }) };
    const scaled = (length: number) => Math.max(1, Math.round((length * side) / Math.max(width, height)));
    const canvas = Object.assign(document.createElement('canvas'), { width: scaled(width), height: scaled(height) });
    const context = canvas.getContext('2d')!;
    context.imageSmoothingQuality = 'high';
    context.drawImage(source, 0, 0, canvas.width, canvas.height);
    const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/webp', webpQuality));
    if (!blob) throw new Error(strings.notImage(file.name));
    return { blob, warning: type && strings.madeStill(file.name, side, maxBytes >> 20) };
  } finally {
    URL.revokeObjectURL(source.src);
  }
}
