// View counts of channel posts.

import { useEffect } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import { Icon } from '../../ui/icons.tsx';
import { perConversation } from '../../store/per-conversation.ts';
import { formatNumber, t } from '../../i18n/index.ts';

const known = perConversation<ReadonlyMap<number, number>>(new Map());

/** Seqs of the posts to include in the next batched request, by conversation. */
const wanted = new Map<number, Set<number>>();

/** Server limits per request: the number of posts, and the distance between their seqs. */
const max = 100;
const span = 1024;

function want(conversation: number, seq: number) {
  let existing = wanted.get(conversation);
  if (!existing) {
    wanted.set(conversation, (existing = new Set()));
    setTimeout(() => void ask(conversation).catch(() => {}), 50);
  }
  existing.add(seq);
}

async function ask(conversation_id: number) {
  const rest = [...wanted.get(conversation_id)!].sort((a, b) => a - b);
  wanted.delete(conversation_id);
  while (rest.length) {
    const far = rest.findIndex((seq, i) => i === max || seq - rest[0]! > span);
    const { posts = [] } = await call('Channels.Views', {
      conversation_id,
      seqs: rest.splice(0, far < 0 ? rest.length : far),
    });
    known(conversation_id).value = new Map([
      ...known(conversation_id).value,
      ...posts.map((p) => [p.seq!, p.views ?? 0] as const),
    ]);
  }
}

/** refreshViewCounts refetches the counts of the most recently loaded posts. */
export const refreshViewCounts = (conversation: number) => {
  for (const seq of [...known(conversation).value.keys()].slice(-max)) want(conversation, seq);
};

/** Views shows a post's view count. It reserves space while loading to avoid a layout shift. */
export function Views({ conversation, seq }: { conversation: number; seq: number }) {
  useEffect(() => want(conversation, seq), [conversation, seq]);
  const n = known(conversation).value.get(seq);
  return (
    <span class="views" role="img" aria-label={t.views(n ?? 0)} title={t.views(n ?? 0)}>
      <Icon name="eye" small />
      <span class="num">{n === undefined ? '' : formatNumber(n)}</span>
    </span>
  );
}
