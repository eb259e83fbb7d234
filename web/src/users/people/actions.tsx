// The actions on a user's profile: add friend, follow, add to contacts, report and block.

import { signal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import { directWith } from '../../store/directs.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Switch } from '../../ui/rows.tsx';
import { confirm, openSheet } from '../../ui/sheet.tsx';
import { isAssistant, isBot } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { updateDialog, updatePeople, nameOf, person } from '../../store/state.ts';
import { scheduleSync } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import { ReportRow } from '../../components/report-row.tsx';
import { sharedChatWith } from '../../store/presence.ts';
import { FollowButton } from './follow-button.tsx';
import { Friendship } from './friendship.tsx';
import { strings } from './strings.ts';
import { offers } from '../../store/features.ts';
import { pageOf } from '../../store/follows.ts';
import { automatedProfileRows, profileRows } from '../../slots/people.ts';

const openNaming = async (id: string) => openSheet((await import('./contact-name.tsx')).contactNameSheet(id));

export function PersonActions({ id }: { id: string }) {
  const { contact_name, blocked } = person(id);
  if (isAssistant(id)) return automatedProfileRows.first(id);
  return (
    <>
      {profileRows.render(id)}
      {isBot(id) ? (
        automatedProfileRows.first(id)
      ) : (
        <>
          {!blocked && <Friendship id={id} />}
          {!blocked && (offers('followers') || pageOf(id)) && <FollowButton id={id} />}
          <li>
            <button class="wide" onClick={() => void openNaming(id)}>
              <Icon name={contact_name ? 'write' : 'plus'} />
              {contact_name ? strings.rename : <RowLabel name={strings.saveContact} hint={strings.saveContactHint} />}
            </button>
          </li>
        </>
      )}
      <ReportRow user_id={id} conversation_id={sharedChatWith(id)} />
      <li>
        <button class={blocked ? 'wide' : 'bad'} onClick={() => (blocked ? unblock(id) : confirmBlock(id))}>
          <Icon name="block" />
          {blocked ? t.unblock : t.block}
        </button>
      </li>
    </>
  );
}

/**
 * confirmBlock blocks a user after confirmation, and offers to leave the groups that they added the
 * current user to.
 */
export function confirmBlock(id: string) {
  const groups = signal<readonly number[]>([]);
  const leaves = signal(false);
  // Ignore failures so that blocking also works offline.
  call('Groups.AddedBy', { user_id: id }).then(
    ({ conversation_ids = [] }) => {
      groups.value = conversation_ids;
    },
    () => {},
  );
  const Leaving = () =>
    groups.value.length > 0 && (
      <ul class="rows">
        <Switch
          name={strings.leaveTheirs(groups.value.length)}
          on={leaves.value}
          set={(on) => {
            leaves.value = on;
          }}
        />
      </ul>
    );
  confirm(
    strings.blockAsk(nameOf(person(id))),
    isBot(id)
      ? strings.blockBotMeans
      : `${strings.blockMeans} ${directWith(id)?.side === 'ASKED' ? strings.requestGoes : strings.chatStays}`,
    t.block,
    () => {
      block(id);
      if (leaves.value)
        for (const conversation_id of groups.value) void enqueue('Groups.Leave', { conversation_id }).catch(() => {}); // The outbox reports the error.
    },
    <Leaving />,
  );
}
export const block = (id: string) => turn(id, true);
export const unblock = (id: string) => turn(id, false);

function turn(user_id: string, blocked: boolean) {
  updatePeople([{ user_id, blocked }]);
  const direct = directWith(user_id);
  if (direct) updateDialog(direct.conversation_id!, (d) => ({ ...d, side: blocked ? 'CLOSED' : undefined }));
  enqueue(blocked ? 'Privacy.Block' : 'Privacy.Unblock', { user_id }).catch(() => {
    // The outbox reports the error.
    updatePeople([{ user_id, blocked: !blocked }]);
    scheduleSync();
  });
}
