// The Chats tab: the chat list, the open chat and its side panel.

import type { VNode } from 'preact';
import { Chats } from '../chats/dialogs/list.tsx';
import { t } from '../i18n/index.ts';
import { route } from '../route.ts';
import { chatPanels, chatScreens, dialogWithPanels, routePanes } from '../slots/shell.ts';
import { dialogs } from '../store/state.ts';
import { Icon } from '../ui/icons.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { Conversation } from './conversation/conversation.tsx';

export const ChatsScreen = (): VNode => (
  <>
    <Chats />
    <ChatPane />
    <ChatPanel />
  </>
);

function ChatPane(): VNode {
  const at = route.value;
  const pane = routePanes.first(at);
  if (pane) return pane;
  if (at.at !== 'chat') return <NoChat />;
  const { conversation, link, seq } = at;
  const dialog = dialogs.value.get(conversation);
  if ((!dialog || (dialog.former && link)) && conversation > 0)
    return (
      <Lazy
        key={conversation}
        load={() => import('../chats/groups/join.tsx')}
        name="JoinScreen"
        props={{ conversation, link }}
      />
    );
  if (!dialog) return <NoChat />;
  return chatScreens.first(dialog, seq) ?? <Conversation key={conversation} dialog={dialog} seq={seq} />;
}

const NoChat = (): VNode => (
  <section class="main-pane empty">
    {dialogs.value.size > 0 && (
      <div class="empty-state grow">
        <Icon name="chats" />
        <h2>{t.chooseChat}</h2>
      </div>
    )}
  </section>
);

/** ChatPanel renders the side panel that the route names, if any. */
function ChatPanel(): VNode | undefined {
  const at = route.value;
  if (at.at !== 'chat') return undefined;
  const dialog = dialogWithPanels(at.conversation);
  if (dialog && at.details)
    return (
      <Lazy key={at.conversation} load={() => import('./conversation/details.tsx')} name="Details" props={{ dialog }} />
    );
  return chatPanels.first(at);
}
