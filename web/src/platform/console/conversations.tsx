// The conversation and live event pages. Their endpoints return only metadata, never message content.

import { useSignal } from '@preact/signals';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { noPolling, tenant, useEndpoint } from './api.ts';
import { formatTimestamp, formatDateTime, formatNumber } from './metrics.ts';
import {
  InputForm,
  Card,
  PropertyList,
  Page,
  Table,
  ConversationLink,
  useFilter,
  usePager,
  UserLink,
  type ResultPage,
} from './components.tsx';
import { AuditNotice } from './users.tsx';

interface ConversationInfo {
  id: number;
  type: string;
  name?: string;
  size: number;
  messages: number;
  created?: string;
  active?: string;
  members: ResultPage<{ user: string; role: string; joined?: string }>;
}

export function Conversations() {
  const [after, pages] = usePager();
  return (
    <Page
      title="Conversations"
      description={
        <>
          Message content is not shown. <AuditNotice />
        </>
      }
      query={useEndpoint<ResultPage<ConversationInfo>>('conversations', { tenant: tenant.value, after }, noPolling)}
    >
      {(page) => (
        <>
          <InputForm
            field="Conversation ID"
            button="Find"
            perform={(id) => {
              location.hash = `#/conversations/${encodeURIComponent(id.replace(/^c:/, ''))}`;
            }}
          />
          <Card>
            <Table
              of="Conversations"
              rows={page.items}
              none={['chats', 'No conversations.']}
              columns={[
                ['ID', (c) => <ConversationLink id={c.id} />],
                ['Type', (c) => c.type],
                ['Name', (c) => c.name && <bdi>{c.name}</bdi>, 'long'],
                ['Members', (c) => formatNumber(c.size), 'num'],
                ['Messages', (c) => formatNumber(c.messages), 'num'],
                ['Last activity', (c) => formatDateTime(c.active), 'num'],
              ]}
            />
          </Card>
          {pages(page)}
        </>
      )}
    </Page>
  );
}

export function Conversation({ id }: { id: string }) {
  const [after, pages] = usePager();
  const query = useEndpoint<ConversationInfo>(
    'conversation',
    { tenant: tenant.value, id: /^\d{1,16}$/.test(id) ? Number(id) : 0, after },
    noPolling,
  );
  return (
    <Page title={query.answer?.name ?? `Conversation ${id}`} description={<AuditNotice />} query={query}>
      {(c) => (
        <>
          <PropertyList
            all={{
              ID: c.id,
              Type: c.type,
              Members: formatNumber(c.size),
              'Total messages': formatNumber(c.messages),
              Created: formatDateTime(c.created),
              'Last activity': formatDateTime(c.active),
            }}
          />
          <Card title="Members">
            <Table
              of="Members"
              rows={c.members.items}
              none={['people', 'No members.']}
              columns={[
                ['User', (m) => <UserLink id={m.user} />],
                ['Role', (m) => m.role],
                ['Joined', (m) => formatDateTime(m.joined), 'num'],
              ]}
            />
          </Card>
          {pages(c.members)}
        </>
      )}
    </Page>
  );
}

interface LiveEvent {
  conversation_id: number;
  event: { type: string; seq: number; at: number; by?: string };
}
interface Tail {
  events: LiveEvent[];
  after: number;
  missed?: boolean;
}

/** The maximum number of events to keep, and the polling interval in milliseconds. */
const [mostEvents, liveEvery] = [200, 1000];

export function Live() {
  const [[filter, has], seen, paused, missed] = [
    useFilter(),
    useSignal<LiveEvent[]>([]),
    useSignal<LiveEvent[] | undefined>(undefined),
    useSignal(false),
  ];
  const who = useMemo(() => String(Math.random()).slice(2), []);
  const query = useEndpoint<Tail>(
    'live',
    { tenant: tenant.value, who },
    () => liveEvery,
    ({ after }) => ({ after }),
  );
  useLayoutEffect(() => {
    seen.value = [...(query.answer?.events.filter(has).reverse() ?? []), ...seen.value].slice(0, mostEvents);
    missed.value ||= Boolean(query.answer?.missed);
  }, [query.answer]);
  return (
    <Page
      title="Live events"
      description={
        <>
          Events in real time, without message content. <AuditNotice />
        </>
      }
      query={{ ...query, body: { ...query.body, after: query.answer?.after } }}
    >
      {() => (
        <>
          <div class="action-group">
            {filter}
            <button
              class="button"
              onClick={() => {
                paused.value = paused.value ? undefined : seen.value;
              }}
            >
              {paused.value ? 'Resume' : 'Pause'}
            </button>
            {missed.value && <span class="chip warn">Some events were skipped</span>}
          </div>
          <Card>
            <Table
              of="Events"
              rows={(paused.value ?? seen.value).filter(has)}
              none={['clock', 'Waiting for events…']}
              columns={[
                ['Time', (h) => formatTimestamp(h.event.at)],
                ['Event', (h) => h.event.type],
                ['User', (h) => <UserLink id={h.event.by} />],
                ['Conversation', (h) => <ConversationLink id={h.conversation_id} />, 'num'],
                ['Seq', (h) => h.event.seq, 'num'],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}
