// The read-only screen of an encrypted chat that the user is no longer in. This device keeps its history.

import { invitations } from '../../store/invitations.ts';
import { t } from '../../i18n/index.ts';
import { History } from '../../messaging/messages/history.tsx';
import { closeChat } from '../../route.ts';
import { chatSearch, openChatSearch } from '../../store/chat-search.ts';
import type { Dialog } from '../../store/dialog.ts';
import { mayMessage, openDirect } from '../../store/directs.ts';
import { enqueue } from '../../store/outbox.ts';
import { scheduleSync } from '../../store/sync.ts';
import { titleOf } from '../../store/titles.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { Lock } from '../../components/lock.tsx';
import { Notice } from './chat.tsx';
import { strings } from './strings.ts';
import { usersMay } from '../../store/message-limits.ts';

const loadSearchBar = () => import('../../messaging/messages/search-bar.tsx');

export function FormerChat({ dialog: d, seq }: { dialog: Dialog; seq?: number }) {
  const conversation = d.conversation_id!;
  const isInvited = invitations.value.some((invitation) => invitation.conversation_id === conversation);
  const join = () => void enqueue('Groups.Join', { conversation_id: conversation }).then(scheduleSync, () => {});
  return (
    <section class="main-pane" aria-label={titleOf(d)}>
      <header class="bar">
        <a class="icon up" href="#/" aria-label={t.backToChats}>
          <Icon name="back" />
        </a>
        <span class="title grow">
          <ChatAvatar dialog={d} size={38} />
          <h1 class="headline grow">
            <Lock dialog={d} />
            <span class="truncate" dir="auto">
              {titleOf(d)}
            </span>
          </h1>
        </span>
        <button class="icon" aria-label={t.searchHere} onClick={() => openChatSearch(conversation)}>
          <Icon name="search" />
        </button>
      </header>
      {chatSearch(conversation).value && (
        <Lazy load={loadSearchBar} name="ChatSearchBar" props={{ conversation }} quiet />
      )}
      <History dialog={d} seq={seq} />
      <Notice icon="lock" text={d.peer ? strings.formerDirect : strings.formerGroup}>
        <button class="button bad" aria-haspopup="dialog" onClick={() => confirmDeleteFormer(d)}>
          {t.deleteChat}
        </button>
        {(d.peer ? mayMessage(d.peer) : isInvited && usersMay('change_members')) && (
          <button class="button main" onClick={d.peer ? () => void openDirect(d.peer!, 0) : join}>
            {d.peer ? strings.continueChat : strings.joinAgain}
          </button>
        )}
      </Notice>
    </section>
  );
}

export function confirmDeleteFormer({ conversation_id = 0 }: Dialog) {
  confirm(t.deleteChat, strings.deleteFormerDescription, t.delete, () => {
    void enqueue('Messages.ClearHistory', { conversation_id, delete_chat: true });
    closeChat(conversation_id);
  });
}
