// Typing indicators. Each expires after 6 seconds, or when the user's message arrives.

import { signal } from '@preact/signals';
import { me } from '../store/state.ts';
import { onEvent } from '../store/sync.ts';

const holds = 6000;
const typing = signal<ReadonlyMap<number, ReadonlyMap<string, number>>>(new Map());

/** typingIn returns the IDs of the users typing in a conversation. */
export const typingIn = (conversation: number) => [...(typing.value.get(conversation)?.keys() ?? [])];

onEvent((event) => {
  if (!event.conversation || !('by' in event) || !event.by || event.by === me.value) return;
  if (event.type === 'Typed' && event.body.activity !== 'IDLE') {
    const until = Date.now() + holds;
    set(event.conversation, event.by, until);
    const { conversation, by } = event;
    setTimeout(() => {
      if (typing.value.get(conversation)?.get(by) === until) set(conversation, by);
    }, holds);
  } else if (event.type === 'Typed' || event.type === 'MessageSent') set(event.conversation, event.by);
});

function set(conversation: number, user: string, until?: number) {
  const there = typing.value.get(conversation);
  if (!until && !there?.has(user)) return;
  const next = new Map(there);
  if (until) next.set(user, until);
  else next.delete(user);
  typing.value = new Map(typing.value).set(conversation, next);
}
