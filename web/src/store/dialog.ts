// What the list shows of a conversation, and how events change it until the server says
// how it is. These functions change nothing; they return what it is then.

import type { DialogItem, DialogState, Event, MessageSent, Role } from '../api/types.gen.ts';
import { beginsAfter, isMessage, type Log, type Message } from './log.ts';

export type Dialog = DialogItem & { untold?: number }; // The person has read up to there, and the server does not know yet.

/** rank orders roles: whoever may do something, those above may, too. */
export const rank: Record<Role, number> = { ROLE_UNSPECIFIED: 0, MEMBER: 1, ADMIN: 2, OWNER: 3 };

/** mentions says whether a message names a person. */
export const mentions = (message: MessageSent, user: string) =>
  Boolean(message.content?.text?.entities?.some((e) => e.type === 'mention' && e.value === user));

/** applyEvent is what a dialog is when an event of its log has happened. What it knew already changes nothing. */
export function applyEvent(dialog: Dialog, event: Event, me: string): Dialog {
  const state = dialog.state ?? {};
  if ((event.seq ?? 0) <= (state.head ?? 0)) return dialog;
  return { ...dialog, state: { ...counted(state, event, me, dialog.info?.type === 'GROUP'), head: event.seq } };
}

function counted(state: DialogState, event: Event, me: string, group: boolean): DialogState {
  const last = state.last as Message | undefined;
  switch (event.type) {
    case 'MessageSent':
      if (event.by === me) return { ...state, last: event, read: event.seq, unread: 0, mentions: 0 }; // Who writes has read what was before.
      return {
        ...state,
        last: event,
        ...(state.peer_read && { peer_read: event.seq }),
        unread: (state.unread ?? 0) + 1,
        mentions:
          (state.mentions ?? 0) +
          (mentions(event.body, me) || (group && event.body.replied_by === me && !event.body.generated) ? 1 : 0),
      };
    case 'MessageEdited':
      return last?.seq === event.body.seq && event.body.message
        ? { ...state, last: { ...last, body: event.body.message } as Event }
        : state;
    case 'MessageRevoked':
      return last?.seq === event.body.seq ? { ...state, last: { ...last, body: { revoked: true } } as Event } : state;
    default:
      return state;
  }
}

/** readTo is what a dialog is when the person has read a message. If the log does not go back to it, only the server can count the rest. */
export function readTo(dialog: Dialog, seq: number, log: Log, me: string): Dialog {
  const state = dialog.state ?? {};
  if (seq <= (state.read ?? 0)) return dialog;
  const unread =
    beginsAfter(log, seq) && seq < (state.last?.seq ?? 0)
      ? state.unread
      : log.rows.filter((r) => isMessage(r) && r.seq > seq && r.by !== me && !r.body.revoked).length;
  return { ...dialog, untold: seq, state: { ...state, read: seq, unread, mentions: unread ? state.mentions : 0 } };
}

/** Places are the lists in which a dialog can be. A request stands apart until the person accepts it, and a hidden chat until they ask for it. */
export type Folder = 'chats' | 'archive' | 'requests' | 'hidden' | 'tribes' | 'threads';
export const folderOf = (d: Dialog): Folder =>
  d.info?.type === 'TRIBE' && !d.settings?.hidden
    ? 'tribes'
    : d.info?.type === 'THREAD'
      ? 'threads'
      : d.side === 'ASKED'
        ? 'requests'
        : d.settings?.hidden
          ? 'hidden'
          : d.settings?.archived
            ? 'archive'
            : 'chats';

/** dialogsIn are the dialogs of a place in the order of the list: the pinned ones, then by their last message. */
export function dialogsIn(dialogs: Iterable<Dialog>, where: Folder): Dialog[] {
  const place = (d: Dialog) => d.settings?.pinned || Infinity;
  const at = (d: Dialog) => d.state?.last?.at ?? d.joined_at ?? 0;
  return [...dialogs]
    .filter((d) => folderOf(d) === where)
    .sort((a, b) => (place(a) === place(b) ? at(b) - at(a) : place(a) - place(b)));
}

/** hasPosts says whether a few write and the others read, without seeing each other: in a channel, or on the page of a person. */
export const hasPosts = (dialog?: Dialog) => dialog?.info?.type === 'CHANNEL' || dialog?.info?.type === 'PAGE';

/** isAssistant says whether a model answers for a user id. No person can have such an id. */
export const isAssistant = (id = '') => id.startsWith('assistant~');

export const isMuted = (dialog: Dialog, now = Date.now()) => (dialog.settings?.muted_until ?? 0) > now;

/** moderates says whether the person has one of the rights that admins have by their rank. */
export const moderates = ({ info }: Dialog, right: 'DELETE_MESSAGES' | 'BAN' | 'CHANGE_SETTINGS') =>
  info?.custom_rights
    ? Boolean(info.custom_rights.rights?.includes(right))
    : rank[info?.role ?? 'MEMBER'] >= rank.ADMIN;
