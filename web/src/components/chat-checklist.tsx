// A searchable list for selecting chats.

import { useSignal, type Signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import type { Dialog } from '../store/dialog.ts';
import { titleOf } from '../store/titles.ts';
import { rovingTabIndex, focusList } from '../ui/keyboard.ts';
import { ChatAvatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { t } from '../i18n/index.ts';
import { hasAll, wordsOf } from '../i18n/search.ts';
import { VirtualRows } from '../ui/virtual-rows.tsx';
import { Lock } from './lock.tsx';

interface ChatChecklistProps {
  among: Dialog[];
  initial?: readonly number[]; // An existing selection. If it is set, the user can also select nothing.
  chosen?: Signal<readonly number[]>; // Holds the selection instead, as for a draft. Only the chats in `among` count.
  action: string | ((ids: readonly number[]) => string);
  below?: (ids: readonly number[]) => ComponentChildren; // Shown between the list and the button.
  cancel?: ComponentChildren; // Shown beside the button.
  done: (ids: readonly number[]) => void;
}

/** useStableOrder sorts chats by their first appearance, so that a new message cannot move a row under the user's finger. */
function useStableOrder(chats: Dialog[]): Dialog[] {
  const ranks = useRef(new Map<number | undefined, number>()).current;
  for (const { conversation_id: id } of chats) if (!ranks.has(id)) ranks.set(id, ranks.size);
  return chats.toSorted((a, b) => ranks.get(a.conversation_id)! - ranks.get(b.conversation_id)!);
}

/** ChatChecklist is a searchable form for selecting chats. */
export function ChatChecklist({ among, initial, chosen, action, below, cancel, done }: ChatChecklistProps) {
  const query = useSignal('');
  const own = useSignal(initial ?? []);
  const ids = chosen?.value.filter((id) => among.some((d) => d.conversation_id === id)) ?? own.value;
  const words = wordsOf(query.value);
  const chats = useStableOrder(among);
  const shown = words.length ? chats.filter((d) => hasAll(titleOf(d), words)) : chats; // A title can need a request.
  const toggle = (id: number) => {
    (chosen ?? own).value = ids.includes(id) ? ids.filter((n) => n !== id) : [...ids, id];
  };
  const keys = (e: KeyboardEvent) => {
    focusList(e);
    if (e.key !== 'Enter' || !words.length) return; // Enter selects the first match, or submits if the field is empty.
    e.preventDefault();
    if (shown[0]) toggle(shown[0].conversation_id!);
    query.value = '';
  };
  const submit = (e: Event) => {
    e.preventDefault();
    done(ids);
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
          value={query.value}
          onInput={(e) => {
            query.value = e.currentTarget.value;
          }}
          onKeyDown={keys}
        />
      </label>
      <ul class="rows people scroll" {...rovingTabIndex}>
        <VirtualRows items={shown} keyOf={(d) => d.conversation_id!}>
          {(d, row) => (
            <li {...row}>
              <label>
                <ChatAvatar dialog={d} size={36} />
                <b class="grow truncate" dir="auto">
                  {titleOf(d)}
                </b>
                <Lock dialog={d} />
                <input
                  type="checkbox"
                  class="sr"
                  data-item
                  tabIndex={-1}
                  checked={ids.includes(d.conversation_id!)}
                  onChange={() => toggle(d.conversation_id!)}
                />
                <i class="tick many">{ids.includes(d.conversation_id!) && <Icon name="check" small />}</i>
              </label>
            </li>
          )}
        </VirtualRows>
      </ul>
      {!shown.length && <p class="soft">{t.nothingFound}</p>}
      {below?.(ids)}
      <footer class="form-actions">
        {cancel}
        <button class="button main" disabled={!ids.length && !initial}>
          {typeof action === 'string' ? action : action(ids)}
        </button>
      </footer>
    </form>
  );
}
