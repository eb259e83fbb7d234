// Loads the settings of a group, channel or tribe, and the user's rights in it.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { GetGroupResponse } from '@kith/sdk/types';
import { onEvent } from '../../store/sync.ts';

const changes = [
  'GroupChanged',
  'GroupPhotoChanged',
  'ChannelChanged',
  'RoleChanged',
  'AdminsChanged',
  'CustomRolesChanged',
  'OwnRightsChanged',
  'JoinRequestsChanged',
  'BecameLarge',
];

/** useGroup fetches a group, and refetches it after changes and reconnects. */
export function useGroup(conversation_id: number) {
  const group = useSignal<GetGroupResponse | undefined>(undefined);
  useEffect(() => {
    const ask = () =>
      call('Groups.Get', { conversation_id }).then(
        (r) => {
          group.value = r;
        },
        () => {},
      );
    void ask();
    return onEvent((event) => {
      if (event.type === 'Connected' || (event.conversation === conversation_id && changes.includes(event.type)))
        throttled(ask);
    });
  }, [conversation_id]);
  return group;
}
