// A block keeps nobody out of a group. So the chat says when such a person reads along.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/link.ts';
import { Icon } from '../look/icons.tsx';
import type { Dialog } from '../store/dialog.ts';
import { nameOf, person } from '../store/state.ts';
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
  useEffect(() => { if (open.value) blockedIn(d.conversation_id!).then((now) => { ids.value = now; }, () => {}); }, [d.info?.members, open.value]); // The next connection asks again.
  if (!ids.value.length) return null;
  return <p class="kept small" role="status"><Icon name="warn" small />{t.blockedHere(list(ids.value.slice(0, 3).map((id) => nameOf(person(id))), 'unit'))}</p>;
}
