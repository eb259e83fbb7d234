// Shortcuts to reply and react: buttons on hover, a double click, and touch gestures. All of these actions are also
// in the message's menu, which is how keyboard users reach them.

import type { RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { Message } from '@kith/sdk/log';
import { t } from '../../i18n/index.ts';
import { hasPosts, isService, type Dialog } from '../../store/dialog.ts';
import { may } from '../../store/permissions.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeMenu, openMenu } from '../../ui/menu.tsx';
import { replyTo } from './composer.tsx';
import { pickEmoji } from './pick-emoji.ts';
import { react } from './reactions.tsx';
import { selectedIn } from './selection.ts';
import { canStartThread } from './thread-link.tsx';
import { navigate, toThread } from '../../route.ts';

const quickEmoji = ['👍', '❤️', '😂', '😮', '😢', '🙏'];
const doubleTapEmoji = '❤️';

export const canReply = (d: Dialog) => !d.visitor && may(d, 'send');
export const canReact = (d: Dialog) => may(d, 'react') && !isService(d);

interface Props {
  dialog: Dialog;
  message: Message;
}

interface HoverAction {
  icon: IconName;
  name: string;
  act: (event: Event) => void;
}

export const threadAction = (d: Dialog, { seq }: Message) => ({
  icon: 'thread' as const,
  name: hasPosts(d) ? t.leaveComment : t.replyInThread,
  act: () => navigate(toThread(d.conversation_id!, seq)),
});

/** A list below this width, in px, has no room beside a long message. */
const minWideList = 720;

/** markNarrow stands in for a container query, which would break scrolling in WebKit. See `.history` in kith.css. */
function markNarrow(actions: HTMLElement | null): void {
  actions?.toggleAttribute('data-narrow', (actions.closest('.history')?.clientWidth ?? minWideList) < minWideList);
}

/** HoverActions renders the buttons beside the message under the mouse. */
export function HoverActions({ dialog: d, message }: Props) {
  const actions: (HoverAction | false)[] = [
    canReact(d) && {
      icon: 'smile',
      name: t.addReaction,
      act: (e) => openMenu(e, t.addReaction, [], <QuickReactions dialog={d} message={message} />),
    },
    canReply(d) && { icon: 'reply', name: t.reply, act: () => replyTo(d.conversation_id!, message) },
    canStartThread(d) && threadAction(d, message),
  ];
  return (
    <span class="hover-actions" ref={markNarrow}>
      {actions.map(
        (a) =>
          a && (
            <button key={a.name} class="icon" tabIndex={-1} title={a.name} aria-label={a.name} onClick={a.act}>
              <Icon name={a.icon} small />
            </button>
          ),
      )}
    </span>
  );
}

/** QuickReactions is the row of emoji at the top of a menu. */
export function QuickReactions({ dialog: d, message }: Props) {
  const choose = (emoji: string) => react(d.conversation_id!, message.seq, emoji);
  return (
    <div class="quick">
      {quickEmoji.map((emoji, i) => (
        <button
          key={emoji}
          data-item={i ? undefined : true}
          autofocus={!i}
          aria-label={t.reactWith(emoji)}
          onClick={() => {
            closeMenu();
            choose(emoji);
          }}
        >
          {emoji}
        </button>
      ))}
      <button aria-label={t.moreEmoji} onClick={(e) => void pickEmoji(e, choose)}>
        <Icon name="down" />
      </button>
    </div>
  );
}

/** useGestures handles double clicks, swipes and double taps in a message list. */
export function useGestures(box: RefObject<HTMLElement | null>, dialog: Dialog, rows: Message[]) {
  const latest = useRef({ dialog, rows });
  latest.current = { dialog, rows };
  useEffect(() => {
    const list = box.current!;
    const conversation = dialog.conversation_id!;
    const messageOf = (bubble: HTMLElement) => latest.current.rows.find((m) => m.seq === Number(bubble.dataset.seq));
    const actions = {
      bubbleAt: (event: MouseEvent) => (selectedIn(conversation) ? undefined : bubbleInRow(event)),
      canReply: () => canReply(latest.current.dialog),
      reply(bubble: HTMLElement) {
        const message = messageOf(bubble);
        if (message && actions.canReply()) replyTo(conversation, message);
      },
      react(bubble: HTMLElement) {
        if (canReact(latest.current.dialog)) react(conversation, Number(bubble.dataset.seq), doubleTapEmoji);
      },
    };
    const stop = new AbortController();
    const { signal } = stop;
    let pointerType = '';
    const notePointer = (event: PointerEvent) => {
      pointerType = event.pointerType;
    };
    const replyOnDoubleClick = (event: MouseEvent) => {
      const isTaken = (event.target as Element).closest('.message-text, a, button, input'); // Text selects a word.
      const bubble = pointerType === 'mouse' && !isTaken && actions.bubbleAt(event);
      if (bubble) actions.reply(bubble);
    };
    list.addEventListener('pointerdown', notePointer, { signal });
    list.addEventListener('dblclick', replyOnDoubleClick, { signal });
    if (navigator.maxTouchPoints || matchMedia('(any-pointer: coarse)').matches)
      import('./gestures.ts').then(
        ({ listenForGestures }) => signal.aborted || signal.addEventListener('abort', listenForGestures(list, actions)),
        () => {}, // Offline before the first use. The menu still works.
      );
    return () => stop.abort();
  }, [dialog.conversation_id]);
}

/** bubbleInRow returns the message at the pointer's height. The space beside a short message belongs to it. */
function bubbleInRow({ target, clientY }: MouseEvent): HTMLElement | undefined {
  const group = (target as Element).closest('.message-group');
  return [...(group?.querySelectorAll<HTMLElement>('.bubble[data-seq]:not(.gone)') ?? [])].find((bubble) => {
    const { top, bottom } = bubble.getBoundingClientRect();
    return top <= clientY && clientY <= bottom;
  });
}
