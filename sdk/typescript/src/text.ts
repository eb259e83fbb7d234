// The text of a message, whatever its type.

import type { Content, Text } from './types.ts';

/** textOf returns the formatted text or caption of any content. */
export function textOf(c: Content = {}): Text {
  const media = c.image ?? c.video ?? c.album ?? c.file ?? c.voice;
  return c.text ?? c.post?.text ?? { text: media?.caption ?? '', entities: media?.caption_entities };
}

/** withText replaces the text or caption, and keeps any media. It returns undefined if the content can have neither. */
export function withText(c: Content, text: Text): Content | undefined {
  if (c.text) return { ...c, text };
  if (c.post) return { ...c, post: { ...c.post, text } };
  const type = (['image', 'video', 'album', 'file', 'voice'] as const).find((type) => c[type]);
  return type && { ...c, [type]: { ...c[type], caption: text.text, caption_entities: text.entities } };
}
