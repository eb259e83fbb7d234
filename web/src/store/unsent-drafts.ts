// Keeps a message draft that the server no longer has: its group was deleted, its author was removed, or the server was
// restored. The user can copy it, and it returns to the composer if the chat does.

import { effect, signal, untracked } from '@preact/signals';
import type { Draft } from '@kith/sdk/types';
import { connected } from '../api/socket.ts';
import type { Dialog } from './dialog.ts';
import { draftIn, forgetLocalDraft, saveDraft, setDraft } from './drafts.ts';
import { isEncrypted } from './encrypted.ts';
import { load, save } from './persist.ts';
import { dialogs } from './state.ts';
import { catchingUp } from './sync.ts';
import { titleOf } from './titles.ts';

export interface UnsentDraft extends Pick<Draft, 'text' | 'entities'> {
  conversation: number;
  chatName: string;
}

const prefix = 'unsent-draft:';

export const unsentDrafts = signal<ReadonlyMap<number, UnsentDraft>>(new Map());

void load<UnsentDraft>(prefix).then((stored) => {
  const all = [...stored.values(), ...unsentDrafts.value.values()];
  if (stored.size) unsentDrafts.value = new Map(all.map((draft) => [draft.conversation, draft]));
});

/** putUnsentDraft keeps a draft, or deletes it. The text of an encrypted chat stays only in memory. */
export function putUnsentDraft(conversation: number, draft: UnsentDraft | undefined) {
  const next = new Map(unsentDrafts.peek());
  if (draft) next.set(conversation, draft);
  else next.delete(conversation);
  unsentDrafts.value = next;
  void save(prefix + conversation, isEncrypted(conversation) ? undefined : draft);
}

/** keepAllDrafts protects the drafts from the next sync, which replaces them with those of a restored server. */
export function keepAllDrafts() {
  for (const [conversation, d] of dialogs.value) if (!isEncrypted(conversation)) keep(d);
}

function keep(d: Dialog) {
  const conversation = d.conversation_id!;
  const { text, entities } = draftIn(conversation, d);
  if (text) putUnsentDraft(conversation, { conversation, chatName: titleOf(d), text, entities });
}

let previous = dialogs.peek();
effect(() => {
  const current = dialogs.value;
  untracked(() => {
    for (const [conversation, d] of previous) {
      if (current.has(conversation)) continue;
      keep(d);
      forgetLocalDraft(conversation);
    }
  });
  previous = current;
});

// If the chat has another draft by now, the user sees both.
effect(() => {
  if (!connected.value || catchingUp.value) return;
  for (const { conversation, text, entities } of unsentDrafts.value.values()) {
    if (!dialogs.value.has(conversation) || (draftIn(conversation).text || text) !== text) continue;
    setDraft(conversation, { text, entities });
    saveDraft(conversation);
    putUnsentDraft(conversation, undefined);
  }
});
