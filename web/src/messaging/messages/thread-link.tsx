// The link below a message that opens its thread, and the bar that leads to a chat's unread threads.

import { useEffect } from 'preact/hooks';
import { messagesOf, type Log, type Message } from '@kith/sdk/log';
import type { ThreadItem } from '@kith/sdk/types';
import { formatNumber, t } from '../../i18n/index.ts';
import { toThread } from '../../route.ts';
import { hasPosts, type Dialog } from '../../store/dialog.ts';
import { draftedThreads, failedThreads, threadDraft } from '../../store/drafts.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { pending } from '../../store/outbox.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { hasThreads, threads } from '../../store/threads.ts';
import { unreadThreads } from '../../store/tribe-activity.ts';
import { Icon } from '../../ui/icons.tsx';
import { countReplies } from './reply-chains.ts';

/** The reply counts in an encrypted group, by the root's seq. */
const localCounts = perConversation<ReadonlyMap<number, number>>(new Map());

/** composesInThread is true while an encrypted group's one composer is in the thread panel. */
export const composesInThread = perConversation(false);

/** useThreadCounts keeps the reply counts of the rendered messages up to date. `atEnd` adds any newer messages. */
export function useThreadCounts(d: Dialog, log: Log, rows: Message[], atEnd: boolean) {
  const chat = d.conversation_id!;
  const isLocal = hasThreads(d) && isEncrypted(chat);
  const first = hasThreads(d) && !isLocal ? rows[0]?.seq : undefined;
  const end = atEnd ? Infinity : (rows.at(-1)?.seq ?? 0) + 1;
  useEffect(() => (first ? threads.keepLoaded(chat, () => ({ first, end })) : undefined), [chat, first, end]);
  useEffect(() => {
    if (isLocal) localCounts(chat).value = countReplies(messagesOf(log));
  }, [isLocal, log]);
}

/** canStartThread reports whether to offer a reply in a message's thread. */
export const canStartThread = (d: Dialog) => hasThreads(d) && (!hasPosts(d) || Boolean(d.info?.comments));

export function ThreadLink({ dialog: d, seq }: { dialog: Dialog; seq: number }) {
  const chat = d.conversation_id!;
  const { thread_id = 0, unread, following, ...item } = threads.of(chat).get(seq) ?? {};
  const replies = item.replies ?? localCounts(chat).value.get(seq) ?? 0;
  const hasFailed = Boolean(thread_id) && pending('Messages.Send', thread_id).some((s) => s.error);
  const note = hasFailed ? t.replyFailed : threadDraft(chat, seq)?.text && t.hasDraft;
  if (!replies && !note && !(hasPosts(d) && canStartThread(d))) return null;
  const counted = hasPosts(d) ? t.commentCount(replies) : t.replyCount(replies);
  const start = hasPosts(d) ? t.leaveComment : t.replyInThread;
  return (
    <a class="thread-link" tabIndex={-1} href={toThread(chat, seq)}>
      <Icon name="thread" small />
      {!hasFailed && (replies ? counted : start)}
      {note && <span class="unsent">{note}</span>}
      <ThreadBadge unread={unread} following={following} />
    </a>
  );
}

/** ThreadBadge shows a thread's unread count, if it has one. */
export function ThreadBadge({ unread, following }: Pick<ThreadItem, 'unread' | 'following'>) {
  if (!unread) return null;
  return (
    <span class={following === 'MUTED' ? 'badge quiet' : 'badge'}>
      {formatNumber(unread)}
      <span class="sr"> {t.unreadWord}</span>
    </span>
  );
}

/**
 * ThreadsBar leads to a thread with a failed reply, or else to the unread thread that has waited longest, or else to a
 * thread with a draft. It omits the thread of `open`, which is on screen.
 */
export function ThreadsBar({ chat, open }: { chat: number; open?: number }) {
  const failed = failedThreads(chat).find((seq) => seq !== open);
  const notices = unreadThreads(chat).filter((notice) => notice.seq !== open);
  const root = failed ?? notices.at(-1)?.seq ?? draftedThreads(chat).find((seq) => seq !== open);
  if (!root) return null;
  const label = notices.length ? t.unreadThreads(notices.length) : t.threadDraft;
  return (
    <a class="chat-notice threads-bar small" href={toThread(chat, root)}>
      <Icon name={failed ? 'warn' : 'thread'} small />
      {failed ? t.replyNotSent : label}
    </a>
  );
}
