// How far the person has read: what was on the screen while they looked, told at most once a second.

import { call, open, type Refused } from '../api/link.ts';
import { countAgain } from '../groups/views.tsx';
import { isMessage } from '../store/log.ts';
import { outbox, shields } from '../store/outbox.ts';
import { hear } from '../store/sync.ts';
import { change, dialog, log, me } from '../store/state.ts';

const told = new Map<number, number>();
let timer = 0;

export const looking = () => document.visibilityState === 'visible' && document.hasFocus();

/** seen says that a message and all before it were on the screen. */
export function seen(conversation: number, seq: number) {
  if (!looking()) return;
  const d = dialog(conversation);
  if (!d || seq <= (d.state?.read ?? 0)) return;
  const left = log(conversation).value.rows.filter((r) => isMessage(r) && r.seq > seq && r.by !== me.value).length;
  change(conversation, (old) => ({ ...old, state: { ...old.state, read: seq, unread: left, mentions: left ? old.state?.mentions : 0 } }));
  told.set(conversation, seq);
  timer ||= self.setTimeout(tell, 1000);
}

async function tell() {
  timer = open.value && outbox.value.some(shields) ? self.setTimeout(tell, 1000) : 0;
  if (timer || !open.value) return;
  for (const [conversation, seq] of told) {
    try {
      const { unread, mentions } = await call('Receipts.MarkRead', { conversation_id: conversation, seq });
      if (told.get(conversation) === seq) told.delete(conversation);
      change(conversation, (d) => (d.state?.read === seq ? { ...d, state: { ...d.state, unread, mentions } } : d));
      if (dialog(conversation)?.info?.type === 'CHANNEL') {
        await call('Channels.View', { conversation_id: conversation, seq });
        countAgain(conversation);
      }
    } catch (no) {
      if ((no as Refused).passing) return; // The next connection tells it again.
      told.delete(conversation);
    }
  }
}

hear((event) => { if (event.type === 'Connected' && told.size) timer ||= self.setTimeout(tell, 1000); });
