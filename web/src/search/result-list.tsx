// What the server has found, as further rows of the list of chats: names first, then messages.

import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { open } from '../api/socket.ts';
import { paced } from '../api/throttle.ts';
import type { FoundConversation, FoundMessage } from '../api/types.gen.ts';
import { directWith } from '../dialogs/direct.ts';
import { authorOf, titleOf } from '../dialogs/list.tsx';
import { ChatFace, Face, PersonFace } from '../ui/avatar.tsx';
import { Icon, type IconName } from '../ui/icons.tsx';
import { Mark } from '../ui/badge.tsx';
import { Wait } from '../ui/skeleton.tsx';
import { Origin } from '../messages/origin.tsx';
import { route, toChat, toComment, toPerson, toTribe } from '../route.ts';
import { hasPosts, type Dialog } from '../store/dialog.ts';
import { dialog, me, nameOf, person } from '../store/state.ts';
import { dated, moment, t } from '../i18n/all.ts';
import { FoundTribeFace } from './avatar.tsx';
import { keyOf, piecesOf } from './hits.ts';
import { filters, typed } from './state.ts';
import { again, busy, complete, more, recheck, results } from './results.ts';
import { say } from './strings.ts';

/** Found follows the chats that this device has found by itself. */
export function Found({ above }: { above: readonly Dialog[] }) {
  const {
    hits = [],
    people = [],
    conversations = [],
    cursor,
    fuzzy,
    unindexed,
    older_comments,
    refused,
  } = results.value ?? {};
  const others = people.filter((id) => id !== me.value && !above.some((d) => d.peer === id));
  const places = conversations.filter((c) => !above.some((d) => d.conversation_id === c.conversation_id));
  const n = above.length + others.length + places.length + hits.length;
  const done = Boolean(results.value) && !busy.value && !refused;
  usePlace();
  useRecheck();
  if (!complete.value) return <Nothing title={say.inOneChat} says={say.inOneChatSays} />;
  if (!open.value) return <Note icon="clock" says={say.offline} />;
  return (
    <>
      {others.length > 0 && <Part name={t.people} />}
      {others.map((id) => (
        <Somebody key={id} id={id} />
      ))}
      {places.length > 0 && <Part name={say.places} />}
      {places.map((c) => (
        <Place key={c.conversation_id} found={c} />
      ))}
      {hits.length > 0 && <Part name={t.messages} />}
      {hits.length > 0 && fuzzy && <Note icon="search" says={say.forgiven} />}
      {unindexed ? <Note icon="clock" says={say.unindexed(unindexed)} retry={again} /> : null}
      {hits.map((hit) => (
        <Hit key={keyOf(hit)} hit={hit} />
      ))}
      {refused && <Note icon="warn" says={`${say.failed} ${refused}`} retry={cursor ? more : again} />}
      {done && !n && !cursor && <Nothing title={t.nothingFound} says={say.tryOther} />}
      {done && !cursor && older_comments && <Note icon="search" says={say.olderComments} />}
      {done && cursor && <End key={cursor} />}
      {busy.value && (cursor || !n) && <Wait />}
      <li class="sr">
        <span role="status">{done && (n || !cursor) ? say.found(n) : ''}</span>
      </li>
    </>
  );
}

const Part = ({ name }: { name: string }) => (
  <li class="part">
    <h2>{name}</h2>
  </li>
);

const Nothing = ({ title, says }: { title: string; says: string }) => (
  <li class="nothing unfound">
    <Icon name="search" />
    <h2>{title}</h2>
    <p class="small soft">{says}</p>
  </li>
);

const Note = ({ icon, says, retry }: { icon: IconName; says: string; retry?: () => void }) => (
  <li class="remark small soft">
    <Icon name={icon} small />
    <p role="status">
      {says} {retry && <button onClick={retry}>{t.tryAgain}</button>}
    </p>
  </li>
);

/** End asks for the next page when it comes near. After a page without messages it is still there, and asks again. */
function End() {
  const end = useRef<HTMLLIElement>(null);
  useEffect(() => {
    const watch = new IntersectionObserver(
      (all) => {
        if (all.at(-1)!.isIntersecting) more();
      },
      { root: end.current!.parentElement, rootMargin: '100% 0px' },
    );
    watch.observe(end.current!);
    return () => watch.disconnect();
  }, []);
  return <li ref={end} aria-hidden="true" />;
}

/** Results in sight are checked so often, in ms. */
const glance = 60_000;

/** useRecheck also checks them when the person comes back to them. */
function useRecheck() {
  useEffect(() => {
    const look = () => {
      if (!document.hidden) paced(recheck);
    };
    const timer = setInterval(look, glance);
    look();
    return () => clearInterval(timer);
  }, []);
}

/** left is the address of the result by which the person has left the list. */
let left = '';
const leave = (event: { currentTarget: HTMLAnchorElement }) => {
  left = event.currentTarget.hash;
};

/** usePlace begins each question at the top, and gives that result the focus when they come back. */
function usePlace() {
  const back = route.value.at === 'chats';
  useLayoutEffect(() => document.querySelector('.dialogs')?.scrollTo(0, 0), [typed.value, filters.value]);
  useLayoutEffect(() => {
    if (!back || !left) return;
    document.querySelector<HTMLElement>(`.dialogs [href="${left}"]`)?.focus();
    left = '';
  }, [back]);
}

function Somebody({ id }: { id: string }) {
  const [p, direct] = [person(id), directWith(id)];
  return (
    <li>
      <a
        class="named"
        href={direct && !direct.settings?.hidden ? toChat(direct.conversation_id!) : toPerson(id)}
        data-item
        tabIndex={-1}
        onClick={leave}
      >
        <PersonFace id={id} />
        <span class="two">
          <span>
            <b class="name cut" dir="auto">
              {nameOf(p)}
            </b>
            <Mark of={p} />
          </span>
          {p.username && (
            <span>
              <span class="say cut">@{p.username}</span>
            </span>
          )}
        </span>
      </a>
    </li>
  );
}

function Place({ found: { conversation_id = 0, type, name = '', members = 0 } }: { found: FoundConversation }) {
  const tribe = type === 'TRIBE';
  return (
    <li>
      <a
        class="named"
        href={tribe ? toTribe(conversation_id) : toChat(conversation_id)}
        data-item
        tabIndex={-1}
        onClick={leave}
      >
        {tribe ? (
          <FoundTribeFace id={conversation_id} name={name} />
        ) : (
          <Face id={conversation_id} name={name} shape="group" />
        )}
        <span class="two">
          <span>
            <b class="name cut" dir="auto">
              {name || t.unnamed}
            </b>
          </span>
          <span>
            <span class="say cut">{(type === 'CHANNEL' ? t.subscribers : t.members)(members)}</span>
          </span>
        </span>
      </a>
    </li>
  );
}

const icons = { IMAGE: 'photo', VIDEO: 'play', VOICE: 'mic', FILE: 'file', LINK: 'globe', LOCATION: 'place' } as const;

/** Hit is one message. Within one chat it begins with its author, elsewhere with the chat. */
function Hit({ hit }: { hit: FoundMessage }) {
  const { conversation_id = 0, seq, at = 0, by = '' } = hit;
  const d = dialog(conversation_id);
  if (!d) return null;
  const kind = hit.kind as keyof typeof icons | undefined;
  const to = d.info?.type === 'TRIBE' ? toTribe(conversation_id, seq!) : toChat(conversation_id, seq);
  const here = route.value.at === 'chat' && route.value.conversation === conversation_id && route.value.seq === seq;
  const author = by === me.value ? t.you : authorOf(d, { by, body: {} });
  const byAuthor = Boolean(filters.value.within && by);
  const signed =
    !byAuthor &&
    (by === me.value || Boolean(hit.comment && by) || (!d.peer && !d.info?.page_of && (by || !hasPosts(d))));
  return (
    <li>
      <a
        class="hit"
        href={toComment(to, hit.comment)}
        aria-current={here && !hit.comment ? 'true' : undefined}
        data-item
        tabIndex={-1}
        onClick={leave}
      >
        {byAuthor ? <PersonFace id={by} /> : <ChatFace dialog={d} />}
        <span class="two">
          <span>
            <b class="name cut" dir="auto">
              {byAuthor ? author : titleOf(d)}
            </b>
            <time dateTime={new Date(at).toISOString()} title={moment(at)}>
              {dated(at)}
            </time>
          </span>
          <p class="say" dir="auto">
            {hit.comment ? (
              <>
                <Icon name="chats" small />
                <span class="sr">{say.comment} </span>
              </>
            ) : null}
            {signed && (
              <b>
                <bdi>{author.split(' ')[0]}</bdi>:{' '}
              </b>
            )}
            <Origin of={hit} inline />
            {kind && (
              <>
                <Icon name={icons[kind]} small />
                <span class={hit.excerpt ? 'sr' : undefined}>{nameOfKind(kind)} </span>
              </>
            )}
            {piecesOf(hit).map((piece, i) => (i % 2 ? <mark>{piece}</mark> : piece))}
          </p>
        </span>
      </a>
    </li>
  );
}

const nameOfKind = (kind: keyof typeof icons) =>
  ({ IMAGE: t.photo, VIDEO: t.video, VOICE: t.voice, FILE: t.file, LINK: t.link, LOCATION: t.location })[kind];
