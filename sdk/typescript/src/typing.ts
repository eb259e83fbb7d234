import { signal } from '@preact/signals-core';
import type { Core } from './core.ts';

/** How long a typing indicator lasts, in ms, unless the user's message arrives first. */
const typingTimeout = 6000;

/** trackTyping returns a reactive function that lists the other users who are typing in a chat. */
export function trackTyping({ store, sync, timers }: Core): (conversation: number) => string[] {
  const typing = signal<readonly { conversation: number; user: string; cancel(): void }[]>([]);

  sync.onEvent((event) => {
    if (event.type !== 'Typed' && event.type !== 'MessageSent') return;
    const { conversation, by: user } = event;
    if (!conversation || !user || user === store.me.value) return;
    let entry = typing.value.find((e) => e.conversation === conversation && e.user === user);
    const remove = () => {
      if (entry) typing.value = typing.value.filter((e) => e !== entry);
    };
    entry?.cancel();
    if (event.type === 'MessageSent' || event.body.activity === 'IDLE') return remove();
    const cancel = timers.after(typingTimeout, remove);
    if (entry) entry.cancel = cancel;
    else typing.value = [...typing.value, (entry = { conversation, user, cancel })];
  });

  return (conversation) => typing.value.filter((e) => e.conversation === conversation).map((e) => e.user);
}
