// Highlights of unread messages, and reminders.

import { withStrings } from '../../i18n/strings.ts';
import { askOverviews, highlightsItems, reminderItems } from '../../slots/catch-up.ts';
import { chatMenuItems } from '../../slots/chat-list.ts';
import { unreadRows } from '../../slots/chat.ts';
import { recommendationButtons } from '../../slots/posts.ts';
import { banners } from '../../slots/shell.ts';
import { isSaved } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { isThread } from '../../store/threads.ts';
import { Lazy } from '../../ui/lazy.tsx';
import { openMissed, openRemind, reminderDue } from './entry.ts';
import { labels } from './labels.ts';
import './feature.css';

/** Highlights are offered from this many unread messages, which is more than fits on one screen. */
const minUnread = 12;

highlightsItems.add((conversation) => ({
  icon: 'clock',
  name: labels.whatMissed,
  act: () => void openMissed(conversation),
}));

chatMenuItems.tools.add(
  (dialog) =>
    !isSaved(dialog) && !isEncrypted(dialog.conversation_id) && highlightsItems.first(dialog.conversation_id!),
);

unreadRows.add(
  (dialog, after, count) =>
    count >= minUnread &&
    !isEncrypted(dialog.conversation_id) &&
    !isThread(dialog) && (
      <li class="summary-prompt">
        <button
          class="button little"
          aria-haspopup="dialog"
          onClick={() => void openMissed(dialog.conversation_id!, after)}
        >
          {labels.whatMissed}
        </button>
      </li>
    ),
);

reminderItems.add((...message) => ({
  icon: 'bell',
  name: labels.remindMe,
  act: () => void openRemind(...message),
}));

askOverviews.add(() => <Lazy load={() => withStrings(import('./overview.tsx'))} name="CatchUpOverview" />);

recommendationButtons.add(() => (
  <Lazy load={() => withStrings(import('./ask-assistant.tsx'))} name="AskForAdvice" quiet />
));

banners.add(
  () => reminderDue.value && <Lazy load={() => withStrings(import('./reminders.tsx'))} name="ReminderBanner" quiet />,
);
