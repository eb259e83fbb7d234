// The person's own lists: what has happened at their posts, their favourites, and what they have looked at.
// None has a copy of a post, so each is asked for, and may be refused by now.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { call, type Refused } from '../api/socket.ts';
import type { PostItem, PostNotice } from '../api/types.gen.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { Rows, Switch } from '../ui/rows.tsx';
import { confirm } from '../ui/sheet.tsx';
import { gist } from '../messages/preview.ts';
import { Origin } from '../messages/origin.tsx';
import { toComment, toTribe } from '../route.ts';
import { outbox, post, refusal, type Sending } from '../store/outbox.ts';
import { dialog } from '../store/state.ts';
import { brief, t } from '../i18n/all.ts';
import { activity, unhidden, unreadNotices } from './activity.ts';
import { useAsked } from './queries.ts';
import { favourites, keyOf } from './state.ts';
import { Nothing, toPost, TribeFace } from './common.tsx';
import { authorOf, Kept, Stranded, usePost } from './post.tsx';
import type { List } from './tribes.tsx';
import { say } from './strings.ts';

export function OwnList({ list }: { list: List }) {
  const Shown = { activity: Activity, events: Events, favourites: Favourites, seen: Seen }[list];
  return (
    <section class="talk opened" aria-label={say.lists[list]}>
      <header class="bar">
        <a class="icon up" href={toTribe('all')} aria-label={t.back}>
          <Icon name="back" />
        </a>
        <h1 class="who">
          <span class="cut">{say.lists[list]}</span>
        </h1>
      </header>
      <div class="scroll">
        <div class="wall">
          <div class="stack">
            <Shown />
          </div>
        </div>
      </div>
    </section>
  );
}

const Events = () => <Lazy load={() => import('../meetups/lists.tsx')} what="MyEvents" />;

/** So many are shown at first, and so many more at each tap. */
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
  const [{ value: removed }] = useAsked(
    async () => unhidden((await call('Reports.Notices', {})).notices ?? []),
    (event) => event.type === 'ContentRemoved',
  );
  const [some, more] = useSome(unhidden(activity.value));
  const stranded = outbox.value.filter(
    (s) => s.refused && !dialog(s.request.conversation_id!),
  ) as Sending<'Messages.Send'>[];
  if (!some.length && !removed?.length && !stranded.length)
    return <Nothing icon="bell" title={say.noActivity} says={say.noActivitySays} />;
  return (
    <>
      <Stranded all={stranded} />
      {unreadNotices() > 0 && (
        <p class="acts at-end">
          <button class="button little" onClick={() => void activity.does('Notices.MarkSeen', {}).catch(() => {})}>
            <Icon name="read" small />
            {say.markAllRead}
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
      {Boolean(removed?.length) && (
        <>
          <h2>{say.removedTitle}</h2>
          <ul class="card rows lines">
            {removed!.map((n, i) => (
              <li key={i}>
                <span class="grow">
                  <b class="cut" dir="auto">
                    {[say.kinds[n.kind ?? 'POST'], dialog(n.conversation_id!)?.info?.name].filter(Boolean).join(' · ')}
                  </b>
                  <span class="small soft prosaic">{n.reason}</span>
                </span>
                <time class="small faint">{brief(n.at!)}</time>
              </li>
            ))}
          </ul>
        </>
      )}
    </>
  );
}

function Notice({ notice }: { notice: PostNotice }) {
  const title = say.why[notice.why ?? 'COMMENTED'];
  const dot = notice.unread && (
    <span class="badge dot">
      <span class="sr">{t.unreadWord}</span>
    </span>
  );
  if (!notice.seq)
    return (
      <OfTribe notice={notice} title={title}>
        {dot}
      </OfTribe>
    );
  if (!notice.date)
    return (
      <Line of={notice} comment={notice.comment} at={notice.at!} title={title}>
        {dot}
      </Line>
    );
  return (
    <li>
      <Lazy load={() => import('../meetups/preview.tsx')} what="MeetupNotice" props={{ notice, title }} quiet />
      {dot}
    </li>
  );
}

/** OfTribe leads to the part of a tribe in which something waits. */
function OfTribe({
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
        : (['warn', []] as const);
  const seen = () => {
    if (unread) void activity.does('Notices.MarkSeen', { conversation_id }).catch(() => {});
  };
  return (
    <li>
      <a href={toTribe(conversation_id, ...part)} onClick={seen}>
        <i class={why === 'DISSOLVED' ? 'face add warn' : 'face add'}>
          <Icon name={icon} />
        </i>
        <span class="grow">
          <b class="cut">{title}</b>
          <span class="small soft cut" dir="auto">
            {dialog(conversation_id)?.info?.name ?? say.formerTribe}
          </span>
        </span>
        <time class="small faint">{brief(at!)}</time>
      </a>
      {children}
    </li>
  );
}

/** Line is a post in one row. It leads to one of its comments, if that is given. */
function Line({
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
  const whose = item && [authorOf(item), item.tribe].filter(Boolean).join(' · ');
  return (
    <li>
      <a href={toComment(toPost(of), comment)}>
        {item ? (
          <PersonFace id={item.by ?? ''} size={36} />
        ) : (
          <i class="face add gone">
            <Icon name={item === null ? 'lock' : 'clock'} />
          </i>
        )}
        <span class="grow">
          <b class="cut" dir="auto">
            {title ?? whose ?? t.post}
          </b>
          <span class="small soft cut" dir="auto">
            {item ? (
              <>
                <Origin of={item} inline />
                {gist(item)}
              </>
            ) : item === null ? (
              say.notForYou
            ) : (
              '…'
            )}
          </span>
        </span>
        <time class="small faint">{brief(at)}</time>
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
  if (!some.length) return <Nothing icon="star" title={say.noFavourites} says={say.noFavouritesSays} />;
  return (
    <>
      {folders.length > 0 && (
        <div class="tabs parts" role="group" aria-label={say.folder}>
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
        <Kept
          key={keyOf({ conversation_id, seq })}
          conversation={conversation_id}
          seq={seq}
          away
          instead={
            <p class="notice">
              <Icon name="lock" />
              <span class="grow">{say.notForYou}</span>
              <button
                class="button little"
                onClick={() => void favourites.does('Favourites.Set', { conversation_id, seq }).catch(() => {})}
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

function Seen() {
  const [known, again] = useAsked(
    () => call('Browsing.List', {}),
    () => false,
  );
  const { records = [], paused } = known.value ?? {};
  const [some, more] = useSome(unhidden(records));
  const forget = (what: { conversation_id?: number; seq?: number; all?: boolean }) =>
    void call('Browsing.Delete', what).then(again, (no: Refused) => {
      refusal.value = no.passing ? t.offline : no.message;
    });
  const pause = (on: boolean) => {
    known.value = { ...known.value, paused: !on };
    void post('Browsing.Pause', { paused: !on }).then(again, again);
  };
  return (
    <>
      <Rows>
        <Switch name={say.keepRecords} hint={say.keepRecordsSays} on={known.value ? !paused : undefined} set={pause} />
        {records.length > 0 && (
          <li>
            <button
              class="bad"
              onClick={() => confirm(say.forgetAllAsk, say.forgetAllSays, t.delete, () => forget({ all: true }))}
            >
              <Icon name="bin" />
              {say.forgetAll}
            </button>
          </li>
        )}
      </Rows>
      {known.value && !some.length && <Nothing icon="clock" title={say.nothingSeen} />}
      {some.length > 0 && (
        <ul class="card rows lines">
          {some.map(({ conversation_id = 0, seq, at = 0 }) => {
            const drop = (
              <button
                class="icon"
                aria-label={say.forgetOne}
                title={say.forgetOne}
                onClick={() => forget({ conversation_id, seq })}
              >
                <Icon name="x" />
              </button>
            );
            const key = keyOf({ conversation_id, seq });
            return seq ? (
              <Line key={key} of={{ conversation_id, seq }} at={at}>
                {drop}
              </Line>
            ) : (
              <Visited key={key} conversation={conversation_id} at={at}>
                {drop}
              </Visited>
            );
          })}
        </ul>
      )}
      {more}
    </>
  );
}

function Visited({
  conversation: conversation_id,
  at,
  children,
}: {
  conversation: number;
  at: number;
  children: ComponentChildren;
}) {
  const [{ value: tribe }] = useAsked(
    () => call('Tribes.Get', { conversation_id }),
    () => false,
  );
  return (
    <li>
      <a href={toTribe(conversation_id)}>
        <TribeFace tribe={tribe ?? { conversation_id }} size={36} />
        <span class="grow">
          <b class="cut" dir="auto">
            {tribe?.name ?? say.tribe}
          </b>
          <span class="small soft cut">
            {tribe ? t.members(tribe.members ?? 0) : tribe === null ? say.notHere : '…'}
          </span>
        </span>
        <time class="small faint">{brief(at)}</time>
      </a>
      {children}
    </li>
  );
}
