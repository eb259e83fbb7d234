// What a message says in one line: in lists, quotes and where it is pinned.

import type { MessageSent } from '../api/types.gen.ts';
import { captionOf } from '../files/content.ts';
import { t } from '../i18n/index.ts';

/** truncate cuts a name or a line. A browser needs seconds to lay out some texts that are as long as the server allows. */
export const truncate = (text = '') => text.replace(/^(.{300}).+/su, '$1…');

export const previewText = (message: MessageSent | undefined) => truncate(fullPreviewText(message));

/** fullPreviewText cuts names and titles, but no text or caption. */
export function fullPreviewText(message: MessageSent | undefined): string {
  if (!message) return t.cannotSee;
  if (message.revoked) return t.deleted;
  const c = message.content;
  if (!c) return t.cannotSee;
  if (meetupOf(message)) return `${t.event}: ${meetupOf(message)}`;
  if (message.generated?.notice) return t.noAnswer; // The server's sentence is English, and may be about self-harm.
  if (message.generated) return c.text?.text?.replace(/\*\*|#{2,6} | ?\[\d+\]/g, '').replaceAll('\n', ' ') ?? '';
  if (c.text) return pollOf(message) ? `${t.poll}: ${pollOf(message)}` : (c.text.text?.replaceAll('\n', ' ') ?? '');
  if (c.post)
    return (
      captionOf(c).replaceAll('\n', ' ') ||
      (c.post.items ? (c.post.items[0]!.video ? t.video : t.photo) : (c.post.link?.url ?? t.post))
    );
  if (c.shared_post) return t.post;
  const kind = c.image
    ? c.image.once
      ? t.photoOnce
      : t.photo
    : c.video
      ? t.video
      : c.album
        ? t.album
        : c.file && (truncate(c.file.name) || t.file);
  if (kind) return captionOf(c) ? `${kind} · ${captionOf(c).replaceAll('\n', ' ')}` : kind;
  if (c.voice) return t.voice;
  if (c.sticker) return `${truncate(c.sticker.emoji)} ${t.sticker}`.trim();
  if (c.link) return truncate(c.link.title || c.link.url) || t.link;
  if (c.location) return truncate(c.location.name) || t.location;
  if (c.live) return t.liveLocation;
  if (c.contact) return truncate(c.contact.name) || t.contact;
  return t.newer;
}

/** pollOf returns the question of a poll, and meetupOf the title of a meetup. */
export const pollOf = (message: MessageSent) => covered(message, 'poll');
export const meetupOf = (message: MessageSent) => covered(message, 'meetup');

/** covered is the text under an entity of a type. */
function covered(message: MessageSent, type: string): string | undefined {
  const text = message.content?.text;
  const entity = text?.entities?.find((e) => e.type === type);
  return entity && text?.text?.slice(entity.offset ?? 0, (entity.offset ?? 0) + (entity.length ?? 0));
}
