// Lists banned users and lets moderators unban them.

import { call } from '../../api/socket.ts';
import type { BannedUser } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { enqueue } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatFutureTime, formatShortTime, t } from '../../i18n/index.ts';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';

export function RemovedMembers({ conversation: conversation_id }: { conversation: number }) {
  const { items, end, again } = usePagedQuery(
    async (cursor) => {
      const { users = [], cursor: next } = await call('Groups.Bans', { conversation_id, cursor });
      return { items: users, cursor: next };
    },
    (page) => page.items,
    (event) => event.type === 'MemberRemoved' && event.conversation === conversation_id,
    (user) => user.user_id,
    { showsRefusal: true },
  );
  const allow = (user: BannedUser) => {
    const before = items.value;
    items.value = before?.filter((u) => u !== user);
    enqueue('Groups.Unban', { conversation_id, user_id: user.user_id! }).then(again, () => {
      items.value = before;
    });
  };
  return (
    <>
      <p class="small soft above">{t.removedDescription}</p>
      {items.value?.length === 0 ? (
        <p class="soft">{t.nobody}</p>
      ) : (
        <ul class="card rows people">
          {!items.value && <Skeleton />}
          {items.value?.map((u) => (
            <li key={u.user_id}>
              <PersonAvatar id={u.user_id!} size={36} />
              <span class="grow truncate">
                <b dir="auto">{nameOf(person(u.user_id!))}</b>
                <br />
                <span class="small soft">
                  {t.removedBy(u.by ? nameOf(person(u.by)) : t.system, formatShortTime(u.at!))}
                  {u.until && ` · ${strings.until(formatFutureTime(u.until))}`}
                </span>
              </span>
              <button class="button little" onClick={() => allow(u)}>
                {t.allowBack}
              </button>
            </li>
          ))}
        </ul>
      )}
      <div ref={end} />
    </>
  );
}
