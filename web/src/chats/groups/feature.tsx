// What groups and channels add to a chat.

import { t } from '../../i18n/index.ts';
import { isGroupOrChannel } from '../../messaging/messages/activity.ts';
import { activityRows, firstSteps } from '../../slots/chat.ts';
import { inviteButtons } from '../../slots/details.ts';
import { messageMenuItems } from '../../slots/message.ts';
import { hasPosts, moderates } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { me } from '../../store/state.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { usersMay } from '../../store/message-limits.ts';

const loadInviteButtons = () => import('./invite-buttons.tsx');

activityRows.add((dialog, items) => (
  <Lazy
    load={() => import('./activity-lines.tsx')}
    name="ActivityLines"
    props={{ items, channel: hasPosts(dialog), encrypted: isEncrypted(dialog.conversation_id) }}
    quiet
  />
));

firstSteps.add(
  (dialog) =>
    isGroupOrChannel(dialog) &&
    !dialog.visitor && <Lazy load={loadInviteButtons} name="EmptyGroup" props={{ dialog }} quiet />,
);

inviteButtons.add((dialog) => <Lazy load={loadInviteButtons} name="InviteButtons" props={{ dialog }} />);

messageMenuItems.safety.add(
  (dialog, { by }) =>
    by &&
    by !== me.value &&
    dialog.info?.type === 'GROUP' &&
    moderates(dialog, 'BAN') &&
    usersMay('change_members') && {
      icon: 'out',
      name: t.removeAuthor,
      act: async () => (await import('./moderation.tsx')).askBan(dialog.conversation_id!, by),
    },
);
