// Emoji reactions. The SDK loads and stores them, and applies the user's pending changes.

import { reactions } from '../../store/sync.ts';
import { enqueue } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatList, formatNumber, t } from '../../i18n/index.ts';

export const hasReactions = (conversation: number, seq: number) => reactions.of(conversation, seq).length > 0;

/** react toggles the user's reaction. A new emoji replaces the previous one. */
export function react(conversation: number, seq: number, emoji: string) {
  const mine = reactions.of(conversation, seq).flatMap((reaction) => (reaction.mine ? reaction.emoji : []));
  const next = mine.includes(emoji) ? mine.filter((e) => e !== emoji) : [emoji];
  void enqueue('Reactions.React', { conversation_id: conversation, seq, emoji: next });
}

interface Props {
  conversation: number;
  seq: number;
  disabled?: boolean;
  /** If false, the user can only remove their own reaction. */
  canAdd: boolean;
}

export function Reactions({ conversation, seq, disabled, canAdd }: Props) {
  const counts = reactions.of(conversation, seq);
  if (!counts.length) return null;
  return (
    <div class="reactions">
      {counts.map((c) => {
        const names = c.userIds.map((id) => nameOf(person(id)));
        const more = c.count - names.length;
        return (
          <button
            key={c.emoji}
            tabIndex={-1}
            disabled={disabled || !(canAdd || c.mine)}
            aria-pressed={c.mine}
            title={names.length ? formatList(more > 0 ? [...names, t.others(more)] : names) : undefined}
            aria-label={t.reacted(c.emoji, c.count)}
            onClick={() => react(conversation, seq, c.emoji)}
          >
            {c.emoji} {formatNumber(c.count)}
          </button>
        );
      })}
    </div>
  );
}
