import type { Core } from './core.ts';
import { compareDialogs, folderOf, isMuted, type Dialog } from './dialog.ts';
import { messagesOf, type Message as MessageEvent } from './log.ts';
import { fromEvent, type Message } from './message.ts';
import type { SentMessages } from './outbox.ts';
import type { ContactName, DialogItem, PersonItem } from './types.ts';

/** Chat is an entry of the chat list. */
export interface Chat {
  /** The conversation ID. */
  id: number;
  /** The group's name, or the other user's name in a direct chat. */
  title: string;
  /** The number of unread messages. */
  unread: number;
  /** The latest message that the server has accepted. If that is deleted, it is the one before it. */
  lastMessage?: Message;
  /** The other user's ID in a direct chat. */
  peer?: string;
  muted: boolean;
  archived: boolean;
  /** Set for a message request that the user has not accepted. */
  isRequest: boolean;
  /** Set for an end-to-end encrypted chat. Without the encryption plugin, sending fails with `encryption_required`. */
  encrypted: boolean;
  /** Set for an encrypted chat that the user is no longer in. This device keeps its history, read-only. */
  isFormer: boolean;
  /** The chat's ID in your app, such as `booking:1042`. */
  externalId?: string;
  /** The kind of chat in your app, such as `booking`. Only your backend can set it. */
  customType?: string;
  /** Your app's data for the chat, often JSON. */
  metadata?: string;
  /** The API's item, with all other fields. */
  dialog: DialogItem;
}

const fullName = (name?: ContactName) => [name?.first_name, name?.last_name].filter(Boolean).join(' ');

/** displayName returns the first that is set of a user's contact name, profile name, username and ID. */
export const displayName = (user: PersonItem): string =>
  fullName(user.contact_name) || fullName(user) || user.username || user.user_id || '';

/** listChats returns the chat list. It omits hidden and deleted chats, tribes, threads and the user's empty page. */
export function listChats(core: Core, { ids }: SentMessages): Chat[] {
  const { store, people, serverNow } = core;
  const isListed = (d: Dialog) =>
    ['chats', 'archive', 'requests'].includes(folderOf(d)) &&
    !d.state?.deleted &&
    (d.info?.page_of !== store.me.value || d.state?.last);
  return [...store.dialogs.value.values()]
    .filter(isListed)
    .sort(compareDialogs)
    .map((dialog) => {
      const { conversation_id: id = 0, peer, info, state: { unread = 0 } = {} } = dialog;
      const last = lastMessageOf(core, dialog);
      return {
        id,
        title: info?.name || (peer ? displayName(people.recentPerson(peer)) : ''),
        unread,
        lastMessage: last && fromEvent(core, id, last, ids, dialog.state),
        peer,
        muted: isMuted(dialog, serverNow()),
        archived: Boolean(dialog.settings?.archived),
        isRequest: dialog.side === 'ASKED',
        encrypted: Boolean(info?.encrypted),
        isFormer: Boolean(dialog.former),
        externalId: info?.details?.external_id,
        customType: info?.details?.custom_type,
        metadata: info?.details?.metadata,
        dialog,
      };
    });
}

/** lastMessageOf skips a deleted message. The cache provides the one before it, until the next sync does. */
function lastMessageOf({ store }: Core, dialog: Dialog): MessageEvent | undefined {
  const last = dialog.state?.last;
  if (last?.type !== 'MessageSent') return;
  if (!last.body.revoked) return last;
  return messagesOf(store.log(dialog.conversation_id!).value).findLast((message) => !message.body.revoked);
}

/** countUnread returns the number for an app's badge. */
export const countUnread = (chats: readonly Chat[]): number =>
  chats.reduce((sum, chat) => sum + (chat.muted || chat.archived ? 0 : chat.unread), 0);

/** unreadCountByType splits `unreadCount` by custom type. The key '' is for chats without one. It has no zero counts. */
export function unreadCountByType(chats: readonly Chat[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const chat of chats) {
    const { customType = '' } = chat;
    const unread = countUnread([chat]);
    if (unread) counts.set(customType, (counts.get(customType) ?? 0) + unread);
  }
  return counts;
}
