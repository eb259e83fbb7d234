// Who is in a tribe, with all that moderators have for that in a group.

import { MemberTabs } from '../groups/member-tabs.tsx';
import { useGroup } from '../groups/group.ts';
import { route } from '../route.ts';
import type { Dialog } from '../store/dialog.ts';

export const TribeMembers = ({ dialog: d }: { dialog: Dialog }) => (
  <MemberTabs
    dialog={d}
    group={useGroup(d.conversation_id!)}
    first={route.value.at === 'tribes' ? route.value.path[2] : undefined}
  />
);
