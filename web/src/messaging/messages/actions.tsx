// The message context menu.

import { isSaved, moderates, type Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { isLost, type Message, without } from '@kith/sdk/log';
import { enqueue } from '../../store/outbox.ts';
import { log, me, nameOf, person } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';
import { captionOf } from '../../store/message-content.ts';
import { isSecret } from '../../store/encryption.ts';
import { copyUrl } from '../../components/copy-link.tsx';
import { openMenu, type MenuItem } from '../../ui/menu.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { toggleSelected } from './selection.ts';
import { replyTo, edit, editable } from './composer.tsx';
import { messageLink } from './link.ts';
import { canReact, canReply, QuickReactions, threadAction } from './quick-actions.tsx';
import { forwardable, openForward } from './forward.ts';
import { revocable } from '../../store/message-limits.ts';
import { isPinned, setPinned } from './pins.tsx';
import { isOver, isPoll, pollState } from './polls.ts';
import { hasReactions } from './reactions.tsx';
import { may } from '../../store/permissions.ts';
import { openParticipants } from './open-participants.ts';
import { canStartThread } from './thread-link.tsx';
import { isThread, threads } from '../../store/threads.ts';
import { findInActivePane } from '../../ui/keyboard.ts';
import { messageMenuItems } from '../../slots/message.ts';
import { openPerson } from '../../slots/people.ts';
import { reminderItems } from '../../slots/catch-up.ts';

export function messageMenu(event: Event, d: Dialog, message: Message) {
  const conversation = d.conversation_id!;
  const { seq } = message;
  const mine = message.by === me.value;
  const text = message.body.content?.text?.text ?? captionOf(message.body.content);
  const pinned = isPinned(conversation, seq);
  const kept = d.info?.protected;
  const encrypted = isEncrypted(conversation);
  const link = messageLink(d, seq);
  const items: (MenuItem | false | undefined)[] = [
    canReply(d) && { icon: 'reply', name: t.reply, act: () => replyTo(conversation, message) },
    canStartThread(d) && threadAction(d, message),
    text && !kept && { icon: 'copy', name: t.copy, act: () => void navigator.clipboard.writeText(text) },
    link && { icon: 'link', name: t.copyLink, act: () => void copyUrl(link) },
    forwardable(d, message) && {
      icon: 'forward',
      name: t.forward,
      act: () => void openForward(conversation, [message]),
    },
    !encrypted &&
      !isSaved(d) &&
      forwardable(d, message) && {
        icon: 'bookmark',
        name: t.saveMessage,
        act: async () => (await import('./saved.ts')).saveMessage(conversation, seq),
      },
    ...messageMenuItems.content.all(d, message),
    editable(d, message) &&
      d.side !== 'CLOSED' && { icon: 'write', name: t.edit, act: () => edit(conversation, message) },
    mine &&
      message.body.content?.text?.preview &&
      !message.body.forwarded &&
      may(d, 'send') && {
        icon: 'x',
        name: t.removePreview,
        act: () => void enqueue('Previews.Set', { conversation_id: conversation, seq }),
      },
    may(d, 'pin') && {
      icon: 'pin',
      name: pinned ? t.unpin : t.pin,
      act: () => setPinned(conversation, message, !pinned),
    },
    !encrypted && !isThread(d) && reminderItems.first(conversation, seq, text, message.at),
    closable(d, message) && {
      icon: 'poll',
      name: t.closePoll,
      act: () => void enqueue('Polls.Close', { conversation_id: conversation, seq }),
    },
    !mine &&
      message.by &&
      !d.peer && {
        icon: 'people',
        name: t.profileOf(nameOf(person(message.by))),
        act: () => void openPerson(message.by!),
      },
    ...messageMenuItems.author.all(d, message),
    tellsReaders(d, message) && {
      icon: 'read',
      name: t.who.reads,
      act: () => void openParticipants('reads', d, message),
    },
    hasReactions(conversation, seq) && {
      icon: 'smile',
      name: t.who.reactions,
      act: () => void openParticipants('reactions', d, message),
    },
    !isThread(d) && { icon: 'check', name: t.select, act: () => toggleSelected(conversation, message) },
    ...messageMenuItems.safety.all(d, message),
    !isSecret(conversation) &&
      !isThread(d) && {
        icon: 'bin',
        name: isSaved(d) ? t.delete : t.deleteForMe,
        act: () => remove(conversation, [seq]),
      },
    revocable(d, message) && {
      icon: 'bin',
      name: t.deleteForAll,
      bad: true,
      act: () =>
        confirm(
          t.deleteForAllAsk,
          describeRevoke(conversation, Boolean(threads.of(conversation).get(seq)?.replies)),
          t.deleteForAll,
          () => void enqueue('Messages.Revoke', { conversation_id: conversation, seq }),
        ),
    },
  ].map((i) => i || undefined) as (MenuItem | undefined)[];
  if (d.visitor || d.former) {
    const icons = d.former ? ['copy', 'forward', 'people', 'flag', 'bin'] : ['copy', 'link', 'people', 'flag'];
    const allowed = items.filter((i) => i && icons.includes(i.icon));
    return allowed.length ? openMenu(event, t.messageMenu, allowed) : undefined;
  }
  openMenu(event, t.messageMenu, items, canReact(d) && <QuickReactions dialog={d} message={message} />);
}

/** describeRevoke says what "Delete for everyone" does. A forward from an encrypted chat is an independent copy. */
export function describeRevoke(conversation: number, hasReplies = false): string {
  if (isSecret(conversation)) return t.deleteIsFinal; // Its messages cannot be forwarded.
  if (isEncrypted(conversation)) return t.deleteKeepsCopies;
  return hasReplies ? t.deleteWithThread : t.deleteForAllDescription;
}

/** Server limits on group size and message age (in ms) for listing who read a message. */
const readersAmong = 100;
const readersFor = 7 * 24 * 3_600_000;

const tellsReaders = (d: Dialog, { by, at, seq }: Message) =>
  !isLost(seq) &&
  by === me.value &&
  d.info?.type === 'GROUP' &&
  (d.info.members ?? 0) <= readersAmong &&
  serverNow() - at < readersFor;

/** closable reports whether the user can close a poll, either as its author or as a moderator. */
function closable(d: Dialog, message: Message): boolean {
  const poll = isPoll(message.body) && pollState(d.conversation_id!, message.seq);
  return Boolean(poll && !isOver(poll) && (message.by === me.value || (!d.peer && moderates(d, 'DELETE_MESSAGES'))));
}

/** focusLog focuses the message list. Call it when the focused message is removed. */
export const focusLog = () => findInActivePane('[role=log]')?.focus({ preventScroll: true });

/** remove deletes messages for the current user only, on all their devices. */
export function remove(conversation: number, seqs: number[]) {
  const existing = log(conversation);
  setTimeout(focusLog); // Deferred, because the closing menu first restores focus to the deleted message.
  existing.value = without(existing.value, seqs);
  void enqueue('Messages.Delete', { conversation_id: conversation, seqs });
}
