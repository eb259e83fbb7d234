// A room. To have it on the screen is to be in it.

import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { call, type Refused } from '../api/socket.ts';
import { Face, hue, PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, openSheet } from '../ui/sheet.tsx';
import { Words } from '../messages/message-text.tsx';
import { touched } from '../ui/clickjacking.ts';
import { post, refusal } from '../store/outbox.ts';
import { me, nameOf, person } from '../store/state.ts';
import { onDevice, serverNow } from '../store/time.ts';
import { clock, moment, number, sameDay, t } from '../i18n/all.ts';
import { enter, runs, visitOf, type Line, type Visit } from './session.ts';
import { personMenu, Settings, Who } from './people.tsx';
import './rooms.css';
import { say } from './strings.ts';

/** Room asks first if only a link has led there. To enter at once would tell another site who its visitor is. */
export function Room({ conversation }: { conversation: number }) {
  const agreed = useSignal(touched);
  if (agreed.value) return <Inside conversation={conversation} />;
  return (
    <section class="talk empty">
      <div class="nothing grow pad">
        <Icon name="chats" />
        <h1>{say.linkLeads}</h1>
        <p class="small soft">{say.linkLeadsSays}</p>
        <a class="button plain" href="#/">
          {t.backToChats}
        </a>
        <button
          class="button main"
          onClick={() => {
            agreed.value = true;
          }}
        >
          {say.comeIn}
        </button>
      </div>
    </section>
  );
}

function Inside({ conversation }: { conversation: number }) {
  const tries = useSignal(0);
  const visit = useMemo(() => visitOf(conversation), [conversation, tries.value]);
  const {
    about: { value: about },
    out: { value: out },
    inside,
  } = visit;
  useEffect(() => (out ? closeSheet() : enter(visit)), [visit, out]);
  if (out) {
    return (
      <section class="talk empty">
        <div class="nothing grow pad" role="alert">
          <Icon name="chats" />
          <h1>{say.out[out.why]}</h1>
          {out.sentence && <p class="small soft sentence">{out.sentence}</p>}
          {out.why !== 'gone' && (
            <button
              class="button"
              onClick={() => {
                tries.value++;
              }}
            >
              {say.again}
            </button>
          )}
          <a class="button plain" href="#/">
            {t.backToChats}
          </a>
        </div>
      </section>
    );
  }
  if (!about?.room)
    return (
      <section class="talk empty">
        <div class="nothing grow">
          <p class="soft">{say.entering}</p>
          <a class="button plain" href="#/">
            {t.backToChats}
          </a>
        </div>
      </section>
    );
  const { name = '', announcement } = about.room;
  return (
    <section class="talk rooms" aria-label={name}>
      <header class="bar">
        <span class="title grow">
          <Face id={conversation} name={name} size={38} shape="group" />
          <span class="grow">
            <h1 class="who">
              <span class="cut" dir="auto">
                {name}
              </span>
            </h1>
            <p class="small soft cut">{inside.value ? say.here(number(about.people ?? 1)) : say.entering}</p>
          </span>
        </span>
        <button
          class="icon"
          aria-label={say.who}
          title={say.who}
          onClick={() => openSheet(() => <Who visit={visit} />)}
        >
          <Icon name="people" />
        </button>
        <button
          class="icon"
          aria-label={say.manage}
          title={say.manage}
          onClick={() => openSheet(() => <Settings visit={visit} />)}
        >
          <Icon name="settings" />
        </button>
        <a class="button" href="#/">
          {say.leave}
        </a>
      </header>
      <p class="kept small soft">
        <Icon name="once" small />
        {say.notKept}
      </p>
      {announcement && (
        <p class="kept small told" dir="auto" tabIndex={0}>
          <Icon name="megaphone" small />
          {announcement}
        </p>
      )}
      <Offer visit={visit} />
      <Lines visit={visit} />
      <Speak visit={visit} />
    </section>
  );
}

/** Offer asks whether the person wants the role that the owner has offered. */
function Offer({ visit: { conversation_id, about } }: { visit: Visit }) {
  const role = about.value!.offered;
  if (role !== 'ADMIN' && role !== 'OWNER') return null;
  const answer = (accept?: typeof role) => () => {
    post('Rooms.AnswerOffer', { conversation_id, accept }).catch(() => {
      about.value = { ...about.value, offered: undefined };
    });
    document.getElementById('write')?.focus();
  };
  return (
    <div class="kept small role-offer" role="status">
      <p>{say.offers[role]}</p>
      <button class="button little" onClick={answer()}>
        {say.decline}
      </button>
      <button class="button little main" onClick={answer(role)}>
        {say.accept}
      </button>
    </div>
  );
}

/** Lines follows the latest, unless the person has scrolled away from it. */
function Lines({ visit }: { visit: Visit }) {
  const box = useRef<HTMLDivElement>(null);
  const follows = useRef(true);
  const lines = visit.lines.value;
  useLayoutEffect(() => {
    if (follows.current || lines.at(-1)?.said?.user_id === me.value) box.current!.scrollTop = box.current!.scrollHeight;
  }, [lines]);
  return (
    <div
      class="scroll"
      ref={box}
      role="log"
      aria-label={t.messages}
      tabIndex={0}
      onScroll={({ currentTarget: el }) => {
        follows.current = el.scrollHeight - el.scrollTop - el.clientHeight < 40;
      }}
    >
      <div class="log">
        {lines.length ? (
          lines.map((line) => <Said key={line.key} line={line} visit={visit} />)
        ) : (
          <p class="day">{say.quiet}</p>
        )}
      </div>
    </div>
  );
}

function Said({ line: { at, said }, visit }: { line: Line; visit: Visit }) {
  if (!said) return <p class="day">{say.gap}</p>;
  const { user_id: id = '', role, content } = said;
  const mine = id === me.value;
  return (
    <div class={`turn${mine ? ' mine' : ''}`}>
      {!mine && id && (
        <span class="whose">
          <PersonFace id={id} size={34} />
        </span>
      )}
      <div class="says">
        <div class="bubble" dir="auto" style={{ '--h': hue(id) }}>
          {!mine &&
            (id ? (
              <button
                class="by"
                aria-haspopup="menu"
                onClick={(e) =>
                  personMenu(e, visit, { user_id: id, kind: role === 'ADMIN' || role === 'OWNER' ? role : undefined })
                }
              >
                <span class="cut">{nameOf(person(id))}</span>
                {(role === 'ADMIN' || role === 'OWNER') && <span class="chip on">{say.kinds[role]}</span>}
              </button>
            ) : (
              <b class="by">{t.system}</b>
            ))}
          {content?.text ? <Words said={content.text} /> : <i class="soft">{say.custom}</i>}
          <time class="at">{clock(at)}</time>
        </div>
      </div>
    </div>
  );
}

/** Speak puts a text back into the field if it is refused, for nothing sends it again. */
function Speak({ visit }: { visit: Visit }) {
  const text = useSignal('');
  const { conversation_id, about, inside } = visit;
  const { status, until, room } = about.value!;
  useEffect(() => {
    if (!until) return;
    const timer = setTimeout(
      () => {
        about.value = { ...about.value, status: undefined, until: undefined };
      },
      Math.min(onDevice(until - serverNow()), 2 ** 31 - 1),
    );
    return () => clearTimeout(timer);
  }, [until]);
  if (status === 'MUTED')
    return (
      <p class="closed small soft" role="status">
        {until ? say.mutedUntil(sameDay(until, Date.now()) ? clock(until) : moment(until)) : say.muted}
      </p>
    );
  if (room?.muted_all && status !== 'ALLOWED' && !runs(visit))
    return (
      <p class="closed small soft" role="status">
        {say.allMuted}
      </p>
    );
  const ready = inside.value && text.value.trim();
  const submit = (e: Event) => {
    e.preventDefault();
    if (!ready) return;
    text.value = '';
    call('Rooms.Send', { conversation_id, content: { text: { text: ready } } }).catch((no: Refused) => {
      refusal.value = no.code === 'lost' ? t.offline : no.message;
      text.value = `${ready} ${text.value}`.trim();
    });
  };
  return (
    <form class="composer" onSubmit={submit}>
      <textarea
        class="text"
        id="write"
        rows={1}
        dir="auto"
        placeholder={t.message}
        aria-label={t.message}
        value={text.value}
        onInput={(e) => {
          text.value = e.currentTarget.value;
        }}
        onKeyDown={(e) => {
          if (e.key === 'Enter' && !e.shiftKey && !e.isComposing && !matchMedia('(pointer: coarse)').matches) submit(e);
        }}
      />
      <button class="icon send" aria-label={t.send} disabled={!ready}>
        <Icon name="send" />
      </button>
    </form>
  );
}
