// The bar at the bottom of a direct chat that is a message request, or whose peer the user has blocked.

import { report, reportMessage } from '../../slots/reports.ts';
import { Icon } from '../../ui/icons.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { focusLog } from '../../messaging/messages/actions.tsx';
import { navigate } from '../../route.ts';
import type { Dialog } from '../../store/dialog.ts';
import { messagesOf } from '@kith/sdk/log';
import { enqueue } from '../../store/outbox.ts';
import { updateDialog, log, nameOf, person } from '../../store/state.ts';
import { dropConversation, scheduleSync } from '../../store/sync.ts';
import { confirmBlock, unblock } from './actions.tsx';
import { t } from '../../i18n/index.ts';
import { strings } from './strings.ts';

export function RequestBar({ dialog: d }: { dialog: Dialog }) {
  const peer = d.peer!;
  const name = nameOf(person(peer));
  const { gone } = person(peer);
  if (d.side === 'CLOSED') {
    return (
      <div class="side-note" role="note">
        <p>
          <Icon name="block" small />
          {gone ? name : strings.youBlocked(name)}
        </p>
        <span>
          {!gone && (
            <button class="button" onClick={() => unblock(peer)}>
              {t.unblock}
            </button>
          )}
          <button
            class="button bad"
            onClick={() => confirm(t.deleteChat, strings.deleteChatDescription, t.delete, () => decline(d))}
          >
            {t.deleteChat}
          </button>
        </span>
      </div>
    );
  }
  return (
    <div class="side-note" role="note">
      <p>
        <b>{strings.wantsToWrite(name)}</b> <span class="soft">{strings.seesNothing}</span>
      </p>
      <span>
        <button class="button main" onClick={() => accept(d)}>
          {strings.accept}
        </button>
        <button class="button" onClick={() => askDecline(d)}>
          {t.decline}
        </button>
        <button class="button bad" onClick={() => confirmBlock(peer)}>
          {t.block}
        </button>
        <button class="button bad" onClick={() => reportRequest(d)}>
          {t.report}
        </button>
      </span>
    </div>
  );
}

/** SentRequestNotice tells the sender of a message request how many more messages they can send. */
export function SentRequestNotice({ left }: { left: number }) {
  return (
    <div class="side-note" role="status">
      <p>
        <b>{strings.messageRequest}</b>
        <br />
        <span class="soft">{left ? strings.requestMessagesLeft(left) : strings.requestLimitReached}</span>
      </p>
    </div>
  );
}

/** reportRequest reports the sender's latest message, or their profile if they have deleted their messages. */
function reportRequest(d: Dialog) {
  const last = messagesOf(log(d.conversation_id!).value).findLast((m) => m.by === d.peer && m.body.content);
  if (last) reportMessage(d, last);
  else report({ user_id: d.peer });
}

function accept(d: Dialog) {
  const conversation_id = d.conversation_id!;
  updateDialog(conversation_id, (old) => ({ ...old, side: undefined }));
  focusLog();
  enqueue('Directs.Accept', { conversation_id }).catch(scheduleSync);
}

const askDecline = (d: Dialog) =>
  confirm(strings.declineAsk(nameOf(person(d.peer!))), strings.declineDescription, t.decline, () => decline(d));

function decline(d: Dialog) {
  navigate('#/');
  dropConversation(d.conversation_id!);
  enqueue('Directs.Decline', { conversation_id: d.conversation_id! }).catch(scheduleSync);
}
