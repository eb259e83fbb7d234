// Actions for leaving or deleting a group or channel.

import { Icon } from '../../ui/icons.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { navigate } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { saveDraft, setDraft } from '../../store/drafts.ts';
import { useBlockedMembers } from './blocked-notice.tsx';

/**
 * Leave renders the leave and delete actions. An owner must transfer ownership before leaving a chat with
 * other members.
 */
export function Leave({ dialog: d }: { dialog: Dialog }) {
  const words = d.info?.type === 'CHANNEL' ? t.leaveChannel : t.leaveGroup;
  const description = d.info?.encrypted ? t.leaveEncryptedDescription : words.description;
  if (d.info?.role === 'OWNER' && (d.info.members ?? 0) > 1)
    return (
      <li>
        <span class="grow">
          <b>{words.name}</b>
          <br />
          <span class="small soft">{t.ownerStays}</span>
        </span>
      </li>
    );
  return (
    <ActionRow
      name={words.name}
      act={() => confirm(words.ask, description, words.name, () => end('Groups.Leave', d))}
    />
  );
}

/** LeaveIfBlocking is for groups whose members the backend manages. A user can still leave to avoid a blocked member. */
export const LeaveIfBlocking = ({ dialog }: { dialog: Dialog }) =>
  useBlockedMembers(dialog).length > 0 && <Leave dialog={dialog} />;

export function Dissolve({ dialog: d }: { dialog: Dialog }) {
  const words = d.info?.type === 'CHANNEL' ? t.dissolveChannel : t.dissolveGroup;
  return (
    <ActionRow
      name={words.name}
      act={() => confirm(words.ask, t.dissolveDescription, words.name, () => end('Groups.Dissolve', d))}
    />
  );
}

const ActionRow = ({ name, act }: { name: string; act: () => void }) => (
  <li>
    <button class="bad" onClick={act}>
      <Icon name="out" />
      {name}
    </button>
  </li>
);

function end(how: 'Groups.Leave' | 'Groups.Dissolve', d: Dialog) {
  setDraft(d.conversation_id!, { text: '', entities: [], reply_seq: undefined });
  saveDraft(d.conversation_id!);
  navigate('#/');
  void enqueue(how, { conversation_id: d.conversation_id! });
}
