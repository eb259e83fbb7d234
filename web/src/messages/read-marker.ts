// Advances read markers as the user views messages, and sends them to the server at most once per second.

import { call, connected, type ApiError } from '../api/socket.ts';
import { refreshViewCounts } from '../groups/views.tsx';
import { readTo } from '../store/dialog.ts';
import { storageKey } from '../store/persist.ts';
import { outbox, isProtective } from '../store/outbox.ts';
import { catchingUp, onEvent } from '../store/sync.ts';
import { updateDialog, dialog, dialogs, log, me } from '../store/state.ts';

let timer = 0;
const tellSoon = () => {
  timer ||= self.setTimeout(tell, 1000);
};

export const isPageActive = () => document.visibilityState === 'visible' && document.hasFocus();

/** markSeen marks messages up to `seq` as read, if the page is visible and focused. */
export function markSeen(conversation: number, seq: number) {
  if (isPageActive() && move(conversation, seq)) tabs.postMessage([storageKey(), conversation, seq]);
}

/** move advances the local read marker and reports whether it changed. */
function move(conversation: number, seq: number): boolean {
  const before = dialog(conversation);
  updateDialog(conversation, (d) => readTo(d, seq, log(conversation).value, me.value));
  if (dialog(conversation)?.untold) tellSoon();
  return dialog(conversation) !== before;
}

/**
 * Shares read markers between tabs. Only one tab persists dialogs, so an unsent marker would otherwise be
 * lost when another tab closes.
 */
const tabs = new BroadcastChannel('kith-read');
tabs.onmessage = ({ data: [whose, conversation, seq] }: MessageEvent<[string, number, number]>) => {
  if (whose === storageKey()) move(conversation, seq);
};

async function tell() {
  timer = connected.value && (catchingUp.value || outbox.value.some(isProtective)) ? self.setTimeout(tell, 1000) : 0; // Wait for sync: a server restore can reassign seqs.
  if (timer || !connected.value) return;
  for (const [conversation, { untold: seq, info }] of dialogs.value) {
    if (!seq) continue;
    try {
      const { unread, mentions } = await call('Receipts.MarkRead', { conversation_id: conversation, seq });
      updateDialog(conversation, (d) =>
        d.state?.read === seq ? { ...d, state: { ...d.state, unread, mentions } } : d,
      );
      if (info?.type === 'CHANNEL') {
        await call('Channels.View', { conversation_id: conversation, seq });
        refreshViewCounts(conversation);
      }
    } catch (no) {
      if ((no as ApiError).passing) return; // Retried on reconnect.
    }
    updateDialog(conversation, (d) => (d.untold === seq ? { ...d, untold: 0 } : d));
  }
}

onEvent((event) => {
  if (event.type === 'Connected') tellSoon();
});
