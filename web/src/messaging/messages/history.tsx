// The virtualized message list. It renders a sliding window of messages and keeps the scroll position
// stable as the window moves.

import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import type { Content } from '@kith/sdk/types';
import type { Dialog } from '../../store/dialog.ts';
import { messagesOf, type Log } from '@kith/sdk/log';
import type { OutboxItem } from '../../store/outbox.ts';
import { pendingMessages } from '../../store/pending-messages.ts';
import { me } from '../../store/state.ts';
import { catchingUp, reactions, trackConversation } from '../../store/sync.ts';
import { refOf } from '../../store/message-content.ts';
import { useActivity } from './activity.ts';
import { moveFocusSideways } from '../../ui/keyboard.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { modalCount } from '../../ui/sheet.tsx';
import { panelCoversChat } from '../../ui/side-panel.tsx';
import { route } from '../../route.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { FloatingDate } from './dates.tsx';
import { MessageGroups } from './message-groups.tsx';
import { useGestures } from './quick-actions.tsx';
import { HistoryView } from './view.ts';
import { isThread } from '../../store/threads.ts';
import { lastRows } from '../../slots/chat.ts';
import { useThreadCounts } from './thread-link.tsx';

export function History({ dialog: d, seq }: { dialog: Dialog; seq?: number }) {
  const conversation = d.conversation_id!;
  const box = useRef<HTMLDivElement>(null);
  const view = useMemo(() => new HistoryView(conversation), [conversation]);
  useEffect(() => trackConversation(conversation, view.elsewhere), [view, d.info?.large]);
  useLayoutEffect(() => view.begin(box.current!, Boolean(seq)), [view]);
  useLayoutEffect(() => {
    if (seq) view.jump(seq);
  }, [view, seq, route.value]);
  useEffect(() => view.readElsewhere(Boolean(seq)), [view, d.state?.read]);
  const rows = view.shown();
  const unsent = view.atNow() ? onTheWay(conversation, view.log()) : [];
  const atStart = !view.log().before && rows[0]?.seq === messagesOf(view.log())[0]?.seq;
  const activity = useActivity(
    d,
    atStart ? 0 : (rows[0]?.seq ?? Infinity),
    view.atNow() ? Infinity : (rows.at(-1)?.seq ?? 0),
  );
  const written = pendingMessages(conversation).at(-1)?.at ?? 0;
  useEffect(() => view.wrote(written), [view, written]);
  useLayoutEffect(() => view.settle());
  void [connected.value, catchingUp.value, modalCount.value, panelCoversChat()]; // Subscribe, so that changes rerun view.settle().
  const seqs = rows.map((m) => m.seq);
  useEffect(() => reactions.keepLoaded(conversation, () => seqs), [conversation, seqs.join()]);
  useGestures(box, d, rows);
  useThreadCounts(d, view.log(), rows, view.atNow());
  const [past, unread] = [view.past.value, d.state?.unread ?? 0];
  const mayHaveMentions = isEncrypted(conversation) ? unread > 0 && !d.peer : Boolean(d.state?.mentions);
  return (
    <div class="history">
      <div
        class="scroll"
        tabIndex={0}
        role="log"
        aria-label={isThread(d) ? t.replies : t.messages}
        ref={box}
        onScroll={() => view.scrolled()}
        onKeyDown={walk}
      >
        <ol class="log" data-protected={d.info?.protected || undefined}>
          <MessageGroups dialog={d} rows={rows} activity={activity} unsent={unsent} fresh={view.fresh} />
          <Lazy
            load={() => import('./streams.tsx')}
            name="Streams"
            props={{ dialog: d, isShown: view.atNow() }}
            quiet
          />
          {view.atNow() && lastRows.render(d, rows)}
        </ol>
      </div>
      <FloatingDate conversation={conversation} scrolledTo={view.scrolledTo} />
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: handles events that bubble from its buttons */}
      {/* biome-ignore lint/a11y/noStaticElementInteractions: handles events that bubble from its buttons */}
      <div class="jump-buttons" onClick={() => box.current!.focus({ preventScroll: true })}>
        {mayHaveMentions && (
          <Lazy
            load={() => import('./mention-button.tsx')}
            name="MentionButton"
            props={{ dialog: d, jump: (to: number) => view.jump(to) }}
            quiet
          />
        )}
        {past && <JumpButton to="up" unread={unread} go={() => view.up()} />}
        {view.far.value && <JumpButton to="down" unread={past ? 0 : unread} go={() => view.down()} />}
      </div>
    </div>
  );
}

/** JumpButton scrolls up to the first unread message or down to the latest message. */
function JumpButton({ to, unread, go }: { to: 'up' | 'down'; unread: number; go: () => void }) {
  return (
    <button class="icon" data-to={to} aria-label={unread ? t.newMessages(unread) : t.toNewest} onClick={go}>
      <Icon name="down" />
      {unread > 0 && <span class="badge">{formatNumber(unread)}</span>}
    </button>
  );
}

/** walk moves focus between messages with the arrow keys. */
function walk(event: KeyboardEvent) {
  if (moveFocusSideways(event) || event.altKey || (event.key !== 'ArrowUp' && event.key !== 'ArrowDown')) return;
  const items = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('[data-item]')];
  const now = items.indexOf(document.activeElement!.closest<HTMLElement>('[data-item]')!);
  const { bottom } = (event.currentTarget as HTMLElement).getBoundingClientRect();
  const next =
    now < 0
      ? items.findLast((el) => el.getBoundingClientRect().top < bottom)
      : items[now + (event.key === 'ArrowUp' ? -1 : 1)];
  next?.focus({ preventScroll: true });
  next?.scrollIntoView({ block: 'nearest' });
  event.preventDefault();
}

/**
 * onTheWay returns the pending messages that are not yet in the log. After a reconnect, a message can
 * appear in the log before its send is acknowledged.
 */
function onTheWay(conversation: number, log: Log): OutboxItem<'Messages.Send'>[] {
  const what = (content?: Content) => content?.text?.text ?? refOf(content);
  const said = (s: OutboxItem<'Messages.Send'>) =>
    messagesOf(log).some(
      (m) => m.by === me.value && m.seq > (s.afterSeq ?? Infinity) && what(m.body.content) === what(s.request.content),
    );
  return pendingMessages(conversation).filter((s) => s.error || !said(s));
}
