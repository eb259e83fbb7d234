// The chats that are in no other list.

import { titleOf } from '../dialogs/list.tsx';
import { ChatFace } from '../ui/avatar.tsx';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { toChat } from '../route.ts';
import { listed } from '../store/dialog.ts';
import { dialogs } from '../store/state.ts';
import { number, t } from '../i18n/all.ts';
import { say } from './strings.ts';

export function HiddenChats() {
  const hidden = listed(dialogs.value.values(), 'hidden');
  return (
    <Sheet title={say.hiddenChats}>
      <div class="scroll">
        <p class="pad small soft">{say.hiddenMeans}</p>
        <ul class="rows people">
          {hidden.map((d) => (
            <li key={d.conversation_id}>
              <a href={toChat(d.conversation_id!)} onClick={closeSheet}>
                <ChatFace dialog={d} size={36} />
                <b class="grow cut" dir="auto">
                  {titleOf(d)}
                </b>
                {Boolean(d.state?.unread) && (
                  <span class="badge">
                    {number(d.state!.unread!)}
                    <span class="sr"> {t.unreadWord}</span>
                  </span>
                )}
              </a>
            </li>
          ))}
        </ul>
        {!hidden.length && <p class="pad soft">{say.noneHidden}</p>}
      </div>
    </Sheet>
  );
}
