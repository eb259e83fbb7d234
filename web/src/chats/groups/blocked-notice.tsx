// Warns when a blocked user is in the group, because blocking does not stop them from reading it.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { Icon } from '../../ui/icons.tsx';
import { blocked } from '../../store/blocked.ts';
import type { Dialog } from '../../store/dialog.ts';
import { nameOf, person } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { formatList, t } from '../../i18n/index.ts';

/** Look up 10 users per request, and check only the 100 most recently blocked. */
const [atOnce, max] = [10, 100];

async function membersAmong(conversation_id: number, ids: string[]) {
  const here = [];
  while (ids.length)
    here.push(
      ...((await call('Groups.GetMembers', { conversation_id, user_ids: ids.splice(0, atOnce) })).members ?? []),
    );
  return here.map((m) => m.user_id!);
}

/** useBlockedMembers returns the members of a group whom the user has blocked. */
export function useBlockedMembers(d: Dialog): string[] {
  const requested = useSignal<readonly string[]>([]);
  const moved = useSignal(new Map<string, boolean>()); // Joins (true) and departures (false) since the lookup.
  const all = blocked.value.map((b) => b.user_id!);
  useEffect(() => {
    if (!connected.value) return;
    let current = true;
    moved.value = new Map();
    membersAmong(d.conversation_id!, all.slice(0, max)).then(
      (here) => {
        if (current) requested.value = here;
      },
      () => {},
    ); // Retried on reconnect.
    const stop = onEvent((event) => {
      if (event.conversation !== d.conversation_id) return;
      const note = (id = '', here = true) => {
        if (all.includes(id)) moved.value = new Map(moved.value).set(id, here);
      };
      if (event.type === 'MembersJoined') for (const id of event.body.user_ids ?? []) note(id);
      if (event.type === 'MemberJoined' || event.type === 'MemberLeft' || event.type === 'MemberRemoved')
        note(event.body.user_id, event.type === 'MemberJoined');
    });
    return () => {
      current = false;
      stop();
    };
  }, [d.conversation_id, connected.value, all.join()]);
  return all.filter((id) => moved.value.get(id) ?? requested.value.includes(id));
}

export function BlockedMemberNotice({ dialog }: { dialog: Dialog }) {
  const ids = useBlockedMembers(dialog);
  if (!ids.length) return null;
  return (
    <p class="chat-notice small" role="status">
      <Icon name="warn" small />
      {t.blockedHere(
        formatList(
          ids.slice(0, 3).map((id) => nameOf(person(id))),
          'unit',
        ),
      )}
    </p>
  );
}
