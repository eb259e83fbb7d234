// The room screen. The user is in the room for as long as it is open.

import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { call, type KithError } from '../../api/socket.ts';
import { Avatar, hue, PersonAvatar } from '../../ui/avatar.tsx';
import { isSendKey } from '../../ui/appearance.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet } from '../../ui/sheet.tsx';
import { asText, applyInput, type RichText } from '../../components/text/entities.ts';
import { parseMarkdown } from '../../components/text/markdown.ts';
import { useTextTools } from '../../components/text/text-tools.tsx';
import { MessageText } from '../../components/text/message-text.tsx';
import { unformattedMenu } from '../../components/text/unformatted-menu.ts';
import { hasInteracted } from '../../ui/clickjacking.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { toDeviceDelay, serverNow } from '../../store/time.ts';
import { formatTime, formatDateTime, formatNumber, sameDay, t } from '../../i18n/index.ts';
import { enterRoom, isRoomAdmin, newRoomSession, type Line, type RoomSession } from './session.ts';
import { messageMenu, Settings, ParticipantsSheet } from './people.tsx';
import './rooms.css';
import { strings } from './strings.ts';
import { useDraft } from '../../components/form-drafts.ts';

/**
 * Room asks before joining if it was opened directly from a link. Otherwise another site could identify
 * its visitors by redirecting them to a room.
 */
export function Room({ conversation }: { conversation: number }) {
  const agreed = useSignal(hasInteracted);
  if (agreed.value) return <RoomView conversation={conversation} />;
  return (
    <section class="main-pane empty">
      <div class="empty-state grow pad">
        <Icon name="chats" />
        <h1>{strings.linkLeads}</h1>
        <p class="small soft">{strings.linkLeadsDescription}</p>
        <a class="button plain" href="#/">
          {t.backToChats}
        </a>
        <button
          class="button main"
          onClick={() => {
            agreed.value = true;
          }}
        >
          {strings.comeIn}
        </button>
      </div>
    </section>
  );
}

function RoomView({ conversation }: { conversation: number }) {
  const tries = useSignal(0);
  const visit = useMemo(() => newRoomSession(conversation), [conversation, tries.value]);
  const {
    about: { value: about },
    out: { value: out },
    inside,
  } = visit;
  useEffect(() => (out ? closeSheet() : enterRoom(visit)), [visit, out]);
  if (out) {
    return (
      <section class="main-pane empty">
        <div class="empty-state grow pad" role="alert">
          <Icon name="chats" />
          <h1>{strings.out[out.why]}</h1>
          {out.sentence && <p class="small soft">{out.sentence}</p>}
          {out.why !== 'gone' && (
            <button
              class="button"
              onClick={() => {
                tries.value++;
              }}
            >
              {strings.again}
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
      <section class="main-pane empty">
        <div class="empty-state grow">
          <p class="soft">{strings.entering}</p>
          <a class="button plain" href="#/">
            {t.backToChats}
          </a>
        </div>
      </section>
    );
  const { name = '', announcement } = about.room;
  return (
    <section class="main-pane rooms" aria-label={name}>
      <header class="bar">
        <span class="title grow">
          <Avatar id={conversation} name={name} size={38} shape="group" />
          <span class="grow">
            <h1 class="headline">
              <span class="truncate" dir="auto">
                {name}
              </span>
            </h1>
            <p class="small soft truncate">
              {inside.value ? strings.here(formatNumber(about.people ?? 1)) : strings.entering}
            </p>
          </span>
        </span>
        <button
          class="icon"
          aria-label={strings.who}
          title={strings.who}
          onClick={() => openSheet(() => <ParticipantsSheet visit={visit} />)}
        >
          <Icon name="people" />
        </button>
        <button
          class="icon"
          aria-label={strings.manage}
          title={strings.manage}
          onClick={() => openSheet(() => <Settings visit={visit} />)}
        >
          <Icon name="settings" />
        </button>
        <a class="button" href="#/">
          {strings.leave}
        </a>
      </header>
      <p class="chat-notice small soft">
        <Icon name="once" small />
        {strings.notKept}
      </p>
      {announcement && (
        <p class="chat-notice small announcement" dir="auto" tabIndex={0}>
          <Icon name="megaphone" small />
          {announcement}
        </p>
      )}
      <RoleOffer visit={visit} />
      <Lines visit={visit} />
      <RoomComposer visit={visit} />
    </section>
  );
}

/** RoleOffer prompts the user to accept or decline a role that the owner has offered. */
function RoleOffer({ visit: { conversation_id, about } }: { visit: RoomSession }) {
  const role = about.value!.offered;
  if (role !== 'ADMIN' && role !== 'OWNER') return null;
  const answer = (accept?: typeof role) => () => {
    enqueue('Rooms.AnswerOffer', { conversation_id, accept }).catch(() => {
      about.value = { ...about.value, offered: undefined };
    });
    document.getElementById('write')?.focus();
  };
  return (
    <div class="chat-notice small role-offer" role="status">
      <p>{strings.offers[role]}</p>
      <button class="button little" onClick={answer()}>
        {strings.decline}
      </button>
      <button class="button little main" onClick={answer(role)}>
        {strings.accept}
      </button>
    </div>
  );
}

/** Lines renders the messages, and scrolls to new ones unless the user has scrolled up. */
function Lines({ visit }: { visit: RoomSession }) {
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
          lines.map((line) => <MessageLine key={line.key} line={line} visit={visit} />)
        ) : (
          <p class="day">{strings.quiet}</p>
        )}
      </div>
    </div>
  );
}

function MessageLine({ line: { at, said }, visit }: { line: Line; visit: RoomSession }) {
  if (!said) return <p class="day">{strings.gap}</p>;
  const { user_id: id = '', role, content } = said;
  const mine = id === me.value;
  const openMenu = (e: Event) =>
    messageMenu(e, visit, { user_id: id, kind: role === 'ADMIN' || role === 'OWNER' ? role : undefined }, content);
  return (
    <div class={`message-group${mine ? ' mine' : ''}`}>
      {!mine && id && (
        <span class="author-avatar">
          <PersonAvatar id={id} size={34} />
        </span>
      )}
      <div class="message-stack">
        {/* biome-ignore lint/a11y/noStaticElementInteractions: the author button opens the same menu */}
        <div class="bubble" dir="auto" style={{ '--h': hue(id) }} onContextMenu={!mine && id ? openMenu : undefined}>
          {!mine &&
            (id ? (
              <button class="by" aria-haspopup="menu" onClick={openMenu}>
                <span class="truncate">{nameOf(person(id))}</span>
                {(role === 'ADMIN' || role === 'OWNER') && <span class="chip on">{strings.kinds[role]}</span>}
              </button>
            ) : (
              <b class="by">{t.system}</b>
            ))}
          {content?.text ? <MessageText said={content.text} /> : <i class="soft">{strings.custom}</i>}
          <time class="timestamp">{formatTime(at)}</time>
        </div>
      </div>
    </div>
  );
}

/** RoomComposer restores the text if sending fails, because room messages are not retried. */
function RoomComposer({ visit }: { visit: RoomSession }) {
  const draft = useDraft<RichText>(`room message ${visit.conversation_id}`, 'text', { text: '' });
  const field = useRef<HTMLTextAreaElement>(null);
  const tools = useTextTools(field, draft.value, (next) => {
    draft.value = next;
  });
  const { conversation_id, about, inside } = visit;
  const { status, until, room } = about.value!;
  useEffect(() => {
    if (!until) return;
    const timer = setTimeout(
      () => {
        about.value = { ...about.value, status: undefined, until: undefined };
      },
      Math.min(toDeviceDelay(until - serverNow()), 2 ** 31 - 1),
    );
    return () => clearTimeout(timer);
  }, [until]);
  if (status === 'MUTED')
    return (
      <p class="closed small soft" role="status">
        {until
          ? strings.mutedUntil(sameDay(until, serverNow()) ? formatTime(until) : formatDateTime(until))
          : strings.muted}
      </p>
    );
  if (room?.muted_all && status !== 'ALLOWED' && !isRoomAdmin(visit))
    return (
      <p class="closed small soft" role="status">
        {strings.allMuted}
      </p>
    );
  const ready = inside.value && draft.value.text.trim();
  const submit = (e: Event, parse = parseMarkdown) => {
    e.preventDefault();
    if (!ready) return;
    const text = asText(parse(draft.value));
    draft.value = { text: '' };
    call('Rooms.Send', { conversation_id, content: { text } }).catch((error: KithError) => {
      lastError.value = error.message;
      draft.value = { text: `${ready} ${draft.value.text}`.trim() };
    });
  };
  return (
    <form class="composer" onSubmit={submit}>
      {tools.view}
      <textarea
        class="text"
        id="write"
        rows={1}
        dir="auto"
        placeholder={t.message}
        aria-label={t.message}
        aria-activedescendant={tools.active}
        ref={field}
        value={draft.value.text}
        onInput={(e) => {
          draft.value = applyInput(draft.value, e.currentTarget.value, e.currentTarget.selectionStart);
        }}
        onKeyDown={(e) => {
          if (tools.keys(e)) return;
          if (isSendKey(e)) submit(e);
        }}
      />
      <button class="icon send" aria-label={t.send} disabled={!ready} onContextMenu={unformattedMenu(submit)}>
        <Icon name="send" />
      </button>
    </form>
  );
}
