// The sheet for forwarding messages to one or more chats.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { lastSeq, type Message } from '@kith/sdk/log';
import { isSaved, type Dialog } from '../../store/dialog.ts';
import { maxTextLength } from '../../store/drafts.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { checkOutboxRoom, enqueue } from '../../store/outbox.ts';
import { archived, chats, log } from '../../store/state.ts';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { navigate, toChat } from '../../route.ts';
import { t } from '../../i18n/index.ts';
import { may } from '../../store/permissions.ts';
import { ChatChecklist } from '../../components/chat-checklist.tsx';
import { asText } from '../../components/text/entities.ts';
import { parseMarkdown } from '../../components/text/markdown.ts';
import { copyable } from './forward.ts';
import { downloadCopies, sendCopies } from './forward-copy.ts';
import { openSavedChat, savedDialog, withSavedChat } from './saved.ts';
import { clearSelection } from './selection.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { acceptsForward } from './forward-rights.ts';

/** targets returns the chats that the user can send the messages to, with saved messages first. */
const targets = (withEncrypted: boolean, messages: readonly Message[] = []): Dialog[] => [
  savedDialog(),
  ...[...chats.value, ...archived.value].filter(
    (d) =>
      may(d, 'send') &&
      messages.every((m) => acceptsForward(d, m.body.content)) &&
      !isSaved(d) &&
      (withEncrypted || !isEncrypted(d.conversation_id)),
  ),
];

export function Forward({ conversation, messages }: { conversation: number; messages: readonly Message[] }) {
  const form = `forward ${conversation} ${messages[0]?.seq}`;
  const comment = useDraft(form, 'comment', '', false, (text) => (isEncrypted(conversation) ? '' : text));
  const chosen = useDraft<readonly number[]>(form, 'chats', []);
  const busy = useSignal(false);
  const problem = useSignal('');
  const closed = useRef(false);
  useEffect(
    () => () => {
      closed.current = true;
    },
    [],
  );
  const mayCopy = messages.every(copyable);
  const needsCopy = (to: number) => isEncrypted(conversation) || isEncrypted(to);
  const losesEncryption = (ids: readonly number[]) => isEncrypted(conversation) && !ids.every((id) => isEncrypted(id));

  const forward = async (picked: readonly number[]) => {
    const ids = new Set(await Promise.all(picked.map((id) => id || openSavedChat())));
    const copies = [...ids].some(needsCopy) ? await downloadCopies(conversation, messages) : [];
    if (closed.current) return; // The user canceled during the download.
    closeSheet();
    clearDraft(form);
    clearSelection(conversation);
    const seqs = messages.map((m) => m.seq);
    for (const id of ids) {
      sendComment(id, comment.value);
      if (needsCopy(id)) sendCopies(id, copies);
      else void enqueue('Messages.Forward', { conversation_id: conversation, seqs, to_conversation_id: id });
    }
    if (ids.size === 1 && !ids.has(conversation)) navigate(toChat([...ids][0]!));
  };
  const submit = async (picked: readonly number[]) => {
    if (busy.value || !checkOutboxRoom()) return;
    busy.value = true;
    problem.value = '';
    await forward(picked).catch((error: Error) => {
      problem.value = error.message || t.notLoadedWhy;
    });
    busy.value = false;
  };

  return (
    <Sheet title={t.forwardTo(messages.length)}>
      <ChatChecklist
        among={targets(mayCopy, messages)}
        chosen={chosen}
        action={(ids) => (busy.value ? t.loading : losesEncryption(ids) ? t.forwardUnencrypted : t.forward)}
        done={(ids) => void submit(ids)}
        below={(ids) => (
          <>
            {!mayCopy && targets(true, messages).length > targets(false, messages).length && (
              <p class="small soft">{t.notForEncrypted}</p>
            )}
            {(problem.value || losesEncryption(ids)) && (
              <p class="small error-text" role="alert">
                {problem.value || t.forwardLosesEncryption}
              </p>
            )}
            <label class="field">
              <input
                dir="auto"
                maxLength={maxTextLength}
                placeholder={t.forwardComment}
                aria-label={t.forwardComment}
                value={comment.value}
                onInput={(e) => {
                  comment.value = e.currentTarget.value;
                }}
              />
            </label>
          </>
        )}
      />
    </Sheet>
  );
}

function sendComment(conversation_id: number, text: string) {
  if (!text.trim()) return;
  void enqueue(
    'Messages.Send',
    { conversation_id, content: { text: asText(parseMarkdown({ text })) } },
    { afterSeq: lastSeq(log(conversation_id).value) ?? 0 },
  );
}

/** ChatPicker is a multi-select list of the unencrypted chats that the user can send to. */
export function ChatPicker({
  title,
  action,
  done,
}: {
  title: string;
  action: string;
  done: (ids: readonly number[]) => void;
}) {
  const picked = (ids: readonly number[]) => {
    closeSheet();
    if (ids.includes(0)) void withSavedChat((created) => done([...new Set(ids.map((id) => id || created))]));
    else done(ids);
  };
  return (
    <Sheet title={title}>
      <ChatChecklist among={targets(false)} action={action} done={picked} />
    </Sheet>
  );
}
