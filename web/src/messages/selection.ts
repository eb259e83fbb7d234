// Messages that are chosen, to do something with all of them at once.

import { signal } from '@preact/signals';
import type { Message } from '../store/log.ts';

interface Chosen {
  conversation: number;
  messages: readonly Message[];
}
const chosen = signal<Chosen | undefined>(undefined);

/** chosenIn returns what is chosen in a conversation, in order; undefined: nobody is choosing there. */
export const chosenIn = (conversation: number) =>
  chosen.value?.conversation === conversation ? chosen.value.messages : undefined;

/** choose adds a message to those that are chosen, or takes it out. The first one begins it. */
export function choose(conversation: number, message: Message) {
  const there = chosenIn(conversation) ?? [];
  const rest = there.filter((m) => m.seq !== message.seq);
  chosen.value = {
    conversation,
    messages: rest.length < there.length ? rest : [...there, message].sort((a, b) => a.seq - b.seq),
  };
}

export const stopChoosing = () => {
  chosen.value = undefined;
};

/** choosing has clicks and keys on a message choose it, before anything in the message hears of them. */
export function choosing(conversation: number, message: Message) {
  const there = chosenIn(conversation);
  if (!there) return undefined;
  const is = there.some((m) => m.seq === message.seq);
  const take = (event: Event) => {
    if (event instanceof KeyboardEvent && event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    event.stopPropagation();
    if (event.type !== 'contextmenu') choose(conversation, message);
  };
  return {
    'data-chosen': is,
    'aria-current': is,
    onClickCapture: take,
    onKeyDownCapture: take,
    onContextMenuCapture: take,
  } as const;
}
