// The user's personal lists: activity, events, favorites and viewing history. The lists store only
// references, so each post is fetched separately and may no longer be accessible.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { call, type KithError } from '../../api/socket.ts';
import type { CommentItem, PostItem, PostNotice } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Rows, Switch } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { previewText } from '../../components/text/preview.ts';
import { Origin } from '../../messaging/messages/origin.tsx';
import { toComment, toTribe } from '../../route.ts';
import { outbox, enqueue, lastError, type OutboxItem } from '../../store/outbox.ts';
import { dialog } from '../../store/state.ts';
import { formatShortTime, t } from '../../i18n/index.ts';
import { activity, tribeNotices, unhidden, unreadNotices } from '../../store/tribe-activity.ts';
import { affectsVisibility, useQuery } from '../../store/queries.ts';
import { favourites, keyOf } from './state.ts';
import { EmptyState, toPost, TribeAvatar } from './common.tsx';
import { authorOf, PostLoader, FailedItems, usePost } from './post.tsx';
import { strings } from './strings.ts';
import { datedNotices } from './slots.ts';

export function OwnList({ list }: { list: string }) {
  const Shown = { activity: Activity, favourites: Favourites, seen: ViewHistory }[list]!;
  return <Shown />;
}

/** The number of items shown initially and added by each tap on "More". */
const page = 20;

function useSome<T>(all: readonly T[]) {
  const n = useSignal(page);
  return [
    all.slice(0, n.value),
    all.length > n.value && (
      <button
        class="button"
        onClick={() => {
          n.value += page;
        }}
      >
        {t.more}
      </button>
    ),
  ] as const;
}

function Activity() {
  const [some, more] = useSome(tribeNotices());
  const stranded = outbox.value.filter(
    (s) => s.error && !dialog(s.request.conversation_id!),
  ) as OutboxItem<'Messages.Send'>[];
  if (!some.length && !stranded.length)
    return <EmptyState icon="bell" title={strings.noActivity} description={strings.noActivityDescription} />;
  return (
    <>
      <FailedItems all={stranded} />
      {unreadNotices() > 0 && (
        <p class="actions at-end">
          <button class="button little" onClick={() => void activity.mutate('Notices.MarkSeen', {}).catch(() => {})}>
            <Icon name="read" small />
            {strings.markAllRead}
          </button>
        </p>
      )}
      {some.length > 0 && (
        <ul class="card rows lines">
          {some.map((n) => (
            <Notice key={`${keyOf(n)} ${n.seq ? n.date : n.why}`} notice={n} />
          ))}
        </ul>
      )}
      {more}
    </>
  );
}

function Notice({ notice }: { notice: PostNotice }) {
  const title = strings.why[notice.why ?? 'COMMENTED'];
  const dot = notice.unread && (
    <span class="badge dot">
      <span class="sr">{t.unreadWord}</span>
    </span>
  );
  if (!notice.seq)
    return (
      <TribeNotice notice={notice} title={title}>
        {dot}
      </TribeNotice>
    );
  if (!notice.date)
    return (
      <PostRow of={notice} comment={notice.comment} at={notice.at!} title={title}>
        {dot}
      </PostRow>
    );
  return (
    <li>
      {datedNotices.first(notice, title)}
      {dot}
    </li>
  );
}

/**
 * TribeNotice is an activity item about a tribe. It links to the tab that needs attention, such as reports
 * or join requests.
 */
function TribeNotice({
  notice: { conversation_id = 0, why, at, unread },
  title,
  children,
}: {
  notice: PostNotice;
  title: string;
  children?: ComponentChildren;
}) {
  const [icon, part] =
    why === 'REPORTED'
      ? (['flag', ['reports']] as const)
      : why === 'ASKED_TO_JOIN'
        ? (['people', ['members', 'requests']] as const)
        : ([why === 'DISSOLVED' ? 'warn' : 'people', []] as const);
  const isDeclined = why === 'JOIN_DECLINED'; // The tribe is not in the user's chat list.
  const [{ value: declinedBy }] = useQuery(
    async () => (isDeclined ? (await call('Tribes.Get', { conversation_id })).name : undefined),
    () => false,
  );
  const seen = () => {
    if (unread) void activity.mutate('Notices.MarkSeen', { conversation_id }).catch(() => {});
  };
  return (
    <li>
      <a href={toTribe(conversation_id, ...part)} onClick={seen}>
        <i class={why === 'DISSOLVED' ? 'avatar add warn' : 'avatar add'}>
          <Icon name={icon} />
        </i>
        <span class="grow">
          <b class="truncate">{title}</b>
          <span class="small soft truncate" dir="auto">
            {dialog(conversation_id)?.info?.name ?? (isDeclined ? declinedBy : strings.formerTribe)}
          </span>
        </span>
        <time class="small faint">{formatShortTime(at!)}</time>
      </a>
      {children}
    </li>
  );
}

/** useComment returns a post's comment, or undefined while it loads or if the user cannot read it. */
function useComment({ conversation_id = 0, seq }: PostItem, from?: number): CommentItem | undefined {
  const first = async (parent?: number) =>
    (await call('Comments.List', { conversation_id, seq, parent, from, order: 'OLDEST', limit: 1 })).comments?.[0];
  const [comment] = useQuery(
    async () => {
      const top = from ? await first() : undefined;
      const found = top && top.seq !== from ? await first(top.seq) : top;
      return found?.seq === from && found?.content ? found : null;
    },
    (event) => affectsVisibility(event, conversation_id),
    { key: `${from}`, quiet: true },
  );
  return comment.value ?? undefined;
}

/** PostRow is a one-row preview that links to a post, or to `comment` if set. */
function PostRow({
  of,
  comment,
  at,
  title,
  children,
}: {
  of: PostItem;
  comment?: number;
  at: number;
  title?: string;
  children?: ComponentChildren;
}) {
  const [{ value: item }] = usePost(of.conversation_id!, of.seq!);
  const shown = useComment(of, comment);
  const whose = item && [authorOf(item), item.tribe].filter(Boolean).join(' · ');
  return (
    <li>
      <a href={toComment(toPost(of), comment)}>
        {item ? (
          <PersonAvatar id={(shown ?? item).by ?? ''} size={36} />
        ) : (
          <i class="avatar add gone">
            <Icon name={item === null ? 'lock' : 'clock'} />
          </i>
        )}
        <span class="grow">
          <b class="truncate" dir="auto">
            {title ?? whose ?? t.post}
          </b>
          <span class="small soft truncate" dir="auto">
            {item ? (
              <>
                {shown && `${authorOf(shown)}: `}
                <Origin of={shown ?? item} inline />
                {previewText(shown ?? item)}
              </>
            ) : item === null ? (
              strings.notForYou
            ) : (
              '…'
            )}
          </span>
        </span>
        <time class="small faint">{formatShortTime(at)}</time>
      </a>
      {children}
    </li>
  );
}

function Favourites() {
  const chosen = useSignal('');
  const all = unhidden(favourites.value);
  const folders = [...new Set(all.flatMap((f) => f.folder || []))].sort();
  const folder = folders.includes(chosen.value) ? chosen.value : '';
  const [some, more] = useSome(all.filter((f) => !folder || f.folder === folder));
  if (!some.length)
    return <EmptyState icon="star" title={strings.noFavourites} description={strings.noFavouritesDescription} />;
  return (
    <>
      {folders.length > 0 && (
        <div class="tabs section-tabs" role="group" aria-label={strings.folder}>
          {['', ...folders].map((f) => (
            <button
              key={f}
              dir="auto"
              aria-pressed={f === folder}
              onClick={() => {
                chosen.value = f;
              }}
            >
              {f || t.kinds.all}
            </button>
          ))}
        </div>
      )}
      {some.map(({ conversation_id = 0, seq = 0 }) => (
        <PostLoader
          key={keyOf({ conversation_id, seq })}
          conversation={conversation_id}
          seq={seq}
          away
          instead={
            <p class="notice">
              <Icon name="lock" />
              <span class="grow">{strings.notForYou}</span>
              <button
                class="button little"
                onClick={() => void favourites.mutate('Favourites.Set', { conversation_id, seq }).catch(() => {})}
              >
                {t.remove}
              </button>
            </p>
          }
        />
      ))}
      {more}
    </>
  );
}

function ViewHistory() {
  const [known, again] = useQuery(
    () => call('Browsing.List', {}),
    () => false,
  );
  const { records = [], paused } = known.value ?? {};
  const [some, more] = useSome(unhidden(records));
  const forget = (what: { conversation_id?: number; seq?: number; all?: boolean }) =>
    void call('Browsing.Delete', what).then(again, (error: KithError) => {
      lastError.value = error.message;
    });
  const pause = (on: boolean) => {
    known.value = { ...known.value, paused: !on };
    void enqueue('Browsing.Pause', { paused: !on }).then(again, again);
  };
  return (
    <>
      <Rows>
        <Switch
          name={strings.keepRecords}
          hint={strings.keepRecordsDescription}
          on={known.value ? !paused : undefined}
          set={pause}
        />
        {records.length > 0 && (
          <li>
            <button
              class="bad"
              onClick={() =>
                confirm(strings.forgetAllAsk, strings.forgetAllDescription, t.delete, () => forget({ all: true }))
              }
            >
              <Icon name="bin" />
              {strings.forgetAll}
            </button>
          </li>
        )}
      </Rows>
      {known.value && !some.length && <EmptyState icon="clock" title={strings.nothingSeen} />}
      {some.length > 0 && (
        <ul class="card rows lines">
          {some.map(({ conversation_id = 0, seq, at = 0 }) => {
            const drop = (
              <button
                class="icon"
                aria-label={strings.forgetOne}
                title={strings.forgetOne}
                onClick={() => forget({ conversation_id, seq })}
              >
                <Icon name="x" />
              </button>
            );
            const key = keyOf({ conversation_id, seq });
            return seq ? (
              <PostRow key={key} of={{ conversation_id, seq }} at={at}>
                {drop}
              </PostRow>
            ) : (
              <VisitedTribe key={key} conversation={conversation_id} at={at}>
                {drop}
              </VisitedTribe>
            );
          })}
        </ul>
      )}
      {more}
    </>
  );
}

function VisitedTribe({
  conversation: conversation_id,
  at,
  children,
}: {
  conversation: number;
  at: number;
  children: ComponentChildren;
}) {
  const [{ value: tribe }] = useQuery(
    () => call('Tribes.Get', { conversation_id }),
    () => false,
  );
  return (
    <li>
      <a href={toTribe(conversation_id)}>
        <TribeAvatar tribe={tribe ?? { conversation_id }} size={36} />
        <span class="grow">
          <b class="truncate" dir="auto">
            {tribe?.name ?? strings.tribe}
          </b>
          <span class="small soft truncate">
            {tribe ? t.members(tribe.members ?? 0) : tribe === null ? strings.notHere : '…'}
          </span>
        </span>
        <time class="small faint">{formatShortTime(at)}</time>
      </a>
      {children}
    </li>
  );
}
