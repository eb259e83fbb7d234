// What the person has begun to write. The server has it as a draft for all their devices; the page
// holds only what the server has not acknowledged, so it never writes an old draft over a new one.

import type { Draft } from '../api/types.gen.ts';
import { perConversation } from '../store/per-conversation.ts';
import { pending, enqueue } from '../store/outbox.ts';
import { updateDialog, dialog } from '../store/state.ts';

/** Longer texts are refused by the server. They are sent as several messages, and until then they are only in the page. */
export const maxTextLength = 4096;

const begun = perConversation<Draft | undefined>(undefined);
const told = (conversation: number): Draft =>
  pending('Dialogs.SetDraft', conversation).at(-1)?.request ?? dialog(conversation)?.settings?.draft ?? {};

export const draftIn = (conversation: number) => begun(conversation).value ?? told(conversation);

export function setDraft(conversation: number, what: Draft) {
  begun(conversation).value = { ...draftIn(conversation), ...what };
}

/** saveDraft tells the server what the person has changed. What it refuses stays in the page. */
export function saveDraft(conversation: number) {
  const here = begun(conversation);
  const draft = here.value;
  if (!draft || !dialog(conversation)) return;
  const { text = '', entities, reply_seq } = draft;
  if (text.length > maxTextLength) return;
  const old = told(conversation);
  const show = () => updateDialog(conversation, (d) => ({ ...d, settings: { ...d.settings, draft } }));
  const done = () => {
    if (here.value === draft) here.value = undefined;
  };
  if ((old.text ?? '') === text && old.reply_seq === reply_seq) return done();
  show();
  enqueue('Dialogs.SetDraft', { conversation_id: conversation, text, entities, reply_seq }).then(
    () => {
      show();
      done();
    },
    () => {},
  );
}

// A page that is hidden may be ended without another event.
for (const event of ['visibilitychange', 'pagehide']) {
  addEventListener(event, () => {
    for (const [conversation] of begun.all()) saveDraft(conversation);
  });
}
