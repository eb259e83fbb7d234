// The tool calls of agents, with the messages that each read or sent.

import type { AnswerSource, AssistantUse } from '@kith/sdk/types';
import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { call, connected } from '../../api/socket.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { Skeleton } from '../../ui/skeleton.tsx';
import { Source } from '../assistant/receipt.tsx';
import { strings } from './strings.ts';

/** The number of messages to show at a time. Each costs one request. */
const pageSize = 12;

/** Receipts lists the calls of one agent, or of all agents, including disconnected ones. */
export function Receipts({ agent }: { agent?: string }): VNode {
  const { items, end } = usePagedQuery(
    (cursor) => call('Assistants.Usage', { cursor, assistant: agent }),
    (page) => page.uses?.flatMap(({ use }) => (use?.agent_tool ? use : [])),
    undefined,
    (use) => use,
    { showsRefusal: true },
  );
  return (
    <>
      <ul class="card rows uses" aria-label={strings.receipts}>
        {!items.value && (connected.value ? <Skeleton /> : <li class="soft">{t.offline}</li>)}
        {items.value?.length === 0 && <li class="soft">{strings.noReceipts}</li>}
        {items.value?.map((use, i) => (
          <Call key={`${use.at} ${i}`} use={use} />
        ))}
      </ul>
      <div ref={end} />
    </>
  );
}

function Call({ use }: { use: AssistantUse }): VNode {
  const { at = 0, model: name, agent_tool = '', ending, receipt, sent } = use;
  const sources = sent ? [sent] : (receipt?.sources ?? []);
  const done = (strings.tools as Record<string, string>)[agent_tool] ?? agent_tool;
  return (
    <li>
      <p>
        <b dir="auto">{name}</b>
        <time class="small soft">{formatDateTime(at)}</time>
      </p>
      <p class="small soft">{ending === 'REFUSED' ? `${done} · ${strings.refused}` : done}</p>
      {sources.length > 0 && <Messages sources={sources} title={sent ? strings.sent : strings.read(sources.length)} />}
    </li>
  );
}

function Messages({ sources, title }: { sources: readonly AnswerSource[]; title: string }): VNode {
  const shown = useSignal(0);
  const showMore = () => {
    shown.value += pageSize;
  };
  return (
    <details class="small" onToggle={() => shown.value || showMore()}>
      <summary>{title}</summary>
      <ol class="sources">
        {sources.slice(0, shown.value).map((source, i) => (
          <Source key={i} n={i + 1} source={source} />
        ))}
      </ol>
      {sources.length > shown.value && (
        <button class="button little" onClick={showMore}>
          {t.more}
        </button>
      )}
    </details>
  );
}
