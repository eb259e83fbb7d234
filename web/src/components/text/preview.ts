// One-line message previews for the chat list, quotes and the pinned bar.

import type { MessageSent } from '@kith/sdk/types';
import { isGif, textOf } from '../../store/message-content.ts';
import { t } from '../../i18n/index.ts';
import { maskSpoilers } from '@kith/sdk/rich-text/spans';

/** truncate limits text to 300 characters. Some maximum-length texts take a browser seconds to lay out. */
export const truncate = (text = '') => text.replace(/^(.{300}).+/su, '$1…');

export const previewText = (message: MessageSent | undefined) => truncate(fullPreviewText(message));

/**
 * fullPreviewText returns a preview with the complete text or caption. Only names and titles are
 * truncated.
 */
export function fullPreviewText(message: MessageSent | undefined): string {
  if (!message) return t.cannotSee;
  if (message.revoked) return t.deleted;
  const c = message.content;
  if (!c) return t.cannotSee;
  if (meetupOf(message)) return `${t.event}: ${meetupOf(message)}`;
  if (message.generated?.notice) return t.noAnswer; // The notice is untranslated and may mention self-harm.
  if (message.generated && !message.generated.agent)
    return c.text?.text?.replace(/^.*<\/think>\s*|\*\*|#{2,6} | ?\[\d+\]/gs, '').replaceAll('\n', ' ') ?? '';
  const text = maskSpoilers(textOf(c)).replaceAll('\n', ' ');
  if (c.text) return pollOf(message) ? `${t.poll}: ${pollOf(message)}` : text;
  if (c.post)
    return text || (c.post.items ? (c.post.items[0]!.video ? t.video : t.photo) : (c.post.link?.url ?? t.post));
  if (c.shared_post) return t.post;
  const kind = c.image
    ? c.image.once
      ? t.photoOnce
      : isGif(c)
        ? t.gif
        : t.photo
    : c.video
      ? isGif(c)
        ? t.gif
        : t.video
      : c.album
        ? t.album
        : c.voice
          ? t.voice
          : c.file && (truncate(c.file.name) || t.file);
  if (kind) return text ? `${kind} · ${text}` : kind;
  if (c.sticker) return `${truncate(c.sticker.emoji)} ${t.sticker}`.trim();
  if (c.link) return truncate(c.link.title || c.link.url) || t.link;
  if (c.location) return truncate(c.location.name) || t.location;
  if (c.invoice) return `${t.invoice}: ${c.invoice.title}`;
  if (c.payment_receipt) return `${t.paymentReceipt}: ${c.payment_receipt.title}`;
  if (c.call?.outcome === 'CANCELED') return t.canceledCall;
  if (c.call?.outcome === 'DECLINED') return t.declinedCall;
  if (c.call) return c.call.video ? t.videoCall : t.voiceCall;
  if (c.custom) return `${t.customMessage} · ${truncate(c.custom.type)}`;
  if (c.live) return t.liveLocation;
  if (c.contact) return truncate(c.contact.name) || t.contact;
  return c.encrypted ? t.encryptedMessage : t.newer;
}

/** pollOf returns a poll's question, or undefined if the message is not a poll. */
export const pollOf = (message: MessageSent) => covered(message, 'poll');
export const meetupOf = (message: MessageSent) => covered(message, 'meetup');

/** covered returns the text of the message's first entity of the given type. */
function covered(message: MessageSent, type: string): string | undefined {
  const text = message.content?.text;
  const entity = text?.entities?.find((e) => e.type === type);
  return entity && text?.text?.slice(entity.offset ?? 0, (entity.offset ?? 0) + (entity.length ?? 0));
}
