// Replaces the chat list while the user has no chats.

import { openNewChat, Row } from '../../chats/dialogs/list.tsx';
import { invitations } from '../../store/invitations.ts';
import { t } from '../../i18n/index.ts';
import { navigate, toSettings, toTribe } from '../../route.ts';
import { staffRoles } from '../../store/staff-roles.ts';
import { requests } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ShareLinkRow } from './share-link.tsx';
import './start.css';
import { strings } from './strings.ts';
import { discoveryEnabled, offers } from '../../store/features.ts';
import { usersMay } from '../../store/message-limits.ts';

/** The other message requests are in their folder. */
const maxRequests = 3;

export function GetStarted() {
  return (
    <div class="get-started scroll">
      {requests.value.length > 0 && (
        <ul class="dialogs" {...rovingTabIndex}>
          {requests.value.slice(0, maxRequests).map((d) => (
            <li key={d.conversation_id}>
              <Row dialog={d} />
            </li>
          ))}
        </ul>
      )}
      {!requests.value.length && !invitations.value.length && (
        <div class="empty-state">
          <Icon name="chats" />
          <h2>{t.noChats}</h2>
          {usersMay('create_chats') && <p class="small soft">{strings.getStarted}</p>}
        </div>
      )}
      <ul class="rows">
        {staffRoles.value.includes('LOCKED') && (
          <ActionRow
            icon="lock"
            name={strings.secureStaff}
            hint={strings.secureStaffHint}
            act={() => navigate(toSettings('security'))}
          />
        )}
        {usersMay('create_chats') && (
          <>
            <ActionRow icon="search" name={strings.findPerson} hint={strings.findPersonHint} act={openNewChat} />
            <ShareLinkRow />
            <ActionRow
              icon="people"
              name={strings.createGroup}
              hint={strings.createGroupHint}
              act={async () => (await import('../../chats/groups/new.tsx')).openNewGroup()}
            />
          </>
        )}
        {offers('public_chats') && (
          <ActionRow
            icon="globe"
            name={strings.publicChats}
            hint={strings.publicChatsHint}
            act={() => navigate('#/public')}
          />
        )}
        {offers('tribes') && discoveryEnabled.value && (
          <ActionRow
            icon="tribes"
            name={strings.discover}
            hint={strings.discoverHint}
            act={() => navigate(toTribe('discover'))}
          />
        )}
      </ul>
    </div>
  );
}
