// Renders a poll, reserving space for the results while they load.

import { useEffect } from 'preact/hooks';
import { connected as online } from '../../api/socket.ts';
import type { Content, PollItem } from '@kith/sdk/types';
import { hasPosts, type Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { me } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { formatFutureTime, formatDateTime, formatNumber, t } from '../../i18n/index.ts';
import { isAdmin, may } from '../../store/permissions.ts';
import { pollOf } from '../../components/text/preview.ts';
import { fetchPolls, toggleOption, isFetched, isOver, optionsIn, pollState, vote } from './polls.ts';
import { openParticipants } from './open-participants.ts';
import { MessageText } from '../../components/text/message-text.tsx';

export function Poll({ dialog: d, message }: { dialog: Dialog; message: Message }) {
  const conversation = d.conversation_id!;
  const { seq, body } = message;
  const known = pollState(conversation, seq);
  const asks = !isFetched(conversation, seq) && seq > 0 && online.value;
  useEffect(() => {
    if (asks) void fetchPolls(conversation, [message]).catch(() => {});
  }, [asks]);
  if (known === null) return <MessageText said={body.content!.text!} />;
  const poll = known ?? {};
  const over = isOver(poll);
  const { options = optionsIn(body), mine = [], quiz, solution } = poll;
  const { voters = 0, votes = [] } = poll.result ?? {};
  const told = !quiz || mine.length > 0 || over; // Quiz results are hidden until the user answers.
  const isFinal = !known || !d.info || d.visitor || over || (quiz && mine.length > 0);
  return (
    <div class="poll" role="group" aria-label={kindOf(poll)}>
      <b class="poll-question" dir="auto">
        {pollOf(body)}
      </b>
      <span class="kind">{known ? kindOf(poll) : t.poll}</span>
      {options.map((option, i) => {
        const own = mine.includes(i + 1);
        const fixed = isFinal || !(may(d, 'react') || (own && mine.length === 1)); // Retracting needs no right.
        const right = solution?.option === i + 1;
        const share = told && voters ? (votes[i] ?? 0) / voters : 0;
        return (
          <button
            key={i}
            class={`option${right ? ' right' : own && solution ? ' missed' : ''}`}
            tabIndex={-1}
            aria-pressed={own}
            aria-disabled={fixed}
            onClick={() => {
              if (!fixed) void vote(conversation, seq, toggleOption(poll, i + 1)).catch(() => {});
            }}
          >
            <i class={poll.multiple ? 'tick many' : 'tick'}>
              {(own || right) && <Icon name={own && solution && !right ? 'x' : 'check'} small />}
            </i>
            <span class="grow" dir="auto">
              {option}
            </span>
            <span class="num">
              {told && voters > 0 && formatNumber(votes[i] ?? 0)}
              {right && <span class="sr"> {t.rightAnswer}</span>}
            </span>
            <i class="bar" style={{ '--part': share }} />
          </button>
        );
      })}
      {solution?.explanation && (
        <p class="explanation" dir="auto">
          {solution.explanation}
        </p>
      )}
      <PollFooter dialog={d} message={message} poll={poll} over={over} />
    </div>
  );
}

function kindOf({ anonymous, quiz, multiple }: PollItem): string {
  const kind = quiz ? (anonymous ? t.anonymousQuiz : t.quiz) : anonymous ? t.anonymousPoll : t.poll;
  return multiple ? `${kind} · ${t.severalAnswers}` : kind;
}

/** asMessage wraps pending content in a placeholder message with seq 0. */
export const asMessage = (content: Content, at: number) =>
  ({ type: 'MessageSent', seq: 0, at, by: me.value, body: { content } }) as Message;

/** PollFooter shows the vote count and closing time. In public polls, the count opens the voter list. */
function PollFooter({
  dialog: d,
  message,
  poll,
  over,
}: {
  dialog: Dialog;
  message: Message;
  poll: PollItem;
  over: boolean;
}) {
  const voters = poll.result?.voters ?? 0;
  const ends = over ? t.pollClosed : poll.closes_at ? t.closesAt(formatFutureTime(poll.closes_at)) : '';
  const open = voters > 0 && !poll.anonymous && d.info && !d.visitor && (!hasPosts(d) || isAdmin(d));
  return (
    <span class="foot">
      {open ? (
        <button class="value" tabIndex={-1} onClick={() => void openParticipants('votes', d, message)}>
          {t.votes(voters)}
        </button>
      ) : voters ? (
        t.votes(voters)
      ) : poll.seq || !message.seq ? (
        t.noVotes
      ) : (
        '…'
      )}
      {ends && <span title={poll.closes_at ? formatDateTime(poll.closes_at) : undefined}> · {ends}</span>}
    </span>
  );
}
