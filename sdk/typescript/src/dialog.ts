// Pure functions for dialogs, the entries of the chat list. Events update a dialog locally until the next
// sync replaces it.

import type { CallRecord, DialogItem, DialogState, Event, MessageSent, Role } from './types.ts';
import { beginsAfter, isMessage, type Log, type Message } from './log.ts';
import { textOf } from './text.ts';

export type Dialog = DialogItem & {
  pendingRead?: number; // A read marker not yet sent to the server.
  appliedThrough?: number; // The seq up to which this device has applied every event. `state.head` can be higher.
  unconfirmed?: boolean; // This device requires encryption, but the server lists the chat as unencrypted.
  former?: boolean; // The user is no longer in this encrypted chat. This device keeps its history, read-only.
  visitor?: boolean; // The user is reading a public chat without having joined it.
};

/** rank orders the built-in roles. A higher rank includes the permissions of the lower ones. */
export const rank: Record<Role, number> = { ROLE_UNSPECIFIED: 0, MEMBER: 1, ADMIN: 2, OWNER: 3 };

/** mentions reports whether a message mentions a user, by name or, in a group, with @all. */
const mentions = ({ content, forwarded }: MessageSent, user: string, group: boolean) =>
  !forwarded &&
  textOf(content).entities?.some(
    (e) => (e.type === 'mention' && e.value === user) || (group && e.type === 'mention_all'),
  );

/** countsAsMention reports whether a message adds to a user's unread mentions. In a group, so does a reply to them. */
export const countsAsMention = (body: MessageSent, user: string, group: boolean) =>
  Boolean(
    mentions(body, user, group) || (group && body.replied_by === user && (!body.generated || body.generated.agent)),
  );

/** isMissedCall reports whether a call ended before anyone answered or declined it. */
export const isMissedCall = ({ outcome }: CallRecord = {}) =>
  outcome === 'MISSED' || outcome === 'CANCELED' || outcome === 'BUSY';

/** canBeUnread is false for a deleted message, an app's command, and the record of a call that was not missed. */
export const canBeUnread = ({ revoked, imported, content }: MessageSent) =>
  !revoked && !imported && !content?.custom?.quiet && (!content?.call || isMissedCall(content.call));

/**
 * applyEvent returns the dialog after a log event. Events that were already applied are ignored. Set `isBlocked` if the
 * user has blocked the event's author, whose mentions do not count.
 */
export function applyEvent(dialog: Dialog, event: Event, me: string, isBlocked = false): Dialog {
  const state = dialog.state ?? {};
  if ((event.seq ?? 0) <= (state.head ?? 0)) return dialog;
  return {
    ...dialog,
    state: {
      ...applyToState(state, event, me, dialog.info?.type === 'GROUP', isBlocked),
      ...(event.type === 'MessageSent' && {
        deleted: false,
        ...(event.by === me && limitsAfterSend(dialog, event.at!)),
      }),
      head: event.seq,
    },
  };
}

/** limitsAfterSend returns the slow mode and message request limits after the user sends a message. */
const limitsAfterSend = ({ info, state }: Dialog, at: number): DialogState => ({
  slow_mode_until: info?.slow_mode_seconds && at + info.slow_mode_seconds * 1000,
  request_messages_left: state?.request_messages_left && state.request_messages_left - 1,
});

function applyToState(state: DialogState, event: Event, me: string, group: boolean, isBlocked: boolean): DialogState {
  const last = state.last as Message | undefined;
  switch (event.type) {
    case 'MessageSent':
      // The user's own message is never unread. If it marks others as read, the server sends ReadMoved.
      if (event.by === me && !state.unread) state = { ...state, read: event.seq };
      if (event.body.content?.custom?.quiet) return state;
      if (event.by === me) return { ...state, last: event };
      return {
        ...state,
        last: event,
        unread: (state.unread ?? 0) + (canBeUnread(event.body) ? 1 : 0),
        mentions: (state.mentions ?? 0) + (!isBlocked && countsAsMention(event.body, me, group) ? 1 : 0),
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

/**
 * readTo returns the dialog with its read marker advanced to `seq`. If the cached log does not reach back
 * to `seq`, the unread count is left for the server to update.
 */
export function readTo(dialog: Dialog, seq: number, log: Log, me: string): Dialog {
  const state = dialog.state ?? {};
  if (seq <= (state.read ?? 0)) return dialog;
  const unread =
    beginsAfter(log, seq) && seq < (state.last?.seq ?? 0)
      ? state.unread
      : log.rows.filter((r) => isMessage(r) && r.seq > seq && r.by !== me && canBeUnread(r.body)).length;
  return { ...dialog, pendingRead: seq, state: { ...state, read: seq, unread, mentions: unread ? state.mentions : 0 } };
}

/**
 * Folder is the list in which a dialog appears. Message requests and hidden chats are kept out of the main
 * list.
 */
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

/** SendTimes holds when the user last wrote to each chat, for messages that are not in its dialog yet. */
type SendTimes = ReadonlyMap<number | undefined, number>;

/** dialogsIn returns a folder's dialogs, pinned first and then by latest message. It omits deleted chats. */
export const dialogsIn = (dialogs: Iterable<Dialog>, where: Folder, sendTimes?: SendTimes): Dialog[] =>
  [...dialogs]
    .filter((d) => folderOf(d) === where && !d.state?.deleted)
    .sort((a, b) => compareDialogs(a, b, sendTimes));

export function compareDialogs(a: Dialog, b: Dialog, sendTimes?: SendTimes): number {
  const place = (d: Dialog) => d.settings?.pinned || Infinity;
  const at = (d: Dialog) => Math.max(d.state?.last?.at ?? d.joined_at ?? 0, sendTimes?.get(d.conversation_id) ?? 0);
  return place(a) === place(b) ? at(b) - at(a) : place(a) - place(b);
}

/** isSaved reports whether a dialog is the user's saved messages. */
export const isSaved = (dialog?: Dialog) => dialog?.info?.type === 'SAVED';

/** isService reports whether a dialog is the operator's verified, read-only chat. */
export const isService = (dialog?: Dialog) => dialog?.info?.type === 'SERVICE';

export const isUnread = (dialog: Dialog) => Boolean(dialog.state?.unread || dialog.settings?.unread_mark);

/** hasPosts reports whether a dialog is a broadcast: a channel or a user's page. */
export const hasPosts = (dialog?: Dialog) => dialog?.info?.type === 'CHANNEL' || dialog?.info?.type === 'PAGE';

/** isAssistant reports whether a user ID belongs to an AI assistant. The prefix is reserved. */
export const isAssistant = (id = '') => id.startsWith('assistant~');

/** isBot reports whether a user ID belongs to a bot. The prefix is reserved. */
export const isBot = (id = '') => id.startsWith('bot~');

/** botUsername returns the lowercase username that a bot's user ID contains. */
export const botUsername = (id: string) => id.split('~')[1]!;

export const isMuted = (dialog: Dialog, now: number) => (dialog.settings?.muted_until ?? 0) > now;

/** moderates reports whether the user has a moderation right, through admin rank or a custom role. */
export const moderates = ({ info }: Dialog, right: 'DELETE_MESSAGES' | 'BAN' | 'CHANGE_SETTINGS' | 'MENTION_ALL') =>
  info?.custom_rights
    ? Boolean(info.custom_rights.rights?.includes(right))
    : rank[info?.role ?? 'MEMBER'] >= rank.ADMIN;

/** A ContentPermission is one that every member has, unless an admin withholds it. `react` includes voting. */
export type ContentPermission =
  'send_images' | 'send_videos' | 'send_voice' | 'send_files' | 'send_polls' | 'send_links' | 'react';

export type Permission = 'send' | 'invite' | 'change_info' | 'pin' | ContentPermission;

/** hasPermission reports whether the user's role allows an action. The server can still reject it, as in slow mode. */
export function hasPermission(d: Dialog, act: Permission): boolean {
  if (d.former) return false;
  if (d.peer) return d.side !== 'CLOSED';
  if (d.info?.custom_rights)
    return Boolean(d.info.custom_rights.rights?.includes(act.toUpperCase() as Uppercase<Permission>));
  const ranks = d.info?.permissions as Partial<Record<Permission, Role>> | undefined;
  const min = ranks?.[act] ?? (act === 'pin' || act === 'change_info' ? 'ADMIN' : 'MEMBER');
  return rank[d.info?.role ?? 'MEMBER'] >= rank[min];
}
