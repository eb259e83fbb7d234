// The sheet for forwarding messages to one or more chats.

import { isSaved } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { enqueue } from '../../store/outbox.ts';
import { archived, chats } from '../../store/state.ts';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { navigate, toChat } from '../../route.ts';
import { t } from '../../i18n/index.ts';
import { may } from '../../store/permissions.ts';
import { savedDialog, withSavedChat } from './saved.ts';
import { ChatChecklist } from '../../components/chat-checklist.tsx';
import { clearSelection } from './selection.ts';

export function Forward({ conversation, seqs }: { conversation: number; seqs: number[] }) {
  const forward = (ids: readonly number[]) => {
    clearSelection();
    for (const id of ids)
      void enqueue('Messages.Forward', { conversation_id: conversation, seqs, to_conversation_id: id });
    if (ids.length === 1 && ids[0] !== conversation) navigate(toChat(ids[0]!));
  };
  return <ChatPicker title={t.forwardTo(seqs.length)} action={t.forward} done={forward} />;
}

/** ChatPicker is a multi-select list of the chats that the user can send to, with saved messages first. */
export function ChatPicker({
  title,
  action,
  done,
}: {
  title: string;
  action: string;
  done: (ids: readonly number[]) => void;
}) {
  const others = [...chats.value, ...archived.value].filter(
    (d) => may(d, 'send') && !isSaved(d) && !isEncrypted(d.conversation_id),
  );
  const saved = savedDialog();
  const picked = (ids: readonly number[]) => {
    closeSheet();
    if (ids.includes(0)) void withSavedChat((created) => done([...new Set(ids.map((id) => id || created))]));
    else done(ids);
  };
  return (
    <Sheet title={title}>
      <ChatChecklist among={[saved, ...others]} action={action} done={picked} />
    </Sheet>
  );
}
