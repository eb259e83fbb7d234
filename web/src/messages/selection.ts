// Messages that are chosen, to do something with all of them at once.

import { signal } from '@preact/signals';
import type { Message } from '../store/log.ts';

interface MessageSelection {
  conversation: number;
  messages: readonly Message[];
}
const chosen = signal<MessageSelection | undefined>(undefined);

/** selectedIn returns what is chosen in a conversation, in order; undefined: nobody is choosing there. */
export const selectedIn = (conversation: number) =>
  chosen.value?.conversation === conversation ? chosen.value.messages : undefined;

/** toggleSelected adds a message to those that are chosen, or takes it out. The first one begins it. */
export function toggleSelected(conversation: number, message: Message) {
  const there = selectedIn(conversation) ?? [];
  const rest = there.filter((m) => m.seq !== message.seq);
  chosen.value = {
    conversation,
    messages: rest.length < there.length ? rest : [...there, message].sort((a, b) => a.seq - b.seq),
  };
}

export const clearSelection = () => {
  chosen.value = undefined;
};

/** selectionHandlers has clicks and keys on a message choose it, before anything in the message hears of them. */
export function selectionHandlers(conversation: number, message: Message) {
  const there = selectedIn(conversation);
  if (!there) return undefined;
  const is = there.some((m) => m.seq === message.seq);
  const take = (event: Event) => {
    if (event instanceof KeyboardEvent && event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    event.stopPropagation();
    if (event.type !== 'contextmenu') toggleSelected(conversation, message);
  };
  return {
    'data-chosen': is,
    'aria-current': is,
    onClickCapture: take,
    onKeyDownCapture: take,
    onContextMenuCapture: take,
  } as const;
}
