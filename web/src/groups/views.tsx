// How many subscribers have had a post of a channel on their screen.

import { useEffect } from 'preact/hooks';
import { call } from '../api/socket.ts';
import { Icon } from '../ui/icons.tsx';
import { perConversation } from '../store/per-conversation.ts';
import { formatNumber, t } from '../i18n/index.ts';

const known = perConversation<ReadonlyMap<number, number>>(new Map());

/** wanted are the posts that have come onto the page and are asked for together. */
const wanted = new Map<number, Set<number>>();

/** One request may be about so many posts, so far apart in the log. */
const most = 100;
const span = 1024;

function want(conversation: number, seq: number) {
  let there = wanted.get(conversation);
  if (!there) {
    wanted.set(conversation, (there = new Set()));
    setTimeout(() => void ask(conversation).catch(() => {}), 50);
  }
  there.add(seq);
}

async function ask(conversation_id: number) {
  const rest = [...wanted.get(conversation_id)!].sort((a, b) => a - b);
  wanted.delete(conversation_id);
  while (rest.length) {
    const far = rest.findIndex((seq, i) => i === most || seq - rest[0]! > span);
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

/** refreshViewCounts follows what was viewed now. */
export const refreshViewCounts = (conversation: number) => {
  for (const seq of [...known(conversation).value.keys()].slice(-most)) want(conversation, seq);
};

/** Views has its place before the number is known, so that nothing moves. */
export function Views({ conversation, seq }: { conversation: number; seq: number }) {
  useEffect(() => want(conversation, seq), [conversation, seq]);
  const n = known(conversation).value.get(seq);
  return (
    <span class="views" title={t.viewed}>
      <Icon name="eye" small />
      <span class="num">{n === undefined ? '' : formatNumber(n)}</span>
      <span class="sr"> {t.viewed}</span>
    </span>
  );
}
