// What stands below a direct that is not open on the person's side: a request, or a chat with
// somebody whom they have blocked.

import { Icon } from '../ui/icons.tsx';
import { confirm } from '../ui/sheet.tsx';
import { focusLog } from '../messages/actions.tsx';
import { go } from '../route.ts';
import type { Dialog } from '../store/dialog.ts';
import { post } from '../store/outbox.ts';
import { change, nameOf, person } from '../store/state.ts';
import { forget, soon } from '../store/sync.ts';
import { askBlock, unblock } from './actions.tsx';
import { t } from '../i18n/all.ts';
import { say } from './strings.ts';

export function Side({ dialog: d }: { dialog: Dialog }) {
  const peer = d.peer!;
  const name = nameOf(person(peer));
  const { gone } = person(peer);
  if (d.side === 'CLOSED') {
    return (
      <div class="side-note" role="note">
        <p>
          <Icon name="block" small />
          {gone ? name : say.youBlocked(name)}
        </p>
        <span>
          {!gone && (
            <button class="button" onClick={() => unblock(peer)}>
              {t.unblock}
            </button>
          )}
          <button
            class="button bad"
            onClick={() => confirm(say.deleteChat, say.deleteChatSays, t.delete, () => decline(d))}
          >
            {say.deleteChat}
          </button>
        </span>
      </div>
    );
  }
  return (
    <div class="side-note" role="note">
      <p>
        <b>{say.wantsToWrite(name)}</b> <span class="soft">{say.seesNothing}</span>
      </p>
      <span>
        <button class="button main" onClick={() => accept(d)}>
          {say.accept}
        </button>
        <button class="button" onClick={() => askDecline(d)}>
          {t.decline}
        </button>
        <button class="button bad" onClick={() => askBlock(peer)}>
          {t.block}
        </button>
      </span>
    </div>
  );
}

function accept(d: Dialog) {
  const conversation_id = d.conversation_id!;
  change(conversation_id, (old) => ({ ...old, side: undefined }));
  focusLog();
  post('Directs.Accept', { conversation_id }).catch(soon);
}

const askDecline = (d: Dialog) =>
  confirm(say.declineAsk(nameOf(person(d.peer!))), say.declineSays, t.decline, () => decline(d));

function decline(d: Dialog) {
  go('#/');
  forget(d.conversation_id!);
  post('Directs.Decline', { conversation_id: d.conversation_id! }).catch(soon);
}
