// The Ask section, chats with assistants, and their answers in other chats.

import type { Message } from '@kith/sdk/log';
import type { VNode } from 'preact';
import { NavTab } from '../../components/nav-tab.tsx';
import { t } from '../../i18n/index.ts';
import { withStrings } from '../../i18n/strings.ts';
import { toAsk } from '../../route.ts';
import { assistantQuestions } from '../../slots/catch-up.ts';
import { chatListButtons } from '../../slots/chat-list.ts';
import { lastRows, streamRows } from '../../slots/chat.ts';
import { addMemberRows } from '../../slots/details.ts';
import { generatedContents } from '../../slots/message.ts';
import { automatedProfileRows } from '../../slots/people.ts';
import { privacyRuleUsers, settingsPages } from '../../slots/settings.ts';
import { chatScreens, screens, tabs } from '../../slots/shell.ts';
import { assistants, catalog } from '../../store/assistants.ts';
import { isAssistant, type Dialog } from '../../store/dialog.ts';
import { hasAskTab } from '../../store/features.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { addressedAssistant, answersModule } from './entry.tsx';
import { labels } from './labels.ts';

const loadGroup = () => withStrings(import('./group.tsx'));

/** AskLink replaces the Ask tab. Without an assistant, that section has only highlights and reminders. */
function AskLink(): VNode {
  const hasAssistant = assistants().length > 0;
  const name = hasAssistant ? t.ask : labels.highlights;
  return (
    <a class="icon" href={toAsk()} aria-label={name} title={name}>
      <Icon name={hasAssistant ? 'ask' : 'clock'} />
    </a>
  );
}

tabs.add(
  (currentTab) =>
    hasAskTab.value && <NavTab href={toAsk()} icon="ask" title={t.ask} isCurrent={currentTab === 'ask'} />,
);

chatListButtons.add(() => !hasAskTab.value && <AskLink />);

screens.add(
  (at) =>
    at.at === 'ask' && {
      view: <Lazy load={() => withStrings(import('./section.tsx'))} name="AskSection" />,
      tab: hasAskTab.value ? 'ask' : 'chats',
      layout: 'wide assistant-section',
    },
);

chatScreens.add(
  ({ peer }, seq) =>
    isAssistant(peer) && (
      <Lazy
        key={peer}
        load={() => withStrings(import('./chat.tsx'))}
        name="AssistantChat"
        props={{ id: peer!, seq, up: '#/' }}
      />
    ),
);

assistantQuestions.add(async (grant, question) => (await withStrings(import('./ask.ts'))).askAbout(grant, question));

generatedContents.add((conversation, message) => {
  if (message.body.generated?.agent) return; // It is plain text, and has no receipt in the chat.
  const Generated = answersModule()?.GeneratedMessage;
  return Generated && <Generated conversation={conversation} message={message} />;
});

streamRows.add((dialog, stream) => {
  const Row = answersModule()?.StreamRow;
  return Row && <Row dialog={dialog} stream={stream} />;
});

// A component of its own keeps each keystroke from rendering the messages.
function DraftNotice({ dialog, rows }: { dialog: Dialog; rows: readonly Message[] }): VNode | null {
  const id = addressedAssistant(dialog.conversation_id!, rows);
  return id ? <Lazy load={loadGroup} name="MentionNotice" props={{ dialog, id }} quiet /> : null;
}

lastRows.add((dialog, rows) => !dialog.peer && <DraftNotice dialog={dialog} rows={rows} />);

automatedProfileRows.add(
  (id) => isAssistant(id) && <Lazy load={loadGroup} name="AssistantDetails" props={{ id }} quiet />,
);

addMemberRows.add((conversation, members) => {
  const absent = assistants().filter((a) => !members.some((m) => m.user_id === a.user_id));
  const open = async (): Promise<void> => openSheet((await loadGroup()).addAssistantSheet(conversation, absent));
  return (
    absent.length > 0 && (
      <li>
        <button class="wide" data-item tabIndex={-1} onClick={open}>
          <i class="avatar add">
            <Icon name="ask" />
          </i>
          {labels.addAssistant}
        </button>
      </li>
    )
  );
});

settingsPages.tools.add(() => ({
  name: 'assistants',
  title: labels.settingsTitle,
  icon: 'ask',
  view: <Lazy load={() => withStrings(import('./settings.tsx'))} name="AssistantSettings" />,
  isHidden: !assistants().length && !catalog.value?.agreed,
}));

privacyRuleUsers.add((action) => action === 'SHOW_TO_ASSISTANT' && assistants().length > 0);
