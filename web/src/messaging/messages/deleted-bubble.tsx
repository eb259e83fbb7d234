// A deleted message. If it has a thread, it stays as the way to the replies.

import { t } from '../../i18n/index.ts';
import { moderates, type Dialog } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { threads } from '../../store/threads.ts';
import { openMenu } from '../../ui/menu.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { opens } from './menu-handlers.ts';
import { ThreadLink } from './thread-link.tsx';

export function DeletedBubble({ dialog: d, seq }: { dialog: Dialog; seq: number }) {
  const conversation_id = d.conversation_id!;
  const hasReplies = !d.visitor && Boolean(threads.of(conversation_id).get(seq)?.replies);
  const deleteThread = () => void enqueue('Messages.Revoke', { conversation_id, seq, with_replies: true });
  const menu = (event: Event) =>
    openMenu(event, t.messageMenu, [
      {
        icon: 'bin',
        name: t.deleteThread,
        bad: true,
        act: () => confirm(t.deleteForAllAsk, t.deleteThreadDescription, t.deleteThread, deleteThread),
      },
    ]);
  return (
    <div
      class="bubble gone"
      data-seq={seq}
      tabIndex={-1}
      data-item
      {...(hasReplies && moderates(d, 'DELETE_MESSAGES') && opens(menu))}
    >
      {t.deleted}
      {hasReplies && <ThreadLink dialog={d} seq={seq} />}
    </div>
  );
}
