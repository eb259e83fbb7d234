// Multi-select state for bulk message actions.

import { signal } from '@preact/signals';
import type { Message } from '@kith/sdk/log';

interface MessageSelection {
  conversation: number;
  messages: readonly Message[];
}
const chosen = signal<MessageSelection | undefined>(undefined);

/**
 * selectedIn returns the selected messages in seq order, or undefined if the conversation is not in
 * selection mode.
 */
export const selectedIn = (conversation: number) =>
  chosen.value?.conversation === conversation ? chosen.value.messages : undefined;

/** toggleSelected selects or deselects a message, entering selection mode if needed. */
export function toggleSelected(conversation: number, message: Message) {
  const existing = selectedIn(conversation) ?? [];
  const rest = existing.filter((m) => m.seq !== message.seq);
  chosen.value = {
    conversation,
    messages: rest.length < existing.length ? rest : [...existing, message].sort((a, b) => a.seq - b.seq),
  };
}

export const clearSelection = () => {
  chosen.value = undefined;
};

/**
 * selectionHandlers returns a bubble's props in selection mode. The handlers use the capture phase, so a
 * click toggles the selection instead of activating a link or button.
 */
export function selectionHandlers(conversation: number, message: Message) {
  const existing = selectedIn(conversation);
  if (!existing) return undefined;
  const is = existing.some((m) => m.seq === message.seq);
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
