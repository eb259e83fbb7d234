// The list of hidden chats, which appear nowhere else.

import { titleOf } from '../../store/titles.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { toChat } from '../../route.ts';
import { dialogsIn } from '../../store/dialog.ts';
import { dialogs } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { strings } from './strings.ts';

export function HiddenChats() {
  const hidden = dialogsIn(dialogs.value.values(), 'hidden');
  return (
    <Sheet title={strings.hiddenChats}>
      <div class="scroll">
        <p class="pad small soft">{strings.hiddenMeans}</p>
        <ul class="rows people">
          {hidden.map((d) => (
            <li key={d.conversation_id}>
              <a href={toChat(d.conversation_id!)} onClick={closeSheet}>
                <ChatAvatar dialog={d} size={36} />
                <b class="grow truncate" dir="auto">
                  {titleOf(d)}
                </b>
                {Boolean(d.state?.unread) && (
                  <span class="badge">
                    {formatNumber(d.state!.unread!)}
                    <span class="sr"> {t.unreadWord}</span>
                  </span>
                )}
              </a>
            </li>
          ))}
        </ul>
        {!hidden.length && <p class="pad soft">{strings.noneHidden}</p>}
      </div>
    </Sheet>
  );
}
