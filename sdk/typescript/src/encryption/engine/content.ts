// Validates message content. The server cannot check encrypted content, so this applies its default rules.
// Unknown fields are removed.

import * as v from 'valibot';
import type { Content, TextEntity } from '../../types.ts';

const limits = { text: 4096, caption: 1024, entities: 100, name: 300, url: 4096, pixels: 65_535, albumItems: 10 };

export const filePrefix = 'kith-encrypted-';
export const fileRef = v.pipe(v.string(), v.regex(/^kith-encrypted-[0-9a-f]{32}$/));
const builtinSticker = v.pipe(v.string(), v.regex(/^kith_sticker_[\w-]{1,64}$/));

export const text = (longest: number) => v.pipe(v.string(), v.maxLength(longest));
export const count = (largest = Number.MAX_SAFE_INTEGER) =>
  v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(largest));
export const binary = (longest: number) => v.pipe(text(4 * Math.ceil(longest / 3)), v.base64());

const isWebUrl = (url: string) => /^https?:\/\/[^/\\?# ]\P{Cc}*$/iu.test(url) && URL.canParse(url);
const isLinkTarget = (url: string) => isWebUrl(url) || /^(mailto|tel):[^/\\?# \p{Cc}]\P{Cc}*$/iu.test(url);

const name = v.optional(text(limits.name));
const duration_ms = v.optional(count(2 ** 32 - 1));
const size = { width: v.optional(count(limits.pixels)), height: v.optional(count(limits.pixels)) };
const blur = v.optional(binary(64));

const media = (mime: RegExp) =>
  v.object({ ref: fileRef, mime: v.optional(v.pipe(text(limits.name), v.regex(mime))), bytes: v.optional(count()) });
const imageFile = media(/^image\/(jpeg|png|webp|gif|avif)$/); // SVG can contain scripts.

/** Other entity types, such as polls, refer to data on the server, and are removed. */
const entityTypes = /^(bold|italic|underline|strike|spoiler|code|pre|quote|link|url|mention|mention_all|hashtag)$/;

const entity = v.pipe(
  v.object({ type: text(64), offset: v.optional(count()), length: count(), value: v.optional(text(limits.url)) }),
  v.check((e) => e.length > 0 && (!['link', 'url'].includes(e.type) || isLinkTarget(e.value ?? ''))),
);

/** areNested reports whether all entities are within the text, and any two are disjoint or nested. */
function areNested(entities: TextEntity[], textLength: number): boolean {
  const ranges = entities.map(({ offset = 0, length = 0 }) => [offset, offset + length] as const);
  return ranges.every(([from, to]) => to <= textLength && !ranges.some(([a, b]) => from < a && a < to && to < b));
}

const entities = v.optional(
  v.pipe(
    v.array(entity),
    v.maxLength(limits.entities),
    v.filterItems((e) => entityTypes.test(e.type)),
  ),
);
const caption = { caption: v.optional(text(limits.caption)), caption_entities: entities };

const image = v.object({ media: imageFile, ...size, ...caption, blur, once: v.optional(v.literal(false)) });
const video = v.object({ media: media(/^video\//), ...size, duration_ms, ...caption, poster: v.optional(image) });

const link = v.object({
  url: v.pipe(text(limits.url), v.check(isWebUrl)),
  title: name,
  description: name,
  media: v.optional(imageFile),
  ...size,
  blur,
});

const formattedText = v.pipe(
  v.object({
    text: v.pipe(text(limits.text), v.nonEmpty()),
    entities,
    preview: v.optional(link),
  }),
  v.check((t) => areNested((t.entities ?? []).slice(0, limits.entities), t.text.length)),
);

const albumItem = v.union([v.object({ image }), v.object({ video })]);
const degrees = (largest: number) => v.optional(v.pipe(v.number(), v.minValue(-largest), v.maxValue(largest)));

const sticker = v.pipe(
  v.object({ media: v.object({ ref: builtinSticker }), emoji: v.optional(text(32)) }),
  v.transform((s) => ({ ...s, pack: 'builtin' })),
);

/** content has at most one type. Content of an unknown type becomes empty, and is shown as unsupported. */
export const content = v.pipe(
  v.partial(
    v.object({
      text: formattedText,
      image,
      video,
      voice: v.object({ media: media(/^(audio|video)\//), duration_ms, waveform: v.optional(binary(256)) }),
      file: v.object({ media: media(/^\P{Cc}*$/u), name, ...caption }),
      album: v.object({
        items: v.pipe(v.array(albumItem), v.minLength(2), v.maxLength(limits.albumItems)),
        ...caption,
      }),
      sticker,
      link,
      location: v.object({ latitude: degrees(90), longitude: degrees(180), name, accuracy_m: v.optional(count(1e8)) }),
      contact: v.object({ name: v.pipe(text(limits.name), v.nonEmpty()), phone: name, user_id: name }),
    }),
  ),
  v.check((c) => Object.keys(c).length <= 1),
  v.check((c) => {
    const { caption = '', caption_entities = [] } = c.image ?? c.video ?? c.album ?? c.file ?? {};
    return areNested(caption_entities.slice(0, limits.entities), caption.length);
  }),
);

/** refsOf returns the refs of the encrypted files in some content. */
export function refsOf(value: unknown): string[] {
  if (!value || typeof value !== 'object') return [];
  const { ref } = value as { ref?: unknown };
  if (typeof ref === 'string') return ref.startsWith(filePrefix) ? [ref] : [];
  return [...new Set(Object.values(value).flatMap(refsOf))];
}

/** searchableText returns the text, caption and names in some content. */
export function searchableText(c: Content = {}): string {
  const { caption } = c.image ?? c.video ?? c.album ?? c.file ?? {};
  const { name } = c.file ?? c.location ?? c.contact ?? {};
  return [c.text?.text, caption, name, c.link?.title, c.link?.url].filter(Boolean).join(' ');
}
