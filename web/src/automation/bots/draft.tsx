// A bot's partial message, shown at the end of a direct chat while the bot generates it.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { BotDraftChanged } from '@kith/sdk/types';
import { MessageText } from '../../components/text/message-text.tsx';
import type { Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { onEvent } from '../../store/sync.ts';
import { strings } from './strings.ts';

/** How long a draft stays visible without an update, in ms. */
const draftTtlMs = 30_000;

export function BotDraft({ dialog: d, rows }: { dialog: Dialog; rows: readonly Message[] }) {
  const draft = useSignal<BotDraftChanged | undefined>(undefined);
  useEffect(
    () =>
      onEvent((event) => {
        if (event.type === 'BotDraftChanged' && event.conversation === d.conversation_id) draft.value = event.body;
      }),
    [d.conversation_id],
  );
  useEffect(() => {
    const timer = setTimeout(() => {
      draft.value = undefined;
    }, draftTtlMs);
    return () => clearTimeout(timer);
  }, [draft.value]);
  if (!draft.value) return null;
  const { text, after_seq = 0 } = draft.value;
  if (rows.some((m) => m.by === d.peer && m.seq > after_seq)) return null;
  return (
    <li class="message-group no-avatar" aria-busy="true">
      <div class="message-stack">
        <div class="bubble">
          {text?.text ? <MessageText said={text} /> : <span class="message-text soft">{strings.thinking}</span>}
        </div>
      </div>
    </li>
  );
}
