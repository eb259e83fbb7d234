// Decides which chats accept a forwarded message. It is apart from maySend, because finding links needs a library.

import { findLinks } from '@kith/sdk/rich-text/links';
import type { Content } from '@kith/sdk/types';
import type { Dialog } from '../../store/dialog.ts';
import { linkOf, textOf } from '../../store/message-content.ts';
import { may, maySend } from '../../store/permissions.ts';

/** acceptsForward reports whether the user may send this content to a chat, including its links. */
export const acceptsForward = (d: Dialog, content: Content = {}): boolean =>
  maySend(d, content) && (may(d, 'send_links') || !hasLink(content));

/** hasLink follows RequiredRights in actors/conversation/content_rights.go. */
function hasLink(content: Content): boolean {
  const { text, entities = [] } = textOf(content);
  if (linkOf(content) || content.shared_post || entities.some(({ type }) => type === 'link' || type === 'url'))
    return true;
  const texts = [text, content.location?.name, content.contact?.name];
  return texts.some((one = '') => one.includes('://') || findLinks(one).length > 0);
}
