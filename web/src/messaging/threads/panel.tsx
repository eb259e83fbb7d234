// The side panel with a thread: its first message, its replies and a composer.

import { useEffect } from 'preact/hooks';
import { textOf } from '@kith/sdk';
import { find } from '@kith/sdk/log';
import type { ThreadItemFollowing } from '@kith/sdk/types';
import { connected, type KithError } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { route, toChat } from '../../route.ts';
import { hasPosts, type Dialog } from '../../store/dialog.ts';
import { discardThreadDraft, saveThreadDraft, threadDraft } from '../../store/drafts.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { discard, lastError, pending } from '../../store/outbox.ts';
import { may } from '../../store/permissions.ts';
import { affectsVisibility, useQuery } from '../../store/queries.ts';
import { dialogs, log } from '../../store/state.ts';
import { threadDialog, threads } from '../../store/threads.ts';
import { titleOf } from '../../store/titles.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { openMenu } from '../../ui/menu.tsx';
import { SidePanel } from '../../ui/side-panel.tsx';
import { Composer } from '../messages/composer.tsx';
import { History } from '../messages/history.tsx';
import { TypingIndicator } from '../messages/typing.tsx';
import { alters, removes } from '../search/hits.ts';
import { EncryptedThread } from './encrypted.tsx';
import { Root, Unavailable } from './root.tsx';
import { strings } from './strings.ts';
import { requeue } from '../files/unsend.ts';
import { offerUndo } from '../../ui/undo.tsx';
import { UnsentText } from '../../components/unsent-text.tsx';
import { fetchMessageOrPlaceholder } from '../../store/fetch-message.ts';
import './threads.css';

interface Props {
  chat: number;
  seq: number; // The root's seq.
  reply?: number; // The seq of a reply to jump to.
}

/** ThreadPanel stays open if the user loses access to the chat, to show the text that they have not sent. */
export function ThreadPanel(props: Props) {
  const d = dialogs.value.get(props.chat);
  return d && isEncrypted(props.chat) ? <EncryptedThread dialog={d} seq={props.seq} /> : <Thread {...props} />;
}

/** fetchThread resolves with null if the root has expired. */
async function fetchThread(chat: number, seq: number) {
  const [opened, root] = await Promise.all([threads.open(chat, seq), fetchMessageOrPlaceholder(chat, seq)]);
  return root ? { id: opened.thread!.thread_id!, root } : null;
}

function Thread({ chat, seq, reply }: Props) {
  const parent = dialogs.value.get(chat);
  const ref = { conversation_id: chat, seq };
  const [{ value: opened }, refetch] = useQuery(
    () => fetchThread(chat, seq),
    (event) => removes(event, ref) || alters(event, ref) || affectsVisibility(event, chat),
  );
  useEffect(() => {
    if (opened !== undefined) void refetch();
  }, [parent?.info?.comments]);
  useEffect(() => threads.keepLoaded(chat, () => ({ first: seq, end: seq + 1 })), []);
  const item = threads.of(chat).get(seq);
  // Until the server answers, the panel shows what the device has stored.
  const id = opened === undefined ? threads.storedId(chat, seq) : opened?.id;
  const root = opened?.root ?? find(log(chat).value, seq);
  const thread = id && parent ? threadDialog(id) : undefined;
  if (thread && route.value.at === 'chat' && route.value.files)
    return <Lazy load={() => import('../files/shared.tsx')} name="SharedFiles" props={{ dialog: thread }} />;
  const actions = thread && (
    <>
      <FollowButton chat={chat} seq={seq} following={item?.following} />
      <a class="icon" href={toChat(id!, 'files')} aria-label={t.sharedMedia} title={t.sharedMedia}>
        <Icon name="photo" />
      </a>
      <a class="icon" href={toChat(chat, seq)} aria-label={strings.showInChat} title={strings.showInChat}>
        <Icon name="chats" />
      </a>
    </>
  );
  return (
    <SidePanel
      title={hasPosts(parent) ? strings.comments : strings.thread}
      subtitle={parent && titleOf(parent)}
      up={toChat(chat)}
      actions={actions}
    >
      {thread ? (
        <>
          {root && <Root dialog={parent!} message={root} />}
          <History dialog={thread} seq={reply} />
          <TypingIndicator conversation={id!} />
          <Footer thread={thread} chat={chat} seq={seq} />
        </>
      ) : opened !== undefined ? (
        <>
          <Unavailable />
          <UnsentReplies chat={chat} seq={seq} />
        </>
      ) : (
        !connected.value && <Unavailable title={strings.offline} why={strings.offlineWhy} />
      )}
    </SidePanel>
  );
}

function Footer({ thread, chat, seq }: { thread: Dialog; chat: number; seq: number }) {
  if (may(thread, 'send')) return <Composer dialog={thread} />;
  const parent = dialogs.value.get(chat);
  return (
    <>
      <UnsentReplies chat={chat} seq={seq} />
      <p class="closed small soft" role="status">
        {hasPosts(parent) && !parent?.info?.comments ? strings.commentsOff : strings.cannotReply}
      </p>
    </>
  );
}

function FollowButton({ chat, seq, following }: Props & { following?: ThreadItemFollowing }) {
  const set = (next: ThreadItemFollowing) => () =>
    threads.setFollowing(chat, seq, next).catch((error: KithError) => {
      lastError.value = error.message;
    });
  const label = strings.notifications[following ?? 'FOLLOWING_UNSPECIFIED'];
  const choose = (event: Event) =>
    openMenu(event, label, [
      following !== 'FOLLOWED' && {
        icon: 'bell',
        name: strings.follow,
        act: set('FOLLOWED'),
      },
      following !== 'MUTED' && { icon: 'quiet', name: strings.mute, act: set('MUTED') },
      Boolean(following) && { icon: 'minus', name: strings.unfollow, act: set('FOLLOWING_UNSPECIFIED') },
    ]);
  return (
    <button
      class="icon following"
      data-state={following}
      aria-label={label}
      title={label}
      aria-haspopup="menu"
      onClick={choose}
    >
      <Icon name={following === 'MUTED' ? 'quiet' : 'bell'} />
    </button>
  );
}

/** UnsentReplies shows the draft and the failed messages of a thread that the user can no longer write to. */
function UnsentReplies({ chat, seq }: Props) {
  const draft = threadDraft(chat, seq);
  const failed = draft ? pending('Messages.Send', draft.thread).filter((s) => s.error) : [];
  const text = [...failed.map((s) => textOf(s.request.content).text), draft?.text].filter(Boolean).join('\n');
  if (!draft || !text) return null;
  const discardAll = () => {
    for (const { id } of failed) discard(id);
    discardThreadDraft(draft.thread);
    offerUndo(() => {
      for (const item of failed) requeue(item);
      saveThreadDraft(draft);
    });
  };
  return <UnsentText text={text} discard={discardAll} />;
}
