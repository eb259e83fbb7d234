// Keeps an edit in progress on this device, so that it survives a reload.

import type { Signal } from '@preact/signals';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { find, type Message } from '@kith/sdk/log';
import { connected } from '../../api/socket.ts';
import { useDraft } from '../../components/form-drafts.ts';
import type { RichText } from '../../components/text/entities.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { autoDelete } from '../../store/outbox.ts';
import { log } from '../../store/state.ts';
import { fetchMessage } from '../../store/fetch-message.ts';

type Edit = RichText & { edits?: Message; epoch?: string };
type StoredEdit = RichText & { seq: number; epoch?: string };

/**
 * useStoredEdit stores `editing` as a form draft, and resumes it unless its message is gone. It stores nothing in a chat
 * with encryption or disappearing messages, where a message must leave no copy.
 */
export function useStoredEdit(conversation: number, editing: Signal<Edit | undefined>) {
  const stored = useDraft<StoredEdit | undefined>(`edit ${conversation}`, 'text', undefined);
  useLayoutEffect(() => {
    let last: Edit | undefined;
    return editing.subscribe((edit) => {
      if (edit === last) return;
      last = edit;
      const mayStore = !isEncrypted(conversation) && !autoDelete(conversation).peek();
      stored.value =
        edit?.edits && mayStore
          ? { seq: edit.edits.seq, text: edit.text, marks: edit.marks, epoch: edit.epoch }
          : undefined;
    });
  }, [conversation]);
  useEffect(() => {
    const saved = stored.peek();
    if (!saved || editing.peek()) return;
    const resume = (message?: Message) => {
      if (stored.peek() !== saved || editing.peek()) return;
      if (message && !message.body.revoked)
        editing.value = { edits: message, text: saved.text, marks: saved.marks, epoch: saved.epoch };
      else stored.value = undefined;
    };
    const cached = find(log(conversation).peek(), saved.seq);
    if (cached) resume(cached);
    else fetchMessage(conversation, saved.seq).then(resume, () => {}); // Reconnecting tries again.
  }, [stored.value, connected.value]);
}
