// What a message says in one line: in lists, quotes and where it is pinned.

import type { MessageSent } from '../api/types.gen.ts';
import { captionOf } from '../files/content.ts';
import { t } from '../text/index.ts';

export function gist(message: MessageSent | undefined): string {
  if (!message) return t.cannotSee;
  if (message.revoked) return t.deleted;
  const c = message.content;
  if (!c) return t.cannotSee;
  if (c.text) return pollOf(message) ? `${t.poll}: ${pollOf(message)}` : c.text.text?.replaceAll('\n', ' ') ?? '';
  if (c.post) return captionOf(c).replaceAll('\n', ' ') || (c.post.items ? (c.post.items[0]!.video ? t.video : t.photo) : c.post.link?.url ?? t.post);
  if (c.shared_post) return t.post;
  const kind = c.image ? (c.image.once ? t.photoOnce : t.photo) : c.video ? t.video : c.album ? t.album : c.file && (c.file.name || t.file);
  if (kind) return captionOf(c) ? `${kind} · ${captionOf(c).replaceAll('\n', ' ')}` : kind;
  if (c.voice) return t.voice;
  if (c.sticker) return `${c.sticker.emoji ?? ''} ${t.sticker}`.trim();
  if (c.link) return c.link.title || c.link.url || t.link;
  if (c.location) return c.location.name || t.location;
  if (c.live) return t.liveLocation;
  if (c.contact) return c.contact.name || t.contact;
  return t.newer;
}

/** pollOf returns the question of a poll: the text that an entity of that type covers. */
export function pollOf(message: MessageSent): string | undefined {
  const text = message.content?.text;
  const poll = text?.entities?.find((e) => e.type === 'poll');
  return poll && text?.text?.slice(poll.offset ?? 0, (poll.offset ?? 0) + (poll.length ?? 0));
}
