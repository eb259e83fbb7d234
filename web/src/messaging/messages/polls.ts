// Poll state. The message contains the question and options; results are fetched separately.

import type { PollItem } from '@kith/sdk/types';
import { call } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import { perConversation } from '../../store/per-conversation.ts';
import type { Message } from '@kith/sdk/log';
import { pending, enqueue } from '../../store/outbox.ts';
import { load, save } from '../../store/persist.ts';
import { dialogs } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { chatOf } from '../../store/threads.ts';
import { serverNow } from '../../store/time.ts';
import { pollOf } from '../../components/text/preview.ts';

/** Polls by seq. Null means that the message is marked as a poll, but the server has no such poll. */
const polls = perConversation<ReadonlyMap<number, PollItem | null>>(new Map());

/** The polls that the device has stored, which are shown until they are fetched. */
const stored = perConversation<readonly PollItem[]>([]);
const storedPrefix = 'mine:polls:';

/** The number of a chat's latest polls that are stored. */
const maxStored = 50;

void load<PollItem[]>(storedPrefix).then((rows) => {
  for (const [key, items] of rows) stored(Number(key.slice(storedPrefix.length))).value = items;
});

/** update applies fetched polls, and stores them without their texts, which must not outlive a deleted message. */
function update(conversation: number, changes: (readonly [seq: number, poll: PollItem | null])[]) {
  const next = new Map([...polls(conversation).value, ...changes]);
  polls(conversation).value = next;
  const type = dialogs.value.get(chatOf(conversation))?.info?.type;
  if (!type || type === 'TRIBE') return; // Their messages are not stored either.
  const items = [...stored(conversation).value.filter(({ seq }) => !next.has(seq!)), ...next.values()]
    .flatMap((poll) =>
      poll ? { ...poll, options: undefined, solution: poll.solution && { option: poll.solution.option } } : [],
    )
    .sort((a, b) => a.seq! - b.seq!);
  void save(storedPrefix + conversation, items.slice(-maxStored));
}

/** Maximum number of polls per Polls.List request. */
const max = 16;

/** fetchPolls loads the results of any polls in `messages`. */
export async function fetchPolls(conversation: number, messages: readonly Message[]) {
  await ask(
    conversation,
    messages.filter((m) => isPoll(m.body)).map((m) => m.seq),
  );
}

async function ask(conversation: number, seqs: readonly number[]) {
  for (let i = 0; i < seqs.length; i += max) {
    const some = seqs.slice(i, i + max);
    const { polls: items = [] } = await call('Polls.List', { conversation_id: conversation, seqs: some });
    update(
      conversation,
      some.map((seq) => [seq, items.find((p) => p.seq === seq) ?? null]),
    );
  }
}

/** isPoll reports whether a message is an interactive poll. Forwarded polls are plain text. */
export const isPoll = (body: Message['body']) => !body.forwarded && pollOf(body) !== undefined;

const changed = new Map<number, Set<number>>();

/** Interval in ms for batching result refetches while votes are arriving. */
const pace = 500;

onEvent((event) => {
  const { conversation } = event;
  if (event.type === 'Connected')
    for (const [id, existing] of polls.all()) void ask(id, [...existing.value.keys()].slice(-max)).catch(() => {});
  if (
    !conversation ||
    (event.type !== 'PollVoted' && event.type !== 'PollClosed') ||
    !isFetched(conversation, event.body.seq!)
  )
    return;
  const existing = changed.get(conversation);
  if (existing) return void existing.add(event.body.seq!);
  void ask(conversation, [event.body.seq!]).catch(() => {});
  const more = new Set<number>();
  changed.set(conversation, more);
  setTimeout(throttled, pace, () => {
    changed.delete(conversation);
    void ask(conversation, [...more]).catch(() => {});
  });
});

/** isFetched reports whether this page has asked the server for a poll. */
export const isFetched = (conversation: number, seq: number) => polls(conversation).value.has(seq);

const knownPoll = (conversation: number, seq: number) =>
  isFetched(conversation, seq)
    ? polls(conversation).value.get(seq)
    : stored(conversation).value.find((p) => p.seq === seq);

/**
 * pollState returns a poll with the user's pending vote applied. It returns undefined until loaded, and
 * null if there is no such poll. A stored poll has no options.
 */
export function pollState(conversation: number, seq: number): PollItem | null | undefined {
  const poll = knownPoll(conversation, seq);
  const sending = pending('Polls.Vote', conversation).findLast((s) => s.request.seq === seq);
  return poll && sending ? applyVote(poll, sending.request.options ?? []) : poll;
}

/** vote replaces the user's vote. Options are numbered from 1, and an empty list retracts the vote. */
export async function vote(conversation: number, seq: number, options: number[]) {
  await enqueue('Polls.Vote', { conversation_id: conversation, seq, options });
  const poll = knownPoll(conversation, seq);
  if (poll) update(conversation, [[seq, applyVote(poll, options)]]);
}

/** applyVote returns a copy of the poll with the user's vote replaced by `options`. */
export function applyVote(poll: PollItem, options: readonly number[]): PollItem {
  const mine = poll.mine ?? [];
  const { votes = [], voters = 0, closed } = poll.result ?? {};
  const by = (option: number) => Number(options.includes(option)) - Number(mine.includes(option));
  return {
    ...poll,
    mine: [...options],
    result: poll.result && {
      votes: votes.map((n, i) => n + by(i + 1)),
      voters: voters + Number(options.length > 0) - Number(mine.length > 0),
      closed,
    },
  };
}

/**
 * toggleOption returns the user's selection after they click an option. In a single-choice poll, a new
 * option replaces the previous one.
 */
export function toggleOption(poll: PollItem, option: number): number[] {
  const mine = poll.mine ?? [];
  if (mine.includes(option)) return mine.filter((o) => o !== option);
  return poll.multiple ? [...mine, option].sort((a, b) => a - b) : [option];
}

export const isOver = (poll: PollItem, now = serverNow()) =>
  Boolean(poll.result?.closed || (poll.closes_at && now >= poll.closes_at));

/**
 * optionsIn parses the options from the poll's fallback text, so that they can render before the poll is
 * fetched.
 */
export function optionsIn(body: Message['body']): string[] {
  const after = (body.content?.text?.text ?? '').slice((pollOf(body) ?? '').length);
  return after.split(/\n\d+\. /).slice(1);
}
