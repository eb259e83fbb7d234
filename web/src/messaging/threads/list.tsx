// The side panel that lists a chat's threads, the most recently active first.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { ThreadItem } from '@kith/sdk/types';
import { connected } from '../../api/socket.ts';
import { formatShortTime, t } from '../../i18n/index.ts';
import { toChat, toThread } from '../../route.ts';
import { hasPosts, type Dialog } from '../../store/dialog.ts';
import { threads } from '../../store/threads.ts';
import { titleOf } from '../../store/titles.ts';
import { ChatAvatar, PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { SidePanel } from '../../ui/side-panel.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { quoteAuthor, quoteText } from '../messages/quotes.ts';
import { Unavailable } from './root.tsx';
import { ThreadBadge } from '../messages/thread-link.tsx';
import { strings } from './strings.ts';
import './threads.css';
import { labels } from './labels.ts';

export function ThreadList({ dialog: d }: { dialog: Dialog }) {
  const chat = d.conversation_id!;
  const first = useSignal(Infinity);
  useEffect(() => threads.keepLoaded(chat, () => ({ first: first.value, end: Infinity })), []);
  const loaded = threads.loadedRange(chat);
  const items = [...threads.of(chat).values()]
    .filter((item) => item.replies && item.root)
    .sort((a, b) => b.last_reply_at! - a.last_reply_at!);
  const loadOlder = () => {
    first.value = loaded!.first - 1;
  };
  return (
    <SidePanel title={labels.threads} subtitle={titleOf(d)} up={toChat(chat)}>
      {!items.length && loaded?.first === 0 ? (
        <Unavailable title={strings.noThreads} why={hasPosts(d) ? '' : strings.noThreadsHint} />
      ) : !items.length && !connected.value ? (
        <Unavailable title={strings.offline} why="" />
      ) : (
        <div class="scroll thread-list">
          <ul class="dialogs" {...rovingTabIndex}>
            {items.map((item) => (
              <ThreadRow key={item.seq} dialog={d} item={item} />
            ))}
            {!loaded && !items.length && <Skeleton />}
          </ul>
          {Boolean(loaded?.first) && (
            <button class="button little" onClick={loadOlder}>
              {strings.older}
            </button>
          )}
        </div>
      )}
    </SidePanel>
  );
}

function ThreadRow({ dialog: d, item }: { dialog: Dialog; item: ThreadItem }) {
  const { replies = 0, unread, following } = item;
  const { by = '', author_name, type } = item.root!;
  const isDeleted = !type;
  return (
    <li>
      <a href={toThread(d.conversation_id!, item.seq!)} data-item tabIndex={-1}>
        {by || author_name ? <PersonAvatar id={by} importedName={author_name} /> : <ChatAvatar dialog={d} />}
        <span class="two-line">
          <span>
            <b class="name truncate" dir="auto">
              {isDeleted ? t.deleted : quoteText(item.root!)}
            </b>
            <time>{formatShortTime(item.last_reply_at!)}</time>
          </span>
          <span>
            <span class="subtitle truncate">
              {!isDeleted && (
                <>
                  <bdi>{quoteAuthor(item.root!)}</bdi> ·{' '}
                </>
              )}
              {hasPosts(d) ? t.commentCount(replies) : t.replyCount(replies)}
            </span>
            {following && <Icon name={following === 'MUTED' ? 'quiet' : 'bell'} small />}
            <ThreadBadge unread={unread} following={following} />
          </span>
        </span>
      </a>
    </li>
  );
}
