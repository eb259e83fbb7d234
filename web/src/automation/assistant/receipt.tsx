// Shows which data an answer used and who received it. Sources are fetched with the viewer's permissions,
// so deleted or inaccessible messages are never revealed.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { AnswerReceipt, AnswerReceiptField, AnswerSource } from '@kith/sdk/types';
import { authorOf, titleOf } from '../../store/titles.ts';
import { ChatAvatar, PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { PreviewText } from '../../components/text/bidi.tsx';
import { toTribe } from '../../route.ts';
import { alters, removes } from '../../messaging/search/hits.ts';
import { find, fromPage } from '@kith/sdk/log';
import { dialog } from '../../store/state.ts';
import type { SyncEvent } from '../../store/sync.ts';
import { formatShortTime, t } from '../../i18n/index.ts';
import { useQuery } from '../../store/queries.ts';
import { toSource } from './prose.tsx';
import { ToolCalls, wasSent } from './tool-calls.tsx';
import { strings } from './strings.ts';

/**
 * How long a streaming answer's data stays cached, so that the completed message can use it on first
 * render.
 */
export const handoverMs = 2000;
const recent = new Map<string, unknown>();

function useRead<T>(
  key: string,
  ask: () => Promise<T | null>,
  stale: (event: SyncEvent) => boolean,
): T | null | undefined {
  const [{ value }] = useQuery(ask, stale);
  if (value !== undefined) recent.set(key, value);
  useEffect(() => () => void setTimeout(() => recent.delete(key), handoverMs), []);
  const before = useSignal(recent.get(key) as T | null | undefined);
  return value === undefined ? before.value : value;
}

/** useReceipt returns an answer's receipt. While the answer is streaming, `seq` is the question's seq. */
export const useReceipt = (conversation_id: number, question: number, seq: number) =>
  useRead(
    `receipt ${conversation_id} ${question}`,
    () => call('Assistants.Receipt', { conversation_id, seq }),
    () => false,
  );

/** The number of sources to show at a time. Each source costs one request. */
const quoted = 12;

const stayed = (r: AnswerReceipt) => r.local && !r.reviewers && !r.tool_calls?.some(wasSent);

/**
 * destinationLabel describes who received the data. A moderation service may have received the question even if no
 * model did.
 */
function destinationLabel({ fields, local, provider = '', reviewers, tool_calls = [] }: AnswerReceipt): string {
  const toolServers = [...new Set(tool_calls.filter(wasSent).map((c) => c.recipient))].join(', ');
  return [
    fields && (local ? strings.stayed : strings.wentTo(provider)),
    reviewers && strings.checkedBy(reviewers.join(', ')),
    toolServers && strings.usedTools(toolServers),
  ]
    .filter(Boolean)
    .join(' ');
}

/** Receipt renders the cited sources and a one-line summary of data use below an answer. */
export function Receipt({ receipt, cited }: { receipt: AnswerReceipt; cited: readonly number[] }) {
  const { sources = [], fields, reviewers, left_out } = receipt;
  const shown = cited
    .filter((n) => sources[n - 1]?.seq)
    .slice(0, quoted)
    .sort((a, b) => a - b);
  return (
    <>
      {shown.length > 0 && (
        <ol class="sources" aria-label={strings.sources}>
          {shown.map((n) => (
            <Source key={n} n={n} source={sources[n - 1]!} tabIndex={-1} />
          ))}
        </ol>
      )}
      {(fields || reviewers) && (
        <p class={stayed(receipt) ? 'receipt small processed-locally' : 'receipt small'}>
          <Icon name={stayed(receipt) ? 'shield' : 'share'} small />
          <span>
            {sources.length ? strings.wereRead(sources.length) : strings.noneRead}{' '}
            {left_out ? `${strings.leftOut(left_out)} ` : ''}
            {destinationLabel(receipt)}{' '}
            {fields && (
              <button
                tabIndex={-1}
                aria-haspopup="dialog"
                onClick={() => openSheet(() => <ReceiptDetails receipt={receipt} />)}
              >
                {strings.receipt}
              </button>
            )}
          </span>
        </p>
      )}
    </>
  );
}

/** Source is a list item that links to a message in a receipt. */
export function Source({ n, source, tabIndex }: { n: number; source: AnswerSource; tabIndex?: number }) {
  const { conversation_id = 0, seq = 0 } = source;
  const inside = async () =>
    find(fromPage(await call('Messages.History', { conversation_id, around: seq, limit: 1 })), seq) ?? null;
  /** Reads a recommended post from a tribe that the user has not joined. */
  const outside = async () => {
    const { by, at = 0, content } = (await call('Posts.Get', { conversation_id, seq })).post ?? {};
    return { by, at, body: { content, system: false }, outside: true };
  };
  const read = async () => (dialog(conversation_id) ? inside() : inside().catch(outside));
  const message = useRead(
    `source ${conversation_id} ${seq}`,
    read,
    (event) => removes(event, source) || alters(event, source),
  );
  const d = dialog(conversation_id) ?? {};
  if (!message?.body.content)
    return (
      <li>
        <span>
          <span class="ref">{n}</span>
          <span class="faint truncate">{message !== undefined && strings.sourceGone}</span>
        </span>
      </li>
    );
  return (
    <li>
      <a
        href={'outside' in message ? toTribe(conversation_id, seq) : toSource(source)}
        tabIndex={tabIndex}
        onClick={closeSheet}
      >
        <span class="ref">{n}</span>
        {message.by ? <PersonAvatar id={message.by} size={22} /> : <ChatAvatar dialog={d} size={22} />}
        <span class="truncate labeled">
          <b>
            <bdi>{authorOf(d, message)}</bdi>{' '}
          </b>
          <span class="truncate" dir="auto">
            <PreviewText message={message.body} />
          </span>
        </span>
        <time class="tiny faint">{formatShortTime(message.at)}</time>
      </a>
    </li>
  );
}

export const fieldName = (field: AnswerReceiptField) =>
  field === 'FIELD_UNSPECIFIED' ? field : (strings.fields[field] ?? field);

function ReceiptDetails({ receipt }: { receipt: AnswerReceipt }) {
  const { sources = [], fields = [], model = '', earlier = 0, left_out = 0, partial } = receipt;
  const shown = useSignal(quoted);
  const named = sources.flatMap((s, i) => (s.seq ? i + 1 : [])); // Most sources are redacted for other members.
  const chats = [...new Set(sources.map((s) => dialog(s.parent_id ?? s.conversation_id ?? 0)))].flatMap((d) =>
    d ? titleOf(d) : [],
  );
  const hints: Partial<Record<AnswerReceiptField, string>> = {
    TALK: earlier ? strings.messages(earlier) : '',
    MESSAGES: [strings.messages(sources.length), ...chats].join(' · '),
  };
  return (
    <Sheet title={strings.receipt}>
      <div class="scroll receipt-details" tabIndex={0}>
        <p class={stayed(receipt) ? 'data-destination processed-locally' : 'data-destination'}>
          <Icon name={stayed(receipt) ? 'shield' : 'share'} />
          <RowLabel name={destinationLabel(receipt)} hint={`${strings.model}: ${model}`} />
        </p>
        <h3>{strings.wasShown}</h3>
        <ul class="points">
          {fields.map((f) => (
            <li key={f}>
              <Icon name="check" small />
              <RowLabel name={fieldName(f)} hint={hints[f]} />
            </li>
          ))}
        </ul>
        {(left_out > 0 || partial) && (
          <ul class="points">
            {left_out > 0 && (
              <li>
                <Icon name="minus" small />
                <RowLabel name={strings.leftOut(left_out)} hint={strings.leftOutWhy} />
              </li>
            )}
            {partial && (
              <li>
                <Icon name="minus" small />
                <RowLabel name={strings.partial} hint={strings.partialWhy} />
              </li>
            )}
          </ul>
        )}
        {receipt.tool_calls && <h3>{strings.tools}</h3>}
        <ToolCalls calls={receipt.tool_calls} showsArguments />
        {named.length > 0 && (
          <ol class="sources" aria-label={strings.sources}>
            {named.slice(0, shown.value).map((n) => (
              <Source key={n} n={n} source={sources[n - 1]!} />
            ))}
          </ol>
        )}
        {named.length > shown.value && (
          <button
            class="button"
            onClick={() => {
              shown.value += quoted;
            }}
          >
            {t.more}
          </button>
        )}
      </div>
    </Sheet>
  );
}
