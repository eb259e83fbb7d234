// Message drafts, synced across devices through the server. Only unacknowledged changes are held locally,
// so an idle tab never overwrites a newer draft.

import type { Draft } from '@kith/sdk/types';
import { perConversation } from './per-conversation.ts';
import { pending, enqueue } from './outbox.ts';
import { updateDialog, dialog } from './state.ts';

/**
 * maxTextLength is the server's limit for message text. Longer drafts are not synced, and are sent as
 * multiple messages.
 */
export const maxTextLength = 4096;

/** Matches "@gif_bot cats". Such a draft is not synced, because the server must not store inline queries. */
export const inlineQueryPattern = /^@(\w+bot) (.*)/is;

const begun = perConversation<Draft | undefined>(undefined);
const told = (conversation: number): Draft =>
  pending('Dialogs.SetDraft', conversation).at(-1)?.request ?? dialog(conversation)?.settings?.draft ?? {};

export const draftIn = (conversation: number) => begun(conversation).value ?? told(conversation);

export function setDraft(conversation: number, what: Draft) {
  begun(conversation).value = { ...draftIn(conversation), ...what };
}

/** saveDraft sends local draft changes to the server. If the server rejects them, the local draft is kept. */
export function saveDraft(conversation: number) {
  const here = begun(conversation);
  const draft = here.value;
  if (!draft || !dialog(conversation)) return;
  const { text = '', entities, reply_seq } = draft;
  if (text.length > maxTextLength || inlineQueryPattern.test(text)) return;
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

// Save drafts when the page is hidden, because the browser may then kill it without notice.
for (const event of ['visibilitychange', 'pagehide']) {
  addEventListener(event, () => {
    for (const [conversation] of begun.all()) saveDraft(conversation);
  });
}
