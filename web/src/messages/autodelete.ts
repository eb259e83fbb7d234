// After how many seconds the new messages of a conversation delete themselves.

import { useEffect } from 'preact/hooks';
import { call, open } from '../api/link.ts';
import { autoDelete } from '../store/outbox.ts';
import { hear } from '../store/sync.ts';

/** useAutoDelete keeps the time up to date. 0: never; undefined: the server has not said it yet. */
export function useAutoDelete(conversation_id: number) {
  const seconds = autoDelete(conversation_id);
  useEffect(() => {
    if (!open.value) return;
    const ask = () => void call('Timers.AutoDelete', { conversation_id }).then((r) => { seconds.value = r.seconds ?? 0; }, () => {}); // The next connection asks again.
    ask();
    return hear((event) => {
      if (event.type === 'AutoDeleteChanged' && event.conversation === conversation_id) ask(); // An older answer may be on its way.
      // A closed side hears of no change. The screen opens it at once, but the conversation answers only after this event.
      if (event.type === 'DialogJoined' && event.body.conversation_id === conversation_id) ask();
    });
  }, [conversation_id, open.value]);
  return seconds;
}

hear((event) => { if (event.type === 'AutoDeleteChanged') autoDelete(event.conversation!).value = event.body.seconds ?? 0; });
