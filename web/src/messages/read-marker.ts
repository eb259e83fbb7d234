// How far the person has read: what was on the screen while they looked, told at most once a second.

import { call, open, type Refused } from '../api/socket.ts';
import { countAgain } from '../groups/views.tsx';
import { readTo } from '../store/dialog.ts';
import { place } from '../store/persist.ts';
import { outbox, shields } from '../store/outbox.ts';
import { catchingUp, hear } from '../store/sync.ts';
import { change, dialog, dialogs, log, me } from '../store/state.ts';

let timer = 0;
const tellSoon = () => {
  timer ||= self.setTimeout(tell, 1000);
};

export const looking = () => document.visibilityState === 'visible' && document.hasFocus();

/** seen says that a message and all before it were on the screen. */
export function seen(conversation: number, seq: number) {
  if (looking() && move(conversation, seq)) tabs.postMessage([place(), conversation, seq]);
}

/** move moves the marker, and says whether it has moved. */
function move(conversation: number, seq: number): boolean {
  const before = dialog(conversation);
  change(conversation, (d) => readTo(d, seq, log(conversation).value, me.value));
  if (dialog(conversation)?.untold) tellSoon();
  return dialog(conversation) !== before;
}

/** tabs tell each other what was read, because only one of them keeps the dialogs, and the server may not hear of it before a tab is closed. */
const tabs = new BroadcastChannel('kith-read');
tabs.onmessage = ({ data: [whose, conversation, seq] }: MessageEvent<[string, number, number]>) => {
  if (whose === place()) move(conversation, seq);
};

async function tell() {
  timer = open.value && (catchingUp.value || outbox.value.some(shields)) ? self.setTimeout(tell, 1000) : 0; // After a restore, a seq may be another message.
  if (timer || !open.value) return;
  for (const [conversation, { untold: seq, info }] of dialogs.value) {
    if (!seq) continue;
    try {
      const { unread, mentions } = await call('Receipts.MarkRead', { conversation_id: conversation, seq });
      change(conversation, (d) => (d.state?.read === seq ? { ...d, state: { ...d.state, unread, mentions } } : d));
      if (info?.type === 'CHANNEL') {
        await call('Channels.View', { conversation_id: conversation, seq });
        countAgain(conversation);
      }
    } catch (no) {
      if ((no as Refused).passing) return; // The next connection tells it again.
    }
    change(conversation, (d) => (d.untold === seq ? { ...d, untold: 0 } : d));
  }
}

hear((event) => {
  if (event.type === 'Connected') tellSoon();
});
