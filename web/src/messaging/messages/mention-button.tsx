// The @ button, which jumps to each unread mention in turn. The server only counts mentions, so the client finds them
// in the unread history.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { fromPage, lastSeq, messagesOf } from '@kith/sdk/log';
import { call, connected, type KithError } from '../../api/socket.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { countsAsMention, type Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { lastError } from '../../store/outbox.ts';
import { perConversation } from '../../store/per-conversation.ts';
import { person, log, me } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';

/** A scan reads at most 10,000 messages, which is also where the server stops counting. */
const pageSize = 200;
const maxPages = 50;

/** The seqs of the mentions among the messages up to `through`, in ascending order. */
const scanned = perConversation({ seqs: [] as number[], through: 0 });

/** The last mention that the user jumped to. It stays unread on the server until the messages above it are read. */
const visited = perConversation(0);

export function MentionButton({ dialog: d, jump }: { dialog: Dialog; jump: (seq: number) => void }) {
  const conversation = d.conversation_id!;
  const { read = 0, mentions = 0, last } = d.state ?? {};
  const encrypted = isEncrypted(conversation); // Only the device can count these mentions.
  const isBusy = useSignal(false);
  useEffect(() => {
    if (encrypted) scan(d, () => false).catch(() => {}); // The next message retries.
  }, [encrypted, lastSeq(log(conversation).value)]);

  const passed = () => Math.max(read, visited(conversation).value);
  const findNext = () => scanned(conversation).value.seqs.find((seq) => seq > passed());
  const unread = scanned(conversation).value.seqs.filter((seq) => seq > read);
  const count = (encrypted ? unread.length : mentions) - unread.filter((seq) => seq <= passed()).length;
  if (count <= 0 || passed() >= (last?.seq ?? Infinity)) return null;

  const goToNext = async () => {
    if (isBusy.value) return;
    isBusy.value = true;
    try {
      await scan(d, () => Boolean(findNext()));
      const next = findNext();
      visited(conversation).value = next ?? scanned(conversation).value.through;
      if (next) jump(next);
      else lastError.value = t.noMoreMentions;
    } catch (error) {
      lastError.value = connected.value ? (error as KithError).message : t.notLoadedWhy;
    } finally {
      isBusy.value = false;
    }
  };
  return (
    <button class="icon" aria-label={t.nextMention(count)} aria-busy={isBusy.value} onClick={() => void goToNext()}>
      <Icon name="at" />
      <span class="badge">{formatNumber(count)}</span>
    </button>
  );
}

/** scan extends `scanned` until `isDone` returns true or the history ends. */
async function scan(d: Dialog, isDone: () => boolean) {
  const conversation_id = d.conversation_id!;
  const state = scanned(conversation_id);
  for (let pages = 0; pages < maxPages && !isDone(); pages++) {
    const after = Math.max(d.state?.read ?? 0, state.value.through);
    const page = fromPage(await call('Messages.History', { conversation_id, after, limit: pageSize }));
    const { seqs, through } = state.value; // Another scan may have advanced it.
    const found = messagesOf(page).filter(
      (m) =>
        m.seq > through &&
        m.by !== me.value &&
        countsAsMention(m.body, me.value, d.info?.type === 'GROUP') &&
        !person(m.by ?? '').blocked,
    );
    state.value = { seqs: [...seqs, ...found.map((m) => m.seq)], through: Math.max(through, lastSeq(page) ?? after) };
    if (!page.after) return;
  }
}
