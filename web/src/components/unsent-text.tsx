// Text that the user can no longer send, with buttons to copy or discard it.

import { t } from '../i18n/index.ts';
import { toChat } from '../route.ts';
import { draftIn, saveDraft, setDraft } from '../store/drafts.ts';
import { dialogs } from '../store/state.ts';
import { putUnsentDraft, unsentDrafts } from '../store/unsent-drafts.ts';
import { Copy } from '../ui/copy.tsx';
import { Icon } from '../ui/icons.tsx';
import { offerUndo } from '../ui/undo.tsx';
import './unsent-text.css';

export const UnsentText = ({ text, discard }: { text: string; discard: () => void }) => (
  <div class="unsent-text">
    <textarea class="text" readOnly rows={3} dir="auto" aria-label={t.unsentText} value={text} />
    <span class="small soft grow">{t.unsentText}</span>
    <Copy text={text} />
    <button class="button little" onClick={discard}>
      {t.discard}
    </button>
  </div>
);

/** UnsentDraft shows a chat's entry in unsentDrafts, if it has one. */
export function UnsentDraft({ conversation }: { conversation: number }) {
  const draft = unsentDrafts.value.get(conversation);
  if (!draft) return null;
  const discard = () => {
    putUnsentDraft(conversation, undefined);
    offerUndo(() => putUnsentDraft(conversation, draft));
  };
  return <UnsentText text={draft.text!} discard={discard} />;
}

/** BlockedDraft shows the draft of a chat in which the user can no longer write. */
export function BlockedDraft({ conversation }: { conversation: number }) {
  const { text = '', entities } = draftIn(conversation);
  const replace = (draft: Parameters<typeof setDraft>[1]) => {
    setDraft(conversation, draft);
    saveDraft(conversation);
  };
  const discard = () => {
    replace({ text: '', entities: [] });
    offerUndo(() => replace({ text, entities }));
  };
  return <UnsentText text={text} discard={discard} />;
}

/** UnsentDraftRows links to the drafts of chats that are no longer in the chat list. */
export const UnsentDraftRows = () => (
  <>
    {[...unsentDrafts.value.values()]
      .filter(({ conversation }) => !dialogs.value.has(conversation))
      .map(({ conversation, chatName }) => (
        <div key={conversation} class="dialogs requests-row">
          <a class="archived" href={toChat(conversation)}>
            <Icon name="write" />
            <span class="grow truncate">
              {t.unsentText} · <bdi>{chatName}</bdi>
            </span>
          </a>
        </div>
      ))}
  </>
);
