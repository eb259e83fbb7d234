// Renders streaming and completed answers. Both use the same layout, so nothing shifts when an answer
// completes.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { Stream } from '@kith/sdk';
import type { AnswerReceipt, GeneratedEnding } from '@kith/sdk/types';
import { Avatar, hue, PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { Quote } from '../../messaging/messages/bubble.tsx';
import { stopStream } from '../../messaging/messages/streams.tsx';
import { MessageText } from '../../components/text/message-text.tsx';
import { mayMessage } from '../../store/directs.ts';
import { titleOf } from '../../store/titles.ts';
import { toAsk } from '../../route.ts';
import { isAssistant, type Dialog } from '../../store/dialog.ts';
import { find, type Message } from '@kith/sdk/log';
import { enqueue, lastError, pending } from '../../store/outbox.ts';
import { dialog, log, me, nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { parseAnswer, citationsIn } from './markdown.ts';
import { ToolCalls, wasSent } from './tool-calls.tsx';
import { Prose } from './prose.tsx';
import { handoverMs, Receipt, useReceipt } from './receipt.tsx';
import { strings } from './strings.ts';
import { useQuery } from '../../store/queries.ts';
import { may } from '../../store/permissions.ts';
import { SlowHint } from '../../ui/slow-hint.tsx';

/** Recently streamed text, keyed by watchKey, for reuse by the completed message. */
const watched = new Map<string, string>();

const watchKey = (conversation: number, author = '', replyTo = 0) => `${conversation} ${author} ${replyTo}`;

/** StreamRow renders a message in progress. Screen readers announce its start and the final message, not each chunk. */
export function StreamRow({ dialog: d, stream }: { dialog: Dialog; stream: Stream }) {
  const conversation = d.conversation_id!;
  const { id, writer, author, replyTo, text, canStop } = stream;
  const name = author ? nameOf(person(author)) : titleOf(d);
  const showsAuthor = !d.peer && Boolean(author);
  const key = watchKey(conversation, author, replyTo);
  watched.set(key, text);
  useEffect(() => () => void setTimeout(() => watched.delete(key), handoverMs), []);
  return (
    <li class={showsAuthor ? 'message-group' : 'message-group no-avatar'}>
      {showsAuthor && (
        <span class="author-avatar">
          <PersonAvatar id={author} size={34} />
        </span>
      )}
      <div class="message-stack">
        <div class="bubble streaming-answer">
          <span class="sr">{strings.isAnswering(name)}</span>
          <div aria-live="off">
            {showsAuthor && (
              <span class="by" style={{ '--h': hue(author) }}>
                <span class="truncate">{name}</span>
                <UserBadge of={person(author)} />
              </span>
            )}
            {replyTo && <Quote conversation={conversation} message={{ reply_to: replyTo }} />}
            <StreamBody conversation={conversation} stream={stream} />
          </div>
          <span class="timestamp">
            {writer !== 'bot' && (
              <>
                <Icon name="ask" small />
                {t.generated}
              </>
            )}
            {canStop && !isAssistant(d.peer) && <Stop conversation={conversation} questions={[id]} />}
          </span>
        </div>
      </div>
    </li>
  );
}

function StreamBody({ conversation, stream }: { conversation: number; stream: Stream }) {
  const { id, writer, asker, text, entities, toolCalls } = stream;
  if (writer === 'bot')
    return text ? (
      <MessageText said={{ text, entities: [...entities] }} />
    ) : (
      <span class="message-text soft">{strings.thinking}</span>
    );
  const confirmsIn = asker === me.value ? { conversation_id: conversation, question: id } : undefined;
  const calls = <ToolCalls calls={toolCalls} confirmsIn={confirmsIn} />;
  if (text && writer === 'assistant')
    return (
      <CitedAnswer conversation={conversation} question={id} seq={id} text={text} isStreaming>
        {calls}
      </CitedAnswer>
    );
  return (
    <Text text={text} receipt={null}>
      {calls}
      {!text && !toolCalls.some((c) => c.state === 'WAITING') && (
        <>
          <p class="dots">
            <i />
            <i />
            <i />
          </p>
          {writer === 'assistant' && <SlowHint />}
        </>
      )}
    </Text>
  );
}

export function Stop({ conversation, questions }: { conversation: number; questions: readonly number[] }) {
  const press = (e: Event) => {
    (document.getElementById('write') ?? (e.currentTarget as HTMLElement).closest<HTMLElement>('[role=log]'))?.focus({
      preventScroll: true,
    }); // Move focus before the button is removed.
    for (const question of questions) stopStream(conversation, question);
  };
  return (
    <button type="button" class="button stop" onClick={press}>
      <i />
      {strings.stop}
    </button>
  );
}

/**
 * GeneratedMessage renders a completed answer. A forwarded copy has no receipt, and cannot be expanded if
 * truncated.
 */
export function GeneratedMessage({
  conversation,
  message: { seq, by, body },
}: {
  conversation: number;
  message: Message;
}) {
  const { ending, notice, more, care, external } = body.generated!;
  const own = isAssistant(by) && !body.forwarded;
  const hasWhole = own || (external && !body.forwarded);
  const begins = body.content?.text?.text ?? '';
  const question = body.reply_to ?? 0;
  const key = watchKey(conversation, by, question);
  const [text, readOn] = useWhole(conversation, seq, begins, hasWhole && more ? watched.get(key) : undefined);
  const [near, end] = useNear(watched.has(key));
  const known = ending && ending in strings.endings; // For an unknown ending, show the server's text.
  const shown = notice && known ? '' : text;
  const isRetriable = retriableEndings.includes(ending!);
  const askedOf = own && (body.replied_by ?? me.value) === me.value ? by : undefined;
  const after = (
    <>
      {more &&
        text === begins &&
        (hasWhole ? (
          <p>
            <button class="button little" tabIndex={-1} onClick={readOn}>
              {strings.readOn}
            </button>
          </p>
        ) : (
          <p class="small soft">{strings.onlyBeginning}</p>
        ))}
      {known && !isRetriable && <FinishNotice ending={ending as FinishReason} askedOf={askedOf} />}
      {isRetriable &&
        (own ? (
          near && <Failure conversation={conversation} question={question} seq={seq} ending={ending as FinishReason} />
        ) : (
          <Unfinished text={strings.unfinished} />
        ))}
      {care && ending !== 'SELF_HARM' && <CrisisNotice title={strings.inCase} />}
    </>
  );
  return (
    <div ref={end}>
      {own && near ? (
        <CitedAnswer conversation={conversation} question={question} seq={seq} text={shown}>
          {after}
        </CitedAnswer>
      ) : (
        <Text text={shown} receipt={own ? undefined : null}>
          {after}
        </Text>
      )}
    </div>
  );
}

const retriableEndings: GeneratedEnding[] = ['FAILED', 'SILENT', 'TOO_LONG', 'UNREVIEWED'];

const Unfinished = ({ text }: { text: string }) => (
  <p class="ended">
    <Icon name="warn" small />
    <span>{text}</span>
  </p>
);

/** Failure invites a retry only once the receipt shows that the answer has changed nothing through a tool. */
function Failure(props: { conversation: number; question: number; seq: number; ending: FinishReason }) {
  const { conversation, question, seq, ending } = props;
  // useReceipt starts with the stream's receipt, which may lack the last calls.
  const [{ value: receipt }] = useQuery(
    () => call('Assistants.Receipt', { conversation_id: conversation, seq }),
    undefined,
    { quiet: true },
  );
  if (!receipt) return <Unfinished text={strings.unfinished} />;
  if (receipt.tool_calls?.some((c) => !c.read_only && wasSent(c))) return <Unfinished text={strings.mayHaveActed} />;
  return (
    <>
      <FinishNotice ending={ending} />
      <AskAgain conversation={conversation} question={question} answer={seq} />
    </>
  );
}

/** AskAgain sends the user's question again, while its failed answer is the chat's last message. */
function AskAgain({ conversation, question, answer }: { conversation: number; question: number; answer: number }) {
  const d = dialog(conversation);
  const { by, body } = find(log(conversation).value, question) ?? {};
  const isSending = pending('Messages.Send', conversation).length > 0;
  if (!d || d.state?.last?.seq !== answer || by !== me.value || !body?.content || isSending || !may(d, 'send'))
    return null;
  const reply = body.reply_to ? { seq: body.reply_to } : undefined;
  const ask = () =>
    void enqueue(
      'Messages.Send',
      { conversation_id: conversation, content: body.content, reply },
      { afterSeq: answer },
    );
  return (
    <p>
      <button class="button little" tabIndex={-1} onClick={ask}>
        {t.tryAgain}
      </button>
    </p>
  );
}

/** useNear reports whether an element has come close to the viewport, so that receipts can load lazily. */
function useNear(already: boolean) {
  const near = useSignal(already);
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const sight = new IntersectionObserver(
      (seen) => {
        near.value ||= seen.some((s) => s.isIntersecting);
      },
      { root: box.current!.closest('.scroll'), rootMargin: '50%' },
    );
    sight.observe(box.current!);
    return () => sight.disconnect();
  }, []);
  return [near.value, box] as const;
}

/**
 * useWhole returns an answer's text and a function that loads the rest. If the user watched the answer
 * stream (`seen`), it stays expanded.
 */
function useWhole(conversation_id: number, seq: number, begins: string, seen?: string) {
  const whole = useSignal(seen?.startsWith(begins) ? seen : '');
  const readOn = async () => {
    try {
      let all = '';
      for (let more = true; more;) {
        const part = await call('Assistants.Text', { conversation_id, seq, offset: all.length });
        all = all.slice(0, part.offset ?? 0) + (part.text ?? '');
        more = Boolean(part.more && part.text);
      }
      whole.value = all;
    } catch (error) {
      lastError.value = (error as Error).message;
    }
  };
  useEffect(() => {
    if (whole.value) void readOn();
  }, []);
  return [whole.value || begins, () => void readOn()] as const;
}

interface AnswerProps {
  text: string;
  /** A stream has its own tool calls, which are newer than those of its receipt. */
  isStreaming?: boolean;
  children?: ComponentChildren;
}

const CitedAnswer = ({
  conversation,
  question,
  seq,
  ...shown
}: AnswerProps & { conversation: number; question: number; seq: number }) => (
  <Text {...shown} receipt={useReceipt(conversation, question, seq)} />
);

const none = [] as const;

/**
 * Text renders an answer's body. `receipt` is undefined while loading, and null if unavailable to this
 * user.
 */
function Text({ text, receipt, isStreaming, children }: AnswerProps & { receipt: AnswerReceipt | null | undefined }) {
  const blocks = useMemo(() => parseAnswer(text), [text]);
  const cited = useMemo(() => citationsIn(blocks), [blocks]);
  return (
    <div class="assistant-answer">
      <Avatar id="assistant~" name="" size={32} />
      {text && (
        <div class="prose">
          <Prose blocks={blocks} sources={receipt === undefined ? undefined : (receipt?.sources ?? none)} />
        </div>
      )}
      {!isStreaming && <ToolCalls calls={receipt?.tool_calls} />}
      {children}
      {receipt && (
        <div aria-live="off">
          <Receipt receipt={receipt} cited={cited} />
        </div>
      )}
    </div>
  );
}

type FinishReason = Exclude<GeneratedEnding, 'ENDING_UNSPECIFIED' | 'COMPLETE'>;

/** A directory of free helplines by country. The client only links to it. */
const helplines = 'https://findahelpline.com';

const CrisisNotice = ({ title }: { title: string }) => (
  <div class="crisis-note" role="note">
    <Icon name="heart" />
    <div>
      <b>{title}</b>
      <p>{strings.care}</p>
      <p>
        <a href={helplines} target="_blank" rel="noopener noreferrer">
          {strings.findHelp} (findahelpline.com)
        </a>
      </p>
    </div>
  </div>
);

/**
 * FinishNotice explains why an answer is incomplete. `askedOf` is the assistant's ID if the current user
 * asked the question.
 */
function FinishNotice({ ending, askedOf }: { ending: FinishReason; askedOf?: string }) {
  if (ending === 'SELF_HARM') return <CrisisNotice title={strings.endings.SELF_HARM} />;
  return (
    <p class="ended">
      <Icon name={ending === 'STOPPED' ? 'pause' : ending === 'WITHDRAWN' ? 'lock' : 'warn'} small />
      <span>
        {strings.endings[ending]}{' '}
        {askedOf && ending === 'REFUSED' && mayMessage(askedOf) && (
          <a href={toAsk(askedOf)} tabIndex={-1}>
            {strings.askAlone}
          </a>
        )}
      </span>
    </p>
  );
}
