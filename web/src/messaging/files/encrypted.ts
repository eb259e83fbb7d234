// Prepares the attachments of encrypted chats. The server cannot read them, so the client does the server's
// usual work: it removes an image's metadata, and computes its size and placeholder.

import { rgbaToThumbHash } from 'thumbhash';
import { KithError } from '../../api/socket.ts';
import type { Image } from '@kith/sdk/types';
import { encryptFile, withSafeType } from '@kith/sdk/encryption/files';
import type { PendingFile } from '../../store/outbox.ts';
import { convertImage } from './convert.ts';
import { strings } from './strings.ts';

/** The longest side of an image that ThumbHash accepts, in px. */
const hashSide = 100;

/** encryptPart returns a picked file's ciphertext, its secret, and the fields that describe it in the message. */
export async function encryptPart(picked: Blob, { mode }: PendingFile) {
  const file = mode === 'image' ? await withoutMetadata(picked) : picked;
  const { encrypted, secret } = await encryptFile(file);
  const isShown = mode === 'image' || (!mode && file.type.startsWith('image/')); // A photo or a video's poster.
  const media = { mime: file.type.split(';')[0], bytes: file.size };
  return { encrypted, secret, fields: { ...(isShown && (await measure(file))), media } satisfies Image };
}

/** withoutMetadata re-encodes an image. A GIF is kept, because it would lose its animation, and has no Exif data. */
async function withoutMetadata(image: Blob): Promise<Blob> {
  const typed = await withSafeType(image);
  const copy = typed.type === 'image/gif' ? typed : await convertImage(image, 0);
  if (!copy) throw new KithError('invalid', strings.noImage);
  return copy;
}

/** measure returns an image's size and ThumbHash, or nothing if the browser cannot decode it. */
async function measure(image: Blob): Promise<Image> {
  const bitmap = await createImageBitmap(image).catch(() => undefined);
  if (!bitmap) return {};
  const { width, height } = bitmap;
  const scale = Math.min(1, hashSide / Math.max(width, height));
  const [w, h] = [width, height].map((side) => Math.max(1, Math.round(side * scale))) as [number, number];
  const context = new OffscreenCanvas(w, h).getContext('2d')!;
  context.drawImage(bitmap, 0, 0, w, h);
  bitmap.close();
  return {
    width,
    height,
    blur: btoa(String.fromCharCode(...rgbaToThumbHash(w, h, context.getImageData(0, 0, w, h).data))),
  };
}
