// The details screen of a group or channel. It loads separately, because direct chats need none of its code.

import { isEncrypted } from '../../store/encrypted.ts';
import { ReportRow } from '../../components/report-row.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { Rows } from '../../ui/rows.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { may } from '../../store/permissions.ts';
import { PublicLink } from '../public/settings.tsx';
import { MuteSettings } from './mute-settings.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { t } from '../../i18n/index.ts';
import { AutoDelete, ChatActions, Files } from './detail-rows.tsx';
import { editGroupSheet } from './edit.tsx';
import { useGroup } from './group.ts';
import { InviteButtons } from './invite-buttons.tsx';
import { LeaveIfBlocking, Dissolve, Leave } from './leave.tsx';
import { Link } from '../../components/join-link.tsx';
import { detailsNotes, groupAccessRows, groupContentRows } from '../../slots/details.ts';
import { Modes } from './modes.tsx';
import { GroupHeader } from './header.tsx';
import { useOnlineCount } from './presence.ts';
import { usersMay } from '../../store/message-limits.ts';

export function GroupDetails({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  const group = useGroup(conversation);
  const joinable = group.value?.join_rule === 'OPEN';
  const encrypted = isEncrypted(conversation);
  useOnlineCount(d);
  return (
    <>
      <aside class="preview-pane">
        <div class="card">
          <GroupHeader dialog={d} description={group.value?.announcement}>
            {may(d, 'change_info') && group.value && (
              <button class="button" onClick={() => openSheet(editGroupSheet(group.value!))}>
                <Icon name="write" small />
                {t.edit}
              </button>
            )}
            <InviteButtons dialog={d} />
          </GroupHeader>
          <ChatActions dialog={d} />
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          {detailsNotes.render(d)}
          <Files dialog={d} />
          {group.value && groupContentRows.render(d, group.value)}
          <MuteSettings dialog={d} />
          <AutoDelete dialog={d} />
          <Modes dialog={d} />
          {group.value && !encrypted && <PublicLink group={group.value} />}
          {usersMay('change_members') &&
            !group.value?.username &&
            (joinable || group.value?.join_rule === 'BY_REQUEST') && <Link conversation={conversation} />}
          {group.value && groupAccessRows.render(d, group.value)}
          {d.info?.role !== 'OWNER' && (
            <ReportRow conversation_id={conversation} hasEarlier={!d.info?.encrypted && !d.info?.username} />
          )}
          {usersMay('change_members') ? (
            <Leave dialog={d} />
          ) : (
            d.info?.type === 'GROUP' && <LeaveIfBlocking dialog={d} />
          )}
          {d.info?.role === 'OWNER' && usersMay('change_members') && <Dissolve dialog={d} />}
        </Rows>
        <Lazy load={() => import('./member-tabs.tsx')} name="MemberTabs" props={{ dialog: d, group }} />
      </div>
    </>
  );
}
