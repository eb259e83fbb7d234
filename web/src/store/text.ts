// The text of a message, whatever its type.

import type { Content, Text } from '../api/types.gen.ts';

/** textOf returns the formatted text or caption of any content. */
export function textOf(c: Content = {}): Text {
  const media = c.image ?? c.video ?? c.album ?? c.file ?? c.voice;
  return c.text ?? c.post?.text ?? { text: media?.caption ?? '', entities: media?.caption_entities };
}
