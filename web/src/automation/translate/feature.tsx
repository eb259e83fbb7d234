// Translation and transcription.

import type { VNode } from 'preact';
import { withStrings } from '../../i18n/strings.ts';
import { chatMenuItems } from '../../slots/chat-list.ts';
import { chatNotices } from '../../slots/chat.ts';
import { messageMenuItems, messageNotes } from '../../slots/message.ts';
import { pageNotices, postMenuItems, postNotes } from '../../slots/posts.ts';
import { privacyRuleUsers } from '../../slots/settings.ts';
import { purposes } from '../../store/consents.ts';
import type { Dialog } from '../../store/dialog.ts';
import { captionOf } from '../../store/message-content.ts';
import { me } from '../../store/state.ts';
import { Lazy, lazyModule } from '../../ui/lazy.tsx';
import { labels } from './labels.ts';
import { isRequested, isTranscribable, isTranslatable, loadTranslationView, requestKey } from './state.ts';

const postsModule = lazyModule(() => withStrings(import('./posts.tsx')));

const toggle = async (key: string, choose?: boolean): Promise<unknown> =>
  (await loadTranslationView()).toggle(key, choose);

const banner = (dialog: Dialog): VNode | false =>
  isRequested(dialog) &&
  isTranslatable(dialog) && (
    <Lazy load={loadTranslationView} name="TranslationBanner" props={{ conversation: dialog.conversation_id! }} quiet />
  );

chatNotices.add(banner);

pageNotices.add(banner);

chatMenuItems.display.add(
  (dialog) =>
    isTranslatable(dialog) && {
      icon: 'globe',
      name: isRequested(dialog) ? labels.originalOnly : labels.translate,
      act: () => toggle(requestKey(dialog)),
    },
);

messageMenuItems.content.add(
  (dialog, { seq, body }) =>
    (body.content?.text?.text ?? captionOf(body.content)) &&
    isTranslatable(dialog, body) && {
      icon: 'globe',
      name: isRequested(dialog, seq) ? labels.originalOnly : labels.translate,
      act: () => toggle(requestKey(dialog, seq)),
    },
);

messageMenuItems.content.add(
  (dialog, { seq, body }) =>
    isTranscribable(dialog, body) && {
      icon: 'mic',
      name: isRequested(dialog, seq, true) ? labels.hideTranscript : labels.transcribe,
      act: () => toggle(requestKey(dialog, seq, true), true),
    },
);

messageNotes.add(
  (dialog, { seq, body }) =>
    isRequested(dialog, seq, true) && (
      <Lazy
        load={loadTranslationView}
        name="MessageTranslation"
        props={{ conversation: dialog.conversation_id!, seq, content: body.content!, chosen: true, audio: true }}
        quiet
      />
    ),
);

messageNotes.add((dialog, { seq, by, body }) => {
  const chosen = isRequested(dialog, seq);
  return (
    (chosen || (isRequested(dialog) && by !== me.value)) &&
    isTranslatable(dialog, body) && (
      <Lazy
        load={loadTranslationView}
        name="MessageTranslation"
        props={{ conversation: dialog.conversation_id!, seq, content: body.content!, chosen }}
        quiet
      />
    )
  );
});

postMenuItems.add((target) => postsModule()?.translate(target));

postNotes.add((target) => {
  const Translation = postsModule()?.Translation;
  return Translation && <Translation {...target} />;
});

privacyRuleUsers.add(
  (action) =>
    action === 'SHOW_TO_ASSISTANT' && purposes.value.some((p) => p === 'translation' || p === 'transcription'),
);
