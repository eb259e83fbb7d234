// Groups consecutive messages from one sender under a single avatar, if they are less than 5 minutes
// apart.

import { Fragment, type ComponentChildren } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import type { GroupActivity } from '@kith/sdk/types';
import { hasPosts, isService, type Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import type { OutboxItem } from '../../store/outbox.ts';
import { log, me, nameOf, person } from '../../store/state.ts';
import { useReadThrough, wasRead } from '../../components/read-status.tsx';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { sameDay, t } from '../../i18n/index.ts';
import { authorOf, importedName } from '../../store/titles.ts';
import { Bubble, UnsentMessage } from './bubble.tsx';
import { DateButton } from './dates.tsx';
import { isThread } from '../../store/threads.ts';
import { activityRows, chatIntros, firstSteps, unreadRows } from '../../slots/chat.ts';
import { authorHandlers } from '../../slots/message.ts';
import { openPerson } from '../../slots/people.ts';

const pause = 5 * 60_000;

/**
 * UnreadRange describes the messages that were unread when the chat was opened. Their divider stays until
 * the chat is closed.
 */
export interface UnreadRange {
  after: number;
  count: number;
}

interface Props {
  dialog: Dialog;
  rows: Message[];
  activity?: GroupActivity[];
  unsent: OutboxItem<'Messages.Send'>[];
  fresh?: UnreadRange;
}

export function MessageGroups({ dialog, rows, activity = [], unsent, fresh }: Props) {
  // Every event replaces the dialog. Memoize it, so that bubbles rerender only when a field that they use
  // changes.
  const d = useMemo(() => dialog, [dialog.conversation_id, dialog.info, dialog.peer, dialog.side]);
  const through = useReadThrough(
    dialog,
    rows.findLast((m) => m.by === me.value),
    true,
  );
  const keyOf = useKeys();
  const out: ComponentChildren[] = [];
  const group = !d.peer;
  const signed = (m: Message) => group && !m.body.system && (m.by || !hasPosts(d));
  const line = fresh
    ? rows.findIndex((m) => m.seq > fresh.after && m.by !== me.value && !m.body.revoked && !m.body.imported)
    : -1;
  let lastAt = 0;
  const showDay = (at: number, seq: number) => {
    if (!sameDay(lastAt, at))
      out.push(
        <li class="day" key={`day ${seq}`}>
          <DateButton conversation={d.conversation_id!} at={at} />
        </li>,
      );
    lastAt = at;
  };
  // A chat's creation precedes its imported messages in the log, but has a later date.
  const importedThrough = rows.findLast((m) => m.body.imported)?.seq ?? 0;
  const changes = activity.filter(({ seq = 0 }) => seq > importedThrough); // The changes that are not rendered yet.
  const changedBefore = (seq: number) => (changes[0]?.seq ?? Infinity) < seq;
  const showActivity = (before: number) => {
    while (changedBefore(before)) {
      const { at = 0, seq = 0 } = changes[0]!;
      const items = [changes.shift()!];
      while (changedBefore(before) && sameDay(at, changes[0]!.at!)) items.push(changes.shift()!);
      showDay(at, seq);
      out.push(<Fragment key={seq}>{activityRows.first(d, items)}</Fragment>);
    }
  };
  for (let i = 0; i < rows.length;) {
    const first = rows[i]!;
    showActivity(first.seq);
    showDay(first.at, first.seq);
    if (i === line)
      out.push(
        <li class="new" key="new">
          {t.newMessages(fresh!.count)}
        </li>,
      );
    if (i === line) out.push(<Fragment key="unread">{unreadRows.render(d, fresh!.after, fresh!.count)}</Fragment>);
    let end = i + 1;
    while (end < rows.length && end !== line && goesOn(rows[end - 1]!, rows[end]!) && !changedBefore(rows[end]!.seq))
      end++;
    const turn = rows.slice(i, end);
    const mine = first.by === me.value;
    const last = end === rows.length && mine && !changes.length ? unsent : [];
    out.push(
      <li
        class={
          mine
            ? 'message-group mine'
            : first.body.system && !isService(d)
              ? 'message-group no-avatar system'
              : signed(first)
                ? 'message-group'
                : 'message-group no-avatar'
        }
        key={keyOf(turn)}
      >
        {!mine && signed(first) && <AuthorAvatar dialog={d} message={first} />}
        <div class="message-stack">
          {turn.map((m, n) => (
            <Bubble
              key={m.seq}
              dialog={d}
              message={m}
              named={!mine && group && n === 0}
              read={wasRead(d, m, through)}
            />
          ))}
          {last.map((s) => (
            <UnsentMessage key={s.id} sending={s} />
          ))}
        </div>
      </li>,
    );
    i = end;
  }
  const endsWithOwn = rows.at(-1)?.by === me.value && !changes.length;
  showActivity(Infinity);
  if (unsent.length && !endsWithOwn) {
    out.push(
      <li class="message-group mine" key="unsent">
        <div class="message-stack">
          {unsent.map((s) => (
            <UnsentMessage key={s.id} sending={s} />
          ))}
        </div>
      </li>,
    );
  }
  if (!rows.length && !unsent.length && !dialog.state?.last) {
    const intro = chatIntros.first(d);
    const steps = firstSteps.first(d);
    if (intro) out.unshift(<Fragment key="intro">{intro}</Fragment>);
    if (steps) out.push(<Fragment key="steps">{steps}</Fragment>);
  }
  if (!out.length && isThread(d))
    return log(d.conversation_id!).value.before ? null : <li class="day">{t.noReplies}</li>;
  if (!out.length && !dialog.state?.last) return <li class="day">{t.nothingSaid}</li>;
  return <>{out}</>;
}

/**
 * useKeys gives each message group a key that stays stable as messages are added or removed at either end.
 * A new key would remount the group, losing focus and stopping playback.
 */
function useKeys() {
  const keys = useRef(new Map<number, object>()); // Group keys by message seq.
  const [old, now, taken] = [keys.current, (keys.current = new Map()), new Set()];
  return (turn: Message[]) => {
    const key = turn.map((m) => old.get(m.seq)).find((k) => k && !taken.has(k)) ?? {};
    taken.add(key);
    for (const m of turn) now.set(m.seq, key);
    return key;
  };
}

function AuthorAvatar({ dialog: d, message }: { dialog: Dialog; message: Message }) {
  const { by: id = '' } = message;
  const avatar = <PersonAvatar id={id} importedName={importedName(message)} size={34} />;
  const openAuthor = authorHandlers.first(d, message);
  if (openAuthor)
    return (
      <button class="author-avatar" tabIndex={-1} aria-label={authorOf(d, message)} onClick={openAuthor}>
        {avatar}
      </button>
    );
  if (!id) return <span class="author-avatar">{avatar}</span>;
  return (
    <button
      class="author-avatar"
      tabIndex={-1}
      aria-label={t.profileOf(nameOf(person(id)))}
      onClick={() => void openPerson(id)}
    >
      {avatar}
    </button>
  );
}

const goesOn = (a: Message, b: Message) =>
  a.by === b.by &&
  a.body.imported?.author === b.body.imported?.author &&
  importedName(a) === importedName(b) &&
  a.body.system === b.body.system &&
  b.at - a.at < pause &&
  sameDay(a.at, b.at);
