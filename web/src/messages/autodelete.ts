// After how many seconds the new messages of a conversation delete themselves.

import { useEffect } from 'preact/hooks';
import { call, open } from '../api/link.ts';
import { each } from '../store/each.ts';
import { dialogs } from '../store/state.ts';
import { hear } from '../store/sync.ts';

const known = each<number | undefined>(undefined);

/** useAutoDelete keeps the time up to date. 0: never; undefined: the server has not said it yet. */
export function useAutoDelete(conversation_id: number) {
  const seconds = known(conversation_id);
  const side = dialogs.value.get(conversation_id)?.side; // A closed side hears of no change.
  useEffect(() => {
    if (open.value) call('Timers.AutoDelete', { conversation_id }).then((r) => { seconds.value = r.seconds ?? 0; }, () => {}); // The next connection asks again.
  }, [conversation_id, open.value, side]);
  return seconds;
}

hear((event) => { if (event.type === 'AutoDeleteChanged') known(event.conversation!).value = event.body.seconds ?? 0; });
