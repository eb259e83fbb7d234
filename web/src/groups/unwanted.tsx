// A block keeps nobody out of a group. So the chat says when such a person reads along.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/link.ts';
import { Icon } from '../look/icons.tsx';
import type { Dialog } from '../store/dialog.ts';
import { nameOf, person } from '../store/state.ts';
import { hear } from '../store/sync.ts';
import { list, t } from '../text/all.ts';

/** Each question about members names ten people. Of somebody who has blocked very many, only the first are looked for. */
const [atOnce, most] = [10, 100];

async function blockedIn(conversation_id: number) {
  const ids = ((await call('Privacy.Blocked', { limit: most })).people ?? []).map((p) => p.user_id!);
  const here = [];
  while (ids.length) here.push(...(await call('Groups.GetMembers', { conversation_id, user_ids: ids.splice(0, atOnce) })).members ?? []);
  return here.map((m) => m.user_id!);
}

export function Unwanted({ dialog: d }: { dialog: Dialog }) {
  const ids = useSignal<readonly string[]>([]);
  useEffect(() => {
    if (!open.value) return;
    let [asking, again] = [false, false];
    const ask = async () => {
      again = true;
      if (asking) return;
      for (asking = true; again;) {
        again = false;
        ids.value = await blockedIn(d.conversation_id!).catch(() => ids.value); // The next connection asks again.
      }
      asking = false;
    };
    void ask();
    return hear(({ type, conversation }) => { if (/^Person(Unb|B)locked/.test(type) || (conversation === d.conversation_id && /^Members?(Joined|Left|Removed)/.test(type))) void ask(); });
  }, [open.value]);
  if (!ids.value.length) return null;
  return <p class="kept small" role="status"><Icon name="warn" small />{t.blockedHere(list(ids.value.slice(0, 3).map((id) => nameOf(person(id))), 'unit'))}</p>;
}
