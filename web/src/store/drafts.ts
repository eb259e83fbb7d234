// Message drafts, synced across devices through the server. Only unacknowledged changes are held locally,
// so an idle tab never overwrites a newer draft.

import { signal } from '@preact/signals';
import type { Draft } from '@kith/sdk/types';
import type { Dialog } from './dialog.ts';
import { perConversation } from './per-conversation.ts';
import { pending, enqueue } from './outbox.ts';
import { load, save } from './persist.ts';
import { holdDraft, releaseDrafts, takeHeldDrafts } from './reloaded-drafts.ts';
import { updateDialog, dialog } from './state.ts';
import { onReset } from './sync.ts';
import { threads } from './threads.ts';

/**
 * maxTextLength is the server's limit for message text. Longer drafts are not synced, and are sent as
 * multiple messages.
 */
export const maxTextLength = 4096;

/** Matches "@gif_bot cats". Such a draft is not synced, because the server must not store inline queries. */
export const inlineQueryPattern = /^@(\w+bot) (.*)/is;

const begun = perConversation<Draft | undefined>(undefined);
const told = (conversation: number, d = dialog(conversation)): Draft =>
  pending('Dialogs.SetDraft', conversation).at(-1)?.request ??
  d?.settings?.draft ??
  threadDrafts.value.get(conversation) ??
  {};

/** A thread's draft stays on this device. It names its root, so that it can be shown when the thread is gone. */
type ThreadDraft = Draft & { thread: number; chat: number; seq: number };

const threadDrafts = signal<ReadonlyMap<number, ThreadDraft>>(new Map());
void load<ThreadDraft>('thread-draft:').then((stored) => {
  threadDrafts.value = new Map(
    [...stored.values(), ...threadDrafts.value.values()].map((draft) => [draft.thread, draft]),
  );
});

/** threadDraft returns the saved draft of a message's thread. Its text is empty once it has been sent. */
export const threadDraft = (chat: number, seq: number) =>
  [...threadDrafts.value.values()].find((draft) => draft.chat === chat && draft.seq === seq);

/** failedThreads returns the roots of a chat's threads in which a reply could not be sent. */
export const failedThreads = (chat: number) =>
  [...threadDrafts.value.values()]
    .filter((draft) => draft.chat === chat && pending('Messages.Send', draft.thread).some((s) => s.error))
    .map((draft) => draft.seq);

/** draftedThreads returns the roots of a chat's threads that have a draft. A root may have been deleted. */
export const draftedThreads = (chat: number) =>
  [...threadDrafts.value.values()].filter((draft) => draft.chat === chat && draft.text).map((draft) => draft.seq);

export function saveThreadDraft(draft: ThreadDraft) {
  threadDrafts.value = new Map(threadDrafts.value).set(draft.thread, draft);
  begun(draft.thread).value = undefined;
  const isNeeded = draft.text || pending('Messages.Send', draft.thread).length;
  void save(`thread-draft:${draft.thread}`, isNeeded ? draft : undefined);
}

export function discardThreadDraft(thread: number) {
  saveThreadDraft({ ...threadDrafts.value.get(thread)!, text: '', entities: [], reply_seq: undefined });
}

/** draftIn returns a chat's draft. Pass `d` for a chat that is no longer in the list. */
export const draftIn = (conversation: number, d?: Dialog) => begun(conversation).value ?? told(conversation, d);

/** forgetLocalDraft drops the changes that saveDraft has not sent. */
export function forgetLocalDraft(conversation: number) {
  begun(conversation).value = undefined;
}

export function setDraft(conversation: number, what: Draft) {
  begun(conversation).value = { ...draftIn(conversation), ...what };
}

/** saveDraft sends local draft changes to the server. If the server rejects them, the local draft is kept. */
export function saveDraft(conversation: number) {
  const here = begun(conversation);
  const draft = here.value;
  if (!draft || !dialog(conversation)) return;
  const root = threads.rootOf(conversation);
  if (root) return saveThreadDraft({ ...draft, ...root, thread: conversation });
  const { text = '', entities, reply_seq } = draft;
  if (text.length > maxTextLength || inlineQueryPattern.test(text)) return;
  const old = told(conversation);
  const done = () => {
    if (here.value === draft) here.value = undefined;
  };
  if ((old.text ?? '') === text && old.reply_seq === reply_seq) return done();
  updateDialog(conversation, (d) => ({ ...d, settings: { ...d.settings, draft } }));
  enqueue('Dialogs.SetDraft', { conversation_id: conversation, text, entities, reply_seq }).then(done, () => {});
}

// After a restore, a quoted seq may belong to another message. The server checks the drafts that it has.
onReset(() => {
  for (const [conversation, draft] of begun.all())
    if (draft.value?.reply_seq) setDraft(conversation, { reply_seq: undefined });
  for (const draft of threadDrafts.value.values())
    if (draft.reply_seq) saveThreadDraft({ ...draft, ...begun(draft.thread).value, reply_seq: undefined });
});

// Save drafts when the page is hidden, because the browser may then kill it without notice.
for (const event of ['visibilitychange', 'pagehide']) {
  addEventListener(event, () => {
    for (const [conversation, { value }] of begun.all()) {
      if (value) holdDraft(conversation, value);
      saveDraft(conversation);
    }
    if (event === 'visibilitychange' && !document.hidden) releaseDrafts();
  });
}

/** restoreDrafts brings back the drafts from just before a reload. Call it once the cache has loaded. */
export function restoreDrafts(): void {
  for (const { conversation, draft } of takeHeldDrafts()) {
    begun(conversation).value ??= draft;
    saveDraft(conversation);
  }
}
