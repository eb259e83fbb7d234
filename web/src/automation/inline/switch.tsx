// Buttons that start an inline query.

import type { KeyboardButton } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { may } from '../../store/permissions.ts';
import { navigate, toChat } from '../../route.ts';
import { botUsername, isAssistant } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { chats } from '../../store/state.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { startQuery } from './state.ts';
import { strings } from './strings.ts';

/** switchInline starts a button's query, either in the current chat or in one that the user chooses. */
export function switchInline(conversation: number, botId: string, button: KeyboardButton) {
  if (button.switch_inline_query === undefined)
    return startQuery(conversation, botUsername(botId), button.switch_inline_query_current_chat);
  const choose = (id: number) => {
    closeSheet();
    navigate(toChat(id));
    startQuery(id, botUsername(botId), button.switch_inline_query);
  };
  const usable = chats.value.filter((d) => may(d, 'send') && !isEncrypted(d.conversation_id) && !isAssistant(d.peer));
  openSheet(() => (
    <Sheet title={strings.chooseChat}>
      <ul class="rows people scroll" {...rovingTabIndex}>
        {usable.map((d) => (
          <li key={d.conversation_id}>
            <button class="wide" data-item tabIndex={-1} onClick={() => choose(d.conversation_id!)}>
              <ChatAvatar dialog={d} size={36} />
              <b class="grow truncate" dir="auto">
                {titleOf(d)}
              </b>
            </button>
          </li>
        ))}
      </ul>
    </Sheet>
  ));
}
