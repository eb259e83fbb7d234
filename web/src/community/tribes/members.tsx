// A tribe's Members tab. It reuses the member list and moderation tools from groups.

import { MemberTabs } from '../../chats/groups/member-tabs.tsx';
import { useGroup } from '../../chats/groups/group.ts';
import { route } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';

export const TribeMembers = ({ dialog: d }: { dialog: Dialog }) => (
  <MemberTabs
    dialog={d}
    group={useGroup(d.conversation_id!)}
    first={route.value.at === 'tribes' ? route.value.path[2] : undefined}
  />
);
