// Lists pending join requests for moderators.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { GetGroupResponse, JoinRequestItem } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { recordRequesters, recordAccepted } from '../../store/requesters.ts';
import { enqueue } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatShortTime, t } from '../../i18n/index.ts';
import { openPerson } from '../../slots/people.ts';
import { askBan } from './moderation.tsx';
import { strings } from './strings.ts';

/**
 * JoinRequests shows the first page of requests. Each decision updates `group`, which refetches the page
 * and brings in the remaining requests.
 */
export function JoinRequests({ group }: { group: GetGroupResponse }) {
  const conversation_id = group.conversation_id!;
  const items = useSignal<readonly JoinRequestItem[] | undefined>(undefined);
  const ask = () =>
    void call('Groups.Requests', { conversation_id }).then(
      ({ requests = [] }) => {
        recordRequesters(requests);
        items.value = requests.sort((a, b) => a.at! - b.at!);
      },
      () => {},
    );
  useEffect(ask, [group, connected.value]);
  const decide = (one: JoinRequestItem, approve: boolean) => () => {
    items.value = items.value?.filter((r) => r !== one);
    enqueue('Groups.Decide', { conversation_id, user_id: one.user_id!, approve }).then(() => {
      if (approve) recordAccepted(one.user_id!);
    }, ask);
  };
  if (items.value?.length === 0) return <p class="soft">{strings.noRequests}</p>;
  return (
    <ul class="card rows entries">
      {!items.value && <Skeleton />}
      {items.value?.map((r) => {
        const name = nameOf(person(r.user_id!));
        const whom = <span class="sr"> {name}</span>;
        return (
          <li key={r.user_id}>
            <PersonAvatar id={r.user_id!} size={36} />
            <div class="grow">
              <p>
                <button dir="auto" onClick={() => void openPerson(r.user_id!)}>
                  <b>{name}</b>
                </button>
              </p>
              {r.link_name && <p class="small soft">{strings.cameBy(r.link_name)}</p>}
              {r.text && <blockquote>{r.text}</blockquote>}
              <p class="buttons">
                <button class="button little main" onClick={decide(r, true)}>
                  {strings.approve}
                  {whom}
                </button>
                <button class="button little" onClick={decide(r, false)}>
                  {t.decline}
                  {whom}
                </button>
                {group.rights?.includes('BAN') && (
                  <button
                    class="button little"
                    aria-haspopup="dialog"
                    onClick={() => void askBan(conversation_id, r.user_id!, ask)}
                  >
                    {strings.declineAndBan}
                    {whom}
                  </button>
                )}
              </p>
            </div>
            <time class="small soft">{formatShortTime(r.at!)}</time>
          </li>
        );
      })}
    </ul>
  );
}
