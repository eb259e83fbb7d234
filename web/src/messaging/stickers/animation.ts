// Recognizes animated images by their bytes, because not every browser can count frames.

/** How much of a file is searched for a second frame, in bytes. */
const maxScanBytes = 8 << 20;

/** A GIF's Graphic Control Extension, which precedes each frame of an animation (GIF89a §23). */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern matches bytes
const gifFrame = /!\xf9\x04.{4}\x00[,!]/gs;
/** The animation flag of a WebP's VP8X chunk (RFC 9649 §2.7). */
const webpFlags = { offset: 20, animation: 0x02 };

/** animationType returns the media type of an animated GIF, PNG, WebP or AVIF, and undefined for any other file. */
export async function animationType(file: Blob): Promise<string | undefined> {
  const bytes = new Uint8Array(await file.slice(0, maxScanBytes).arrayBuffer());
  const text = new TextDecoder('latin1').decode(bytes);
  if (text.startsWith('GIF8') && (text.match(gifFrame)?.length ?? 0) > 1) return 'image/gif';
  if (text.startsWith('PNG', 1) && text.slice(0, text.indexOf('IDAT')).includes('acTL')) return 'image/png';
  if (text.startsWith('WEBPVP8X', 8) && bytes[webpFlags.offset]! & webpFlags.animation) return 'image/webp';
  return text.startsWith('ftypavis', 4) ? 'image/avif' : undefined;
}
