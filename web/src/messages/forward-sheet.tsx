// The sheet for forwarding messages to one or more chats.

import { useSignal } from '@preact/signals';
import { isSaved, type Dialog } from '../store/dialog.ts';
import { isEncrypted } from '../store/encrypted.ts';
import { enqueue } from '../store/outbox.ts';
import { archived, chats } from '../store/state.ts';
import { titleOf } from '../dialogs/list.tsx';
import { rovingTabIndex, focusList } from '../ui/keyboard.ts';
import { ChatAvatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { navigate, toChat } from '../route.ts';
import { t } from '../i18n/index.ts';
import { hasAll, wordsOf } from '../i18n/search.ts';
import { may } from './actions.tsx';
import { savedDialog, withSavedChat } from './saved.ts';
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

interface ChatChecklistProps {
  among: Dialog[];
  initial?: readonly number[]; // An existing selection. If it is set, the user can also select nothing.
  action: string;
  done: (ids: readonly number[]) => void;
}

/** ChatChecklist is a searchable form for selecting chats. */
export function ChatChecklist({ among, initial, action, done }: ChatChecklistProps) {
  const sought = useSignal('');
  const to = useSignal(initial ?? []);
  const words = wordsOf(sought.value);
  const shown = among.filter((d) => hasAll(titleOf(d), words));
  const toggle = (id: number) => {
    to.value = to.value.includes(id) ? to.value.filter((n) => n !== id) : [...to.value, id];
  };
  const keys = (e: KeyboardEvent) => {
    focusList(e);
    if (e.key !== 'Enter' || !words.length) return; // Enter selects the first match, or submits if the field is empty.
    e.preventDefault();
    if (shown[0]) toggle(shown[0].conversation_id!);
    sought.value = '';
  };
  const submit = (e: Event) => {
    e.preventDefault();
    done(to.value);
  };
  return (
    <form class="form fixed" onSubmit={submit}>
      <label class="field">
        <Icon name="search" small />
        <input
          type="search"
          autofocus
          placeholder={t.search}
          aria-label={t.searchChats}
          value={sought.value}
          onInput={(e) => {
            sought.value = e.currentTarget.value;
          }}
          onKeyDown={keys}
        />
      </label>
      <ul class="rows people scroll" {...rovingTabIndex}>
        {shown.map((d) => (
          <li key={d.conversation_id}>
            <label>
              <ChatAvatar dialog={d} size={36} />
              <b class="grow cut" dir="auto">
                {titleOf(d)}
              </b>
              <input
                type="checkbox"
                class="sr"
                data-item
                tabIndex={-1}
                checked={to.value.includes(d.conversation_id!)}
                onChange={() => toggle(d.conversation_id!)}
              />
              <i class="tick many">{to.value.includes(d.conversation_id!) && <Icon name="check" small />}</i>
            </label>
          </li>
        ))}
      </ul>
      {!shown.length && <p class="soft">{t.nothingFound}</p>}
      <footer class="ends">
        <button class="button main" disabled={!to.value.length && !initial}>
          {action}
        </button>
      </footer>
    </form>
  );
}
