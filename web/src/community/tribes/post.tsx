// Renders a post: its author, audience, content, likes and latest comments.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { CommentItem, PostItem, ReadersKind } from '@kith/sdk/types';
import { itemsOf, refOf, linkOf, textOf } from '../../store/message-content.ts';
import { LinkCard } from '../../messaging/cards/link-card.tsx';
import { AttachmentFrame } from '../../messaging/files/frame.tsx';
import { StickerFrame, stickerOf } from '../../messaging/stickers/entry.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { menuPosition } from '../../ui/menu.tsx';
import { previewText } from '../../components/text/preview.ts';
import { Origin } from '../../messaging/messages/origin.tsx';
import { hostOf } from '@kith/sdk/rich-text/spans';
import { Poll } from '../../messaging/messages/poll.tsx';
import { isPoll } from '../../messaging/messages/polls.ts';
import { MessageText } from '../../components/text/message-text.tsx';
import type { Message } from '@kith/sdk/log';
import { resend, pending, enqueue, uploading, type OutboxItem } from '../../store/outbox.ts';
import { dialog, me, nameOf, person } from '../../store/state.ts';
import { formatShortTime, formatDateTime, formatNumber, t } from '../../i18n/index.ts';
import { activity, samePost } from '../../store/tribe-activity.ts';
import { affectsVisibility, useQuery, useAuthors, usePendingItems, useRefreshOnScreen } from '../../store/queries.ts';
import { DeletedPost } from './deleted-post.tsx';
import { favourites } from './state.ts';
import { makeTabbable, toPost, toWall, AuthorAvatar, type Rights } from './common.tsx';
import { useViewTracking } from './views.ts';
import { discardWithUndo } from '../../messaging/files/unsend.ts';
import { generatedContents } from '../../slots/message.ts';
import { openPerson } from '../../slots/people.ts';
import { postNotes } from '../../slots/posts.ts';
import { strings } from './strings.ts';
import { openPostSections, postContents } from './slots.ts';
import { capitalize } from '../../i18n/sentence.ts';
import { canResend } from '../../store/permissions.ts';

/**
 * usePost returns a post and refetches it when it changes. If `listed` supplies the post from a list, the
 * list handles visibility changes.
 */
export function usePost(conversation_id: number, seq: number, listed?: PostItem) {
  const [now, ask] = useQuery(
    async () => (await call('Posts.Get', { conversation_id, seq })).post!,
    (event) => {
      /**
       * Only pages send Reacted events. Ignore them on large pages, where each like would make thousands
       * of clients refetch.
       */
      const liked = event.type === 'Reacted' && !dialog(conversation_id)?.info?.large;
      const about =
        event.conversation === conversation_id &&
        (liked || ['MessageEdited', 'MessageRevoked', 'PostChanged'].includes(event.type));
      return about
        ? (event as { body: { seq?: number } }).body.seq === seq
        : !listed && affectsVisibility(event, conversation_id);
    },
    { initial: listed },
  );
  const was = useRef(listed);
  useLayoutEffect(() => {
    if (listed) now.value = listed;
    else if (was.current) void ask(); // A pinned post stays on screen after it leaves the list, so recheck it.
    was.current = listed;
  }, [listed]);
  return [now, ask] as const;
}

export const icons: Record<ReadersKind, IconName> = {
  KIND_UNSPECIFIED: 'people',
  PUBLIC: 'globe',
  MEMBERS: 'people',
  FOLLOWERS: 'megaphone',
  FRIENDS: 'star',
  CHOSEN: 'eye',
  ONLY_ME: 'lock',
};

/** readersOf returns the label key for a post's audience. On a page, MEMBERS is labeled FOLLOWERS. */
export const readersOf = (kind: ReadersKind | undefined, page: unknown) =>
  !kind || kind === 'KIND_UNSPECIFIED' || kind === 'MEMBERS' ? (page ? 'FOLLOWERS' : 'MEMBERS') : kind;

interface PostProps {
  item: PostItem;
  renew: () => Promise<void>;
  rights?: Rights;
  pinned?: boolean;
  away?: boolean; // Show the tribe's name, for lists that span several tribes.
  looked?: () => void; // Called once the post has been on screen long enough to count as viewed.
  children?: ComponentChildren; // The comments section, if the post is open.
}

export function Post({ item, renew, rights, pinned, away, looked, children }: PostProps) {
  const { conversation_id = 0, seq = 0, comments = 0 } = item;
  const edits = pending('Messages.Edit', conversation_id).filter((s) => s.request.seq === seq);
  const edit = usePendingItems(edits, renew).at(-1); // The old content may have a photo that the edit has removed.
  useAuthors(conversation_id, [item, ...(item.latest ?? [])]);
  const viewed = useViewTracking(item, looked);
  useRefreshOnScreen(conversation_id, viewed, renew);
  const kept = favourites.value.some((f) => samePost(f, item));
  const menu = (which: 'postMenu' | 'shareMenu') => (e: Event) => {
    const [at, back] = [menuPosition(e), e.currentTarget as HTMLElement];
    void import('./actions.tsx').then((m) => m[which](at, back, item, rights, renew));
  };
  if (item.deleted)
    return (
      <DeletedPost item={item} renew={renew} rights={rights} isOpen={Boolean(children)}>
        {children ?? <CommentSummary item={item} />}
      </DeletedPost>
    );
  return (
    <article class="card post-card" ref={viewed} aria-label={strings.postBy(authorOf(item))} {...makeTabbable}>
      {pinned && (
        <p class="where small">
          <Icon name="pin" small />
          {t.pinned}
        </p>
      )}
      {away && item.tribe && (
        <p class="where small">
          <Icon name="tribes" small />
          <a class="truncate" dir="auto" href={toWall(item)}>
            {item.tribe}
          </a>
        </p>
      )}
      <Author item={item}>
        <button class="icon" aria-label={strings.postMenu} aria-haspopup="menu" onClick={menu('postMenu')}>
          <Icon name="more" />
        </button>
      </Author>
      <Origin of={item} />
      <Body
        item={edit ? { ...item, content: edit.request.content } : item}
        whole={Boolean(children)}
        sending={edit?.parts && edit}
      />
      {postNotes.render({ under: conversation_id, item })}
      {children && openPostSections.render(item, rights)}
      <footer>
        <Like
          conversation={conversation_id}
          item={item}
          renew={renew}
          may={rights ? rights.includes('REACT') : Boolean(dialog(conversation_id))}
        />
        {!children && (
          <a class="button subtle num" href={toPost(item)} aria-label={strings.comments(comments)}>
            <Icon name="chats" />
            {comments > 0 && formatNumber(comments)}
          </a>
        )}
        <button class="button subtle" aria-haspopup="menu" onClick={menu('shareMenu')}>
          <Icon name="share" />
          {strings.share}
        </button>
        <span class="grow" />
        {item.views && <span class="small faint num seen-by">{t.views(item.views)}</span>}
        <button
          class="button subtle"
          aria-label={strings.favourite}
          title={strings.favourite}
          aria-pressed={kept}
          onClick={() => void favourites.mutate('Favourites.Set', { conversation_id, seq, on: !kept }).catch(() => {})}
        >
          <Icon name="star" />
        </button>
      </footer>
      {children ?? <CommentSummary item={item} />}
    </article>
  );
}

/** PostLoader fetches and renders a post. If the user can't access the post, it renders `instead`. */
export function PostLoader({
  conversation,
  seq,
  listed,
  closed,
  instead,
  ...rest
}: Omit<PostProps, 'item' | 'renew'> & {
  conversation: number;
  seq: number;
  listed?: PostItem;
  closed?: number;
  instead?: ComponentChildren;
}) {
  const [{ value: item }, renew] = usePost(conversation, seq, listed);
  useEffect(() => {
    if (closed === seq) void renew();
  }, [closed]); // Refresh the comment summary when the user returns from the open post.
  const noticed = activity.value.find((n) => n.unread && samePost(n, { conversation_id: conversation, seq }))?.at;
  const known = useRef(noticed).current;
  useEffect(() => {
    if (noticed && noticed !== known) void renew();
  }, [noticed]); // Refetch when a new notice, such as a reply, arrives for this post.
  return item ? <Post item={item} renew={renew} {...rest} /> : item === null ? instead : null;
}

export const authorOf = ({ by = '' }: { by?: string }) => nameOf(person(by));

export const AuthorName = ({ by }: { by?: string }) =>
  by ? (
    <>
      <button class="truncate" dir="auto" onClick={() => void openPerson(by)}>
        <b>{authorOf({ by })}</b>
      </button>
      <UserBadge of={person(by)} />
    </>
  ) : (
    <b>{authorOf({})}</b>
  );

function Author({ item, children }: { item: PostItem; children?: ComponentChildren }) {
  const kind = readersOf(item.readers?.kind, item.page_of);
  const rank = !item.page_of && { OWNER: t.owner, ADMIN: t.admin }[item.role as string];
  return (
    <header>
      <AuthorAvatar id={item.by} size={40} />
      <div class="grow">
        <p class="author">
          <AuthorName by={item.by} />
          {rank && <span class="chip on">{rank}</span>}
        </p>
        <p class="small faint">
          {item.seq ? (
            <>
              <a href={toPost(item)}>
                <time title={formatDateTime(item.at!)}>{formatShortTime(item.at!)}</time>
              </a>
              {item.edited_at ? ` · ${t.edited}` : ''} ·{' '}
            </>
          ) : null}
          <span class="nowrap">
            <Icon name={icons[kind]} />
            {item.on_web ? strings.onTheWeb : strings.visibleTo[kind]}
          </span>
        </p>
      </div>
      {children}
    </header>
  );
}

const gallery = () => import('./gallery.tsx');

/** Body renders the content of a post or comment. Long text is collapsed unless `whole` is set. */
export function Body({
  item,
  whole,
  sending,
  inside,
}: {
  item: PostItem;
  whole?: boolean;
  sending?: OutboxItem;
  inside?: number;
}) {
  const { conversation_id = 0, seq = 0, at = 0, by, content = {}, forwarded, generated } = item;
  const conversation = inside ?? conversation_id;
  const message = { type: 'MessageSent', seq, at, by, body: { content, forwarded, generated } } as Message;
  const [text, images, link] = [textOf(content), itemsOf(content), linkOf(content)];
  const answer = generated && generatedContents.first(conversation, message);
  if (answer) return <Collapsible whole={whole}>{answer}</Collapsible>;
  if (isPoll(message.body)) return <Poll dialog={dialog(conversation) ?? { conversation_id }} message={message} />;
  const featureContent = postContents.first(item, whole, Boolean(inside));
  if (featureContent) return featureContent;
  if (stickerOf(content))
    return <StickerFrame sticker={content.sticker!} place={{ conversation_id: conversation, seq }} />;
  if (content.shared_post)
    return <Lazy load={() => import('./shared-post.tsx')} name="SharedPost" props={content.shared_post} quiet />;
  if (!images.length && refOf(content))
    return (
      <div class="bubble with-file">
        <AttachmentFrame content={content} conversation={conversation} message={message} />
      </div>
    );
  const host = hostOf(link?.url ?? '');
  if (!text.text && !images.length && !host) return <p class="soft plain-text">{previewText(message.body)}</p>;
  const { width = 3, height = 2 } = images[0]?.image ?? images[0]?.video ?? {};
  const ratio = images.length === 1 ? Math.max(1, Math.min(width / height, 2.4)) : (ratios[images.length] ?? 1);
  return (
    <>
      {text.text && (
        <Collapsible whole={whole}>
          <MessageText said={text} tagged={(tag) => toWall(item, tag)} />
        </Collapsible>
      )}
      {images.length > 0 && (
        <div class={`gallery n${images.length}`} style={{ '--ratio': ratio }}>
          <Lazy
            load={gallery}
            name="Gallery"
            props={{ content, conversation, sending, message: sending && !seq ? undefined : message }}
            quiet
          />
        </div>
      )}
      <LinkCard link={link} conversation={conversation} seq={sending ? undefined : seq} tabStop />
    </>
  );
}

/** ratios holds the gallery's aspect ratio, indexed by the number of images. */
export const ratios = [0, 0, 2.2, 2.15, 1.5, 1.6, 1.7, 1.15, 1.15, 1.15];

export function Collapsible({ whole, children }: { whole?: boolean; children: ComponentChildren }) {
  const box = useRef<HTMLParagraphElement>(null);
  const [long, opened] = [useSignal(false), useSignal(whole)];
  useLayoutEffect(() => {
    long.value = box.current!.scrollHeight > box.current!.clientHeight + 8;
  }, [children]);
  return (
    <>
      <p class={opened.value ? 'text' : 'text cropped'} ref={box}>
        {children}
      </p>
      {long.value && !opened.value && (
        <button
          class="more-link"
          onClick={() => {
            opened.value = true;
          }}
        >
          {strings.readOn}
        </button>
      )}
    </>
  );
}

/** heart is the reaction that the server counts as a like. */
const heart = '❤️';

/** Like is the like button. It updates optimistically while the request is pending. */
export function Like({
  conversation: conversation_id,
  item,
  renew,
  may,
  small,
}: {
  conversation: number;
  item: PostItem | CommentItem;
  renew: () => Promise<void>;
  may: boolean;
  small?: boolean;
}) {
  const sent = useSignal<boolean | undefined>(undefined); // The optimistic state, shown until the count is refetched.
  const sending = pending('Reactions.React', conversation_id).findLast((s) => s.request.seq === item.seq);
  const liked = sending ? Boolean(sending.request.emoji?.length) : (sent.value ?? Boolean(item.liked));
  const likes = Math.max(0, (item.likes ?? 0) + Number(liked) - Number(Boolean(item.liked)));
  const turn = async () => {
    sent.value = !liked;
    await enqueue('Reactions.React', { conversation_id, seq: item.seq!, emoji: liked ? [] : [heart] }).then(
      renew,
      () => {},
    ); // The outbox shows the error in a toast.
    sent.value = undefined;
  };
  return (
    <button
      class="button subtle num"
      aria-pressed={liked}
      aria-label={strings.like(likes)}
      disabled={!may && !liked}
      onClick={() => void turn()}
    >
      <Icon name="heart" small={small} />
      {likes > 0 && formatNumber(likes)}
    </button>
  );
}

/** CommentSummary shows a post's latest comments and a link to the rest. */
function CommentSummary({ item }: { item: PostItem }) {
  const { latest = [], comments = 0 } = item;
  if (!latest.length) return null;
  return (
    <div class="comment-section">
      <ul class="comment-list">
        {latest.map((c) => (
          <li key={c.seq} class="comment">
            <AuthorAvatar id={c.by} size={30} />
            <div class="grow">
              <p class="name-row">
                <b class="truncate" dir="auto">
                  {authorOf(c)}
                </b>
                <time class="tiny faint">{formatShortTime(c.at!)}</time>
              </p>
              <Origin of={c} />
              <p class="text line-clamp">{previewText(c)}</p>
            </div>
          </li>
        ))}
      </ul>
      {comments > latest.length && (
        <a class="more-link" href={toPost(item)}>
          {strings.moreComments(comments - latest.length)}
        </a>
      )}
    </div>
  );
}

/** UnsentPost renders a post that is still sending or was rejected. */
export function UnsentPost({ sending, page }: { sending: OutboxItem<'Messages.Send'>; page?: string }) {
  const { conversation_id, content, readers } = sending.request;
  const item = { conversation_id, by: me.value, content, readers, page_of: page };
  return (
    <article class="card post-card pending" aria-label={t.sending}>
      <Author item={item} />
      <Body item={item} sending={sending} />
      <SendStatus sending={sending} />
    </article>
  );
}

/**
 * FailedItems shows rejected posts and comments whose destination is no longer accessible, such as a
 * comment on a deleted post, so the user can recover the text.
 */
export const FailedItems = ({ all }: { all: readonly OutboxItem<'Messages.Send'>[] }) => (
  <>
    {all
      .filter((s) => s.error)
      .map((s) => (
        <article key={s.id} class="card post-card" aria-label={t.wasNotSent}>
          <p class="plain-text">{textOf(s.request.content).text || previewText(s.request)}</p>
          <SendStatus sending={s} />
        </article>
      ))}
  </>
);

/** SendStatus shows an outbox item's status, with buttons to retry, copy or discard it. */
export function SendStatus({ sending }: { sending: OutboxItem<'Messages.Send'> }) {
  const {
    id,
    error,
    held,
    request: { content },
  } = sending;
  const { text } = textOf(content);
  return (
    <footer class="actions send-status">
      {error ? (
        <p class="small error-text" role="alert">
          {error.message}
        </p>
      ) : (
        <p class="small faint">
          <Icon name="clock" small />
          {capitalize(t.sending)}
        </p>
      )}
      {canResend(sending, dialog(sending.request.conversation_id!)) && (
        <button class="button little" onClick={() => resend(id)}>
          {t.tryAgain}
        </button>
      )}
      {error && text && (
        <button class="button little" onClick={() => void navigator.clipboard.writeText(text)}>
          {t.copy}
        </button>
      )}
      {(error || held || uploading(sending)) && (
        <button class="button little" onClick={() => void discardWithUndo(id)}>
          {t.discard}
        </button>
      )}
    </footer>
  );
}
