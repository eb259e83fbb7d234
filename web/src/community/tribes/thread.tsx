// An open post with its comments and one level of replies. This is the only view where comments update
// live.

import { useSignal, type Signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { call, connected, toApiError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { CommentItem, ListCommentsRequest, ListCommentsResponse, PostItem } from '@kith/sdk/types';
import { textOf } from '../../store/message-content.ts';
import { isSendKey } from '../../ui/appearance.ts';
import { Icon } from '../../ui/icons.tsx';
import { menuPosition } from '../../ui/menu.tsx';
import { asText, type RichText } from '../../components/text/entities.ts';
import { parseMarkdown, toMarkdown } from '../../components/text/markdown.ts';
import { maskSpoilers } from '@kith/sdk/rich-text/spans';
import { Origin } from '../../messaging/messages/origin.tsx';
import { unformattedMenu } from '../../components/text/unformatted-menu.ts';
import { route, toComment, toTribe } from '../../route.ts';
import { checkOutboxRoom, pending, enqueue, type OutboxItem } from '../../store/outbox.ts';
import { dialog, me, nameOf, person } from '../../store/state.ts';
import { watchConversation } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';
import { formatShortTime, formatDateTime, t } from '../../i18n/index.ts';
import { commentMenu } from './actions.tsx';
import { activity, samePost } from '../../store/tribe-activity.ts';
import {
  affectsVisibility,
  useQuery,
  useAuthors,
  useEvents,
  usePagedQuery,
  usePendingItems,
} from '../../store/queries.ts';
import { useField } from './field.tsx';
import { recordVisit } from './state.ts';
import { EmptyState, toList, AuthorAvatar, type Rights } from './common.tsx';
import { authorOf, Body, SendStatus, Like, AuthorName, Post, FailedItems, usePost } from './post.tsx';
import { useDraft } from '../../components/form-drafts.ts';
import { postNotes } from '../../slots/posts.ts';
import { strings } from './strings.ts';

/** The server's default limit on comment length, in characters. */
const longest = 1000;
const page = 50;
/** Replies are expanded automatically if the post has at most this many comments. */
const few = 30;

type Order = Exclude<NonNullable<ListCommentsRequest['order']>, 'ORDER_UNSPECIFIED'>;
const orders: Order[] = ['OLDEST', 'LATEST', 'HOT'];

interface CommentDraft extends RichText {
  answers?: CommentItem;
  edits?: CommentItem;
  interrupted?: CommentDraft; // With `edits`, the new comment that the user was writing.
}

/** withoutEdit returns the draft of the new comment, which an edit only sets aside. */
const withoutEdit = (draft: CommentDraft) => (draft.edits ? (draft.interrupted ?? { text: '' }) : draft);

/** ThreadContext is the state shared by all comments on a post. */
export interface ThreadContext {
  item: PostItem;
  thread: number;
  rights?: Rights;
  begun: Signal<CommentDraft>;
  heard: Signal<number>; // Incremented when the comments reload, which makes the replies reload as well.
  parents: Map<number, number>; // Maps a comment's seq to the seq of its top-level comment.
  sought?: number; // The seq of the comment that the URL links to.
  branch?: number; // The seq of the top-level comment that is or contains `sought`.
  readOnly: boolean;
  deletes?: boolean;
  total: number;
}

/** pendingComments returns the unsent comments for a post's list. A deleted post shows them above it instead. */
const pendingComments = ({ item, thread }: ThreadContext) => (item.deleted ? [] : pending('Messages.Send', thread));

export function OpenPost({
  conversation: conversation_id,
  seq,
  rights,
  up,
}: {
  conversation: number;
  seq: number;
  rights?: Rights;
  up?: string;
}) {
  const [{ value: item }, renew] = usePost(conversation_id, seq);
  const [{ value: thread }] = useQuery<number>(
    async (known) => known || (await call('Comments.Open', { conversation_id, seq })).conversation_id!,
    (event) =>
      affectsVisibility(event, conversation_id) ||
      (event.type === 'PostChanged' && event.conversation === conversation_id),
  );
  const back = useRef<HTMLAnchorElement>(null);
  const order = useSignal<Order>('OLDEST');
  const begun = useDraft<CommentDraft>(`comment ${conversation_id} ${seq}`, 'text', { text: '' });
  const denial = useSignal<string | undefined>(undefined); // Why the user can't comment, or '' if they can.
  const unread = activity.value.find((n) => n.unread && samePost(n, { conversation_id, seq }));
  const [opened, query] = [useRef(serverNow()).current, soughtNow()];
  useLayoutEffect(() => {
    const was = document.activeElement as HTMLElement;
    back.current!.focus();
    return () => {
      requestAnimationFrame(() => {
        if (document.activeElement === document.body) was.focus({ preventScroll: true });
      });
    };
  }, []);
  useEffect(() => {
    if (item) recordVisit(conversation_id, seq);
  }, [Boolean(item)]);
  useEffect(() => (item && thread ? watchConversation(thread) : undefined), [Boolean(item), thread]);
  useEffect(() => {
    // A push notification links only to the post, so jump to the comment or date in its unread notice.
    // Don't jump for notices that arrive while the user is already reading.
    const bare = toTribe(conversation_id, seq);
    if (unread && unread.at! < opened && location.hash === bare && (unread.date || unread.comment))
      location.replace(unread.date ? toTribe(conversation_id, seq, unread.date) : toComment(bare, unread.comment));
    if (unread) void activity.mutate('Notices.MarkSeen', { conversation_id, seq }).catch(() => {});
  }, [Boolean(unread)]);
  useEvents((event) => {
    if (event.type === 'AccessChanged' && event.conversation === thread) throttled(renew, thread);
  });
  const unsent = withoutEdit(begun.value).text;
  const isGone = item === null || item?.deleted;
  const inPublic = item?.readers?.kind === 'PUBLIC';
  const where = item ?? { conversation_id, page_of: dialog(conversation_id)?.info?.page_of };
  return (
    <div class="layer one-post">
      <header class="bar">
        <a class="icon" ref={back} href={up || toList(where)} aria-label={up ? t.back : strings.backToPosts}>
          <Icon name="back" />
        </a>
        <h1 class="headline truncate grow" dir="auto">
          {item?.tribe || (item?.page_of && nameOf(person(item.page_of))) || t.post}
        </h1>
      </header>
      <div class="scroll">
        <div class="wall">
          <div class="stack">
            {item === null && (
              <EmptyState icon="lock" title={strings.notForYou} description={strings.notForYouDescription} />
            )}
            {isGone && thread ? <FailedItems all={pending('Messages.Send', thread)} /> : null}
            {isGone && unsent && (
              <article class="card post-card" aria-label={t.wasNotSent}>
                <p class="plain-text">{unsent}</p>
                <footer class="actions send-status">
                  <p class="small faint">{t.wasNotSent}</p>
                  <button class="button little" onClick={() => void navigator.clipboard.writeText(unsent)}>
                    {t.copy}
                  </button>
                </footer>
              </article>
            )}
            {item && (
              <Post item={item} renew={renew} rights={rights}>
                {thread ? (
                  <Comments
                    key={`${order.value} ${query}`}
                    sought={order.value === 'OLDEST' ? query : undefined}
                    item={item}
                    thread={thread}
                    rights={rights}
                    begun={begun}
                    order={order}
                    denial={denial}
                  />
                ) : (
                  // biome-ignore lint/complexity/noUselessFragments: a Post with children is shown in full
                  <></>
                )}
              </Post>
            )}
            {item === undefined && !connected.value && (
              <EmptyState icon="clock" title={t.offline} description={strings.needsConnection} />
            )}
          </div>
        </div>
      </div>
      {item && thread && denial.value !== undefined ? (
        <div class="below-post">
          {denial.value ? (
            <p class="closed small soft" role="status">
              {denial.value}
            </p>
          ) : (
            <CommentComposer conversation={conversation_id} thread={thread} begun={begun} inPublic={inPublic} />
          )}
          {!denial.value && inPublic && (
            <p class="tiny soft in-public" id="who-reads">
              <Icon name="globe" small />
              {strings.commentIsPublic}
            </p>
          )}
        </div>
      ) : null}
    </div>
  );
}

/** soughtNow returns the seq of the comment that the current URL links to, if any. */
const soughtNow = () => (route.value && Number(/\/comment\/(\d{1,15})$/.exec(location.hash)?.[1])) || undefined;

/**
 * useBeginning fetches comments so that the list includes the linked comment, `sought`. If neither that
 * comment nor its parent is on the first page, the list starts there and `skips` is true. Calling `all`
 * makes the list start from the beginning again.
 */
function useBeginning(query?: number) {
  const found = useSignal<{ branch?: number; skips?: boolean } | undefined>(query ? undefined : {});
  async function ask(request: ListCommentsRequest): Promise<ListCommentsResponse> {
    if (found.value)
      return call('Comments.List', { ...request, from: found.value.skips && !request.cursor ? query : undefined });
    const [first, existing] = await Promise.all([
      call('Comments.List', request),
      call('Comments.List', { ...request, from: query }),
    ]);
    const branch = existing.comments?.[0]?.seq;
    found.value = { branch, skips: Boolean(branch) && !first.comments?.some((c) => c.seq === branch) };
    return found.value.skips ? existing : first;
  }
  return {
    ...found.value,
    ask,
    all() {
      found.value = { ...found.value, skips: false };
    },
  };
}

function Comments({
  order,
  denial,
  ...rest
}: Pick<ThreadContext, 'item' | 'thread' | 'rights' | 'begun' | 'sought'> & {
  order: Signal<Order>;
  denial: Signal<string | undefined>;
}) {
  const {
    item: { conversation_id = 0, seq = 0 },
    thread,
  } = rest;
  const [heard, told] = [useSignal(0), useSignal<number | undefined>(undefined)];
  const { ask, branch, skips, all } = useBeginning(rest.sought);
  const { list, again, more } = usePagedQuery(
    async (cursor) => {
      const reply = await ask({ conversation_id, seq, order: order.value, cursor, limit: page });
      if (!cursor) {
        heard.value++;
        told.value = undefined;
      }
      const error = reply.comment_error;
      const params = Object.fromEntries(error?.params?.map((p) => [p.name, p.value]) ?? []);
      denial.value = error ? (await toApiError({ ...error, params })).message : '';
      return reply;
    },
    (r) => r.comments,
    (event) => {
      if (event.type === 'Commented' && event.conversation === thread) {
        if (event.body.busy) told.value = event.body.total ?? 0;
        return !event.body.busy;
      }
      return (
        affectsVisibility(event, conversation_id) ||
        affectsVisibility(event, thread) ||
        (event.type === 'PostChanged' && event.conversation === conversation_id && event.body.seq === seq)
      );
    },
  );
  const newest = async () => {
    if (list?.page.cursor && order.value !== 'LATEST') order.value = 'LATEST';
    else await again();
  }; // Sort by newest if the new comments would land on a page that isn't loaded.
  const talk: ThreadContext = {
    ...rest,
    heard,
    branch,
    parents: useRef(new Map()).current,
    total: list?.page.total ?? 0,
    readOnly: Boolean(list?.page.comment_error),
    deletes: list?.page.deletes,
  };
  const sending = usePendingItems(
    pendingComments(talk).filter(
      (s) => !talk.parents.has(s.request.reply?.seq ?? 0) && !list?.items.some((c) => c.seq === s.request.reply?.seq),
    ),
    newest,
  );
  if (!list) return null;
  const fresh = (told.value ?? 0) - talk.total;
  const unsent = sending.map((s) => (
    <li key={s.id}>
      <UnsentComment talk={talk} sending={s} />
    </li>
  ));
  return (
    <section class="comment-section" aria-label={strings.commentsTitle}>
      <header>
        <h2 class="grow">{talk.total ? strings.comments(talk.total) : strings.noComments}</h2>
        {talk.total > 1 && (
          <div class="tabs" role="group" aria-label={strings.order}>
            {orders.map((o) => (
              <button
                key={o}
                aria-pressed={o === order.value}
                onClick={() => {
                  order.value = o;
                }}
              >
                {strings.orders[o]}
              </button>
            ))}
          </div>
        )}
      </header>
      {told.value !== undefined && (
        <p class="new-items" role="status">
          <button class="button main" onClick={() => void newest()}>
            {fresh > 0 ? strings.newComments(fresh) : strings.renewComments}
          </button>
        </p>
      )}
      {skips && (
        <button
          class="button little"
          onClick={() => {
            all();
            void again();
          }}
        >
          {strings.earlierComments}
        </button>
      )}
      <ul class="comment-list">
        {order.value === 'LATEST' && unsent}
        {list.items.map((c) => (
          <Branch key={c.seq} talk={talk} comment={c} renew={again} />
        ))}
        {order.value !== 'LATEST' && unsent}
      </ul>
      {list.page.cursor && (
        <button class="button little" onClick={() => void more()}>
          {strings.furtherComments}
        </button>
      )}
    </section>
  );
}

/** Branch renders a top-level comment and its replies. */
function Branch({
  talk,
  comment: c,
  renew,
}: {
  talk: ThreadContext;
  comment: CommentItem;
  renew: () => Promise<void>;
}) {
  talk.parents.set(c.seq!, c.seq!);
  const sending = pendingComments(talk).filter((s) => talk.parents.get(s.request.reply?.seq ?? 0) === c.seq);
  const opened = useSignal(false);
  const shown = useRef(false); // Once expanded, the replies stay expanded.
  shown.current ||=
    opened.value || sending.length > 0 || (Boolean(c.replies) && (talk.total <= few || talk.branch === c.seq));
  return (
    <li>
      <Comment talk={talk} comment={c} renew={renew} />
      {shown.current ? (
        <Replies talk={talk} parent={c} sending={sending} />
      ) : c.replies ? (
        <button
          class="more-link"
          onClick={() => {
            opened.value = true;
          }}
        >
          {strings.replies(c.replies)}
        </button>
      ) : null}
    </li>
  );
}

function Replies({
  talk,
  parent,
  sending,
}: {
  talk: ThreadContext;
  parent: CommentItem;
  sending: OutboxItem<'Messages.Send'>[];
}) {
  const { conversation_id = 0, seq = 0 } = talk.item;
  const { ask, skips, all } = useBeginning(
    talk.branch === parent.seq && talk.sought !== parent.seq ? talk.sought : undefined,
  );
  const { list, again, more } = usePagedQuery(
    (cursor) => ask({ conversation_id, seq, parent: parent.seq, cursor, limit: page }),
    (r) => r.comments,
    () => false,
  );
  const first = useRef(talk.heard.value).current;
  useEffect(() => {
    if (talk.heard.value > first) void again();
  }, [talk.heard.value]);
  for (const c of list?.items ?? []) talk.parents.set(c.seq!, parent.seq!);
  return (
    <>
      {skips && (
        <button
          class="more-link"
          onClick={() => {
            all();
            void again();
          }}
        >
          {strings.earlierReplies}
        </button>
      )}
      <ul class="comment-list">
        {list?.items.map((c) => (
          <li key={c.seq}>
            <Comment talk={talk} comment={c} renew={again} under={parent} />
          </li>
        ))}
        {usePendingItems(sending, again).map((s) => (
          <li key={s.id}>
            <UnsentComment talk={talk} sending={s} small />
          </li>
        ))}
      </ul>
      {list?.page.cursor && (
        <button class="more-link" onClick={() => void more()}>
          {strings.furtherReplies}
        </button>
      )}
    </>
  );
}

/** placeOfPost returns the fields that a comment inherits from its post. */
const placeOfPost = ({ conversation_id, page_of }: PostItem) => ({ conversation_id, page_of });

const focus = () => document.getElementById('write')?.focus();

/**
 * reveal scrolls to the linked comment. It also focuses the comment, unless the user has already moved
 * focus.
 */
function reveal(comment: HTMLElement | null) {
  if (comment)
    requestAnimationFrame(() => {
      comment.scrollIntoView({ block: 'center' });
      if (document.activeElement?.matches('body, .one-post > .bar > a')) comment.focus({ preventScroll: true });
    });
}

function Comment({
  talk,
  comment: c,
  renew,
  under,
}: {
  talk: ThreadContext;
  comment: CommentItem;
  renew: () => Promise<void>;
  under?: CommentItem;
}) {
  useAuthors(talk.item.conversation_id!, [c]);
  if (!c.content) return <p class="small faint absent">{strings.commentGone}</p>;
  const { item, thread, begun } = talk;
  const edit = pending('Messages.Edit', thread).findLast((s) => s.request.seq === c.seq);
  const answer = () => {
    begun.value = { ...withoutEdit(begun.value), answers: c };
    focus();
  };
  const change = () => {
    begun.value = { ...toMarkdown(textOf(c.content)), edits: c, interrupted: withoutEdit(begun.value) };
    focus();
  };
  return (
    <article
      class="comment"
      aria-label={strings.commentBy(authorOf(c))}
      {...(c.seq === talk.sought && { ref: reveal, tabIndex: -1, 'aria-current': true })}
    >
      <AuthorAvatar id={c.by} size={under ? 24 : 30} />
      <div class="grow">
        <p class="name-row">
          <AuthorName by={c.by} />
          {c.answers && c.answers !== under?.by && (
            <span class="tiny faint truncate to-whom" dir="auto">
              {strings.toWhom(authorOf({ by: c.answers }))}
            </span>
          )}
          <time class="tiny faint" title={formatDateTime(c.at!)}>
            {formatShortTime(c.at!)}
            {c.edited_at ? ` · ${t.edited}` : ''}
          </time>
        </p>
        <Origin of={c} />
        <Body item={{ ...placeOfPost(item), ...c, content: edit?.request.content ?? c.content }} inside={thread} />
        {postNotes.render({ under: item.conversation_id!, thread, item: c })}
        <p class="actions">
          <Like conversation={thread} item={c} renew={renew} may={talk.rights?.includes('REACT') ?? false} small />
          {!talk.readOnly && (
            <button class="button subtle" onClick={answer}>
              {t.reply}
            </button>
          )}
        </p>
      </div>
      <button
        class="icon"
        aria-label={strings.commentMenu}
        aria-haspopup="menu"
        onClick={(e) => commentMenu(menuPosition(e), talk, c, change, renew)}
      >
        <Icon name="more" />
      </button>
    </article>
  );
}

function UnsentComment({
  talk,
  sending,
  small,
}: {
  talk: ThreadContext;
  sending: OutboxItem<'Messages.Send'>;
  small?: boolean;
}) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    box.current!.scrollIntoView({ block: 'nearest' });
  }, []);
  return (
    <div class="comment" ref={box}>
      <AuthorAvatar id={me.value} size={small ? 24 : 30} />
      <div class="grow">
        <p class="name-row">
          <AuthorName by={me.value} />
        </p>
        <Body item={{ ...placeOfPost(talk.item), content: sending.request.content }} sending={sending} whole />
        <SendStatus sending={sending} />
      </div>
    </div>
  );
}

function CommentComposer({
  conversation,
  thread: conversation_id,
  begun,
  inPublic,
}: {
  conversation: number;
  thread: number;
  begun: Signal<CommentDraft>;
  inPublic: boolean;
}) {
  const { answers, edits, text } = begun.value;
  const field = useField(conversation, begun);
  const stop = () => {
    begun.value = edits ? withoutEdit(begun.value) : { ...begun.value, answers: undefined };
  };
  const submit = (e: Event, parse = parseMarkdown) => {
    e.preventDefault();
    if (!text.trim() || !checkOutboxRoom()) return;
    const written = begun.value;
    const content = { text: asText(parse(written)) };
    begun.value = edits ? withoutEdit(written) : { text: '' };
    if (edits)
      enqueue('Messages.Edit', { conversation_id, seq: edits.seq!, content }).catch(() => {
        if (!begun.value.edits) begun.value = { ...written, interrupted: begun.value };
      });
    else void enqueue('Messages.Send', { conversation_id, content, ...(answers && { reply: { seq: answers.seq } }) });
  };
  const keys = (e: KeyboardEvent) => {
    if (field.keys(e)) return;
    if (isSendKey(e)) submit(e);
    else if (e.key === 'Escape' && (answers || edits)) {
      e.preventDefault();
      stop();
    }
  };
  const about = edits ?? answers;
  return (
    <form class="composer" onSubmit={submit}>
      {about && (
        <div class="about">
          <Icon name={edits ? 'write' : 'reply'} />
          <span class="grow truncate">
            <b>{edits ? strings.editComment : t.replyTo(authorOf(about))}</b>
            <br />
            <span class="soft" dir="auto">
              {maskSpoilers(textOf(about.content))}
            </span>
          </span>
          <button type="button" class="icon" aria-label={t.cancel} onClick={stop}>
            <Icon name="x" />
          </button>
        </div>
      )}
      {field.offered}
      <textarea
        class="text"
        id="write"
        rows={1}
        maxLength={longest}
        placeholder={strings.writeComment}
        aria-label={strings.writeComment}
        aria-describedby={inPublic ? 'who-reads' : undefined}
        {...field.props}
        onKeyDown={keys}
      />
      <button
        class="icon send"
        aria-label={edits ? t.save : t.send}
        disabled={!text.trim()}
        onContextMenu={unformattedMenu(submit)}
      >
        <Icon name={edits ? 'check' : 'send'} />
      </button>
    </form>
  );
}
