// Extracts all text, URLs and contact details from a message, including any that its bubble hides.

import type { Content } from '@kith/sdk/types';
import { captionOf, itemsOf, linkOf, textOf } from '../../store/message-content.ts';

const some = (all: (string | undefined)[]) => [...new Set(all.filter((text): text is string => Boolean(text)))];

export function extractText(c: Content) {
  const [text, link] = [c.text ?? c.post?.text, linkOf(c)];
  const hidden =
    textOf(c)
      .entities?.filter((e) => e.type === 'link')
      .map((e) => e.value) ?? [];
  const point = c.location && `${c.location.latitude ?? 0}, ${c.location.longitude ?? 0}`;
  return {
    texts: some([
      text?.text,
      captionOf(c),
      ...itemsOf(c).map((item) => item.video?.caption),
      link?.title,
      link?.description,
      c.sticker?.emoji,
      c.location?.name,
      c.contact?.name,
      c.invoice?.title,
      c.invoice?.description,
      c.payment_receipt?.title,
      c.custom?.data,
    ]),
    // Escape invisible format characters, because a bidi override could disguise a URL.
    addresses: some([...hidden, link?.url, point, c.contact?.phone, c.contact?.user_id]).map((address) =>
      address.replace(/\p{Cf}/gu, encodeURIComponent),
    ),
  };
}
