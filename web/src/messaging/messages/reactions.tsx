// Emoji reactions. Counts are fetched when a message is first shown, then updated by server signals. The
// user's own reactions are applied optimistically.

import { signal, type Signal } from '@preact/signals';
import type { MessageReactions, ReactionCount } from '@kith/sdk/types';
import { call } from '../../api/socket.ts';
import { onEvent } from '../../store/sync.ts';
import { pending, enqueue } from '../../store/outbox.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { formatList, formatNumber, t } from '../../i18n/index.ts';

const known = new Map<number, Signal<ReadonlyMap<number, MessageReactions>>>();

function of(conversation: number) {
  let existing = known.get(conversation);
  if (!existing) known.set(conversation, (existing = signal(new Map())));
  return existing;
}

/** Seqs whose reactions have already been requested, by conversation. */
const requested = new Map<number, Set<number>>();

/** fetchReactions loads reactions for the given messages, skipping those already requested. */
export async function fetchReactions(conversation: number, seqs: number[]) {
  let existing = requested.get(conversation);
  if (!existing) requested.set(conversation, (existing = new Set()));
  const fresh = seqs.filter((seq) => !existing.has(seq));
  if (!fresh.length) return;
  for (const seq of fresh) existing.add(seq);
  try {
    const { messages = [] } = await call('Reactions.List', { conversation_id: conversation, seqs: fresh });
    const next = new Map(of(conversation).value);
    for (const seq of fresh) next.delete(seq);
    for (const m of messages) next.set(m.seq!, m);
    of(conversation).value = next;
  } catch {
    for (const seq of fresh) existing.delete(seq); // Allow a retry.
  }
}

/** anew refetches reactions that may be stale. */
function anew(conversation: number, seqs: number[]) {
  for (const seq of seqs) requested.get(conversation)?.delete(seq);
  void fetchReactions(conversation, seqs);
}

onEvent((event) => {
  const { conversation } = event;
  if (event.type === 'Connected') for (const [id, seqs] of requested) anew(id, [...seqs].slice(-120));
  if (!conversation || !known.has(conversation)) return;
  if (event.type === 'ReactionCountsChanged') {
    if (event.by === me.value) return anew(conversation, [event.body.seq!]); // The user may have reacted on another device.
    const existing = of(conversation);
    existing.value = new Map(existing.value).set(event.body.seq!, {
      ...existing.value.get(event.body.seq!),
      seq: event.body.seq,
      counts: event.body.counts,
    });
  }
});

/** reactionsTo returns a message's reactions, including the user's pending change. */
function reactionsTo(conversation: number, seq: number): { counts: ReactionCount[]; mine: string[] } {
  const existing = of(conversation).value.get(seq);
  const sending = pending('Reactions.React', conversation).findLast((s) => s.request.seq === seq);
  return sending
    ? reacted(existing, sending.request.emoji ?? [])
    : { counts: existing?.counts ?? [], mine: existing?.mine ?? [] };
}

/** reacted returns the reactions with the user's own replaced by `next`. */
function reacted(existing: MessageReactions | undefined, next: string[]) {
  const mine = existing?.mine ?? [];
  const counts = new Map((existing?.counts ?? []).map((c) => [c.emoji!, c]));
  const add = (emoji: string, by: number) =>
    counts.set(emoji, { ...counts.get(emoji), emoji, count: (counts.get(emoji)?.count ?? 0) + by });
  for (const emoji of next) if (!mine.includes(emoji)) add(emoji, 1);
  for (const emoji of mine) if (!next.includes(emoji)) add(emoji, -1);
  return { counts: [...counts.values()].filter((c) => (c.count ?? 0) > 0), mine: next };
}

export const hasReactions = (conversation: number, seq: number) => reactionsTo(conversation, seq).counts.length > 0;

/** react toggles the user's reaction. A new emoji replaces the previous one. */
export async function react(conversation: number, seq: number, emoji: string) {
  const { mine } = reactionsTo(conversation, seq);
  const next = mine.includes(emoji) ? mine.filter((e) => e !== emoji) : [emoji];
  const existing = of(conversation);
  await enqueue('Reactions.React', { conversation_id: conversation, seq, emoji: next }).then(
    () => {
      existing.value = new Map(existing.value).set(seq, { seq, ...reacted(existing.value.get(seq), next) });
    },
    () => {},
  ); // A failed request leaves the outbox, which reverts the optimistic update.
}

export function Reactions({ conversation, seq, disabled }: { conversation: number; seq: number; disabled?: boolean }) {
  const { counts, mine } = reactionsTo(conversation, seq);
  if (!counts.length) return null;
  return (
    <div class="reactions">
      {counts.map((c) => {
        const names = (c.user_ids ?? []).map((id) => nameOf(person(id)));
        const more = (c.count ?? 0) - names.length;
        return (
          <button
            key={c.emoji}
            tabIndex={-1}
            disabled={disabled}
            aria-pressed={mine.includes(c.emoji!)}
            title={names.length ? formatList(more > 0 ? [...names, t.others(more)] : names) : undefined}
            aria-label={t.reacted(c.emoji!, c.count ?? 0)}
            onClick={() => void react(conversation, seq, c.emoji!)}
          >
            {c.emoji} {formatNumber(c.count ?? 0)}
          </button>
        );
      })}
    </div>
  );
}
