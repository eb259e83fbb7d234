// The pages for webhooks, dead letters and a development server's verification codes.

import { useEffect } from 'preact/hooks';
import { noPolling, tenant, useEndpoint } from './api.ts';
import { count, formatTimestamp, formatDuration, formatNumber, report } from './metrics.ts';
import { runAction, Card, PropertyList, Page, Table, ConversationLink } from './components.tsx';

interface Attempt {
  at: string;
  type: string;
  conversation_id: number;
  seq: number;
  status?: number;
  error?: string;
  took_ms: number;
}
interface Webhook {
  configured: boolean;
  host: string;
  failures: number;
  waiting: number;
  attempts: Attempt[] | null;
}

const often = () => 2000;

const AttemptResult = ({ to: a }: { to: Attempt }) => (
  <>
    <span class={a.error ? 'chip bad' : 'chip good'}>{a.status ?? 'None'}</span>{' '}
    {a.error?.replace(/^the endpoint returned \d+/, 'not delivered') ?? 'delivered'}
  </>
);

export function Webhooks() {
  const query = useEndpoint<Webhook>('webhooks', { tenant: tenant.value }, often);
  const again = (a?: Attempt) =>
    runAction(
      'webhooks/again',
      { tenant: tenant.value, conversation_id: a?.conversation_id, seq: a?.seq },
      'Sending. The response will appear at the top of the list.',
    ).then(query.again);
  return (
    <Page
      title="Webhooks"
      description="Failed deliveries are retried automatically. “Resend” makes one attempt with the same webhook-id. Response bodies are not stored, because they may contain message content."
      query={query}
      tools={
        Boolean(query.answer?.waiting) && (
          <button class="button little main" onClick={() => again()}>
            Retry all
          </button>
        )
      }
    >
      {({ configured, host, failures, waiting, attempts }) => (
        <>
          {configured && (
            <PropertyList
              all={{
                Endpoint: host,
                'Last response': attempts?.[0] ? <AttemptResult to={attempts[0]} /> : '–',
                'Consecutive failures': formatNumber(failures),
                Pending: count(waiting, 'conversation'),
              }}
            />
          )}
          <Card title={configured ? 'Recent attempts' : undefined}>
            <Table
              of="Attempts"
              rows={attempts ?? []}
              none={[
                'hook',
                configured
                  ? 'No deliveries since the server started.'
                  : `No webhook configured. Set url and secret in [tenants.${tenant.value}.webhook], then send SIGHUP to the server.`,
              ]}
              columns={[
                ['Time', (a) => formatTimestamp(a.at)],
                ['Event', (a) => a.type],
                ['Conversation', (a) => (a.conversation_id ? <ConversationLink id={a.conversation_id} /> : '–')],
                ['Seq', (a) => a.seq, 'num'],
                ['Response', (a) => <AttemptResult to={a} />, 'long'],
                ['Duration', (a) => formatDuration(a.took_ms), 'num'],
                [
                  '',
                  (a) =>
                    a.conversation_id > 0 && (
                      <button class="button little" onClick={() => again(a)}>
                        Resend
                      </button>
                    ),
                  'num',
                ],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}

interface DeadLetter {
  from: string;
  number: number;
  method: string;
  reason: string;
  sent: string;
  parked_at?: string;
}

export function DeadLetters() {
  const query = useEndpoint<{ total: number; letters: DeadLetter[] }>('deadletters', undefined, noPolling);
  useEffect(() => {
    if (query.answer) query.again();
  }, [report.value.dead_letters > 0]); // Refetch rarely, because the request scans all timers.
  const replay = () =>
    runAction('deadletters/replay', {}, 'Replay started. Items that fail again will reappear here.').then(query.again);
  return (
    <Page
      title="Dead letters"
      description="Internal commands and webhook events that could not be delivered. Fix the cause, then replay them."
      query={query}
      tools={
        Boolean(query.answer?.total) && (
          <button class="button little main" onClick={replay}>
            Replay all
          </button>
        )
      }
    >
      {({ total, letters }) => (
        <Card
          title={total > letters.length ? `First ${formatNumber(letters.length)} of ${formatNumber(total)}` : undefined}
        >
          <Table
            of="Dead letters"
            rows={letters}
            none={['check', 'No dead letters.']}
            columns={[
              ['Method', (l) => l.method],
              ['Source', (l) => l.from],
              ['Sequence', (l) => l.number, 'num'],
              ['Error', (l) => l.reason, 'long'],
              ['Sent', (l) => formatTimestamp(l.sent), 'num'],
              ['Failed', (l) => formatTimestamp(l.parked_at), 'num'],
            ]}
          />
        </Card>
      )}
    </Page>
  );
}

export const Mailbox = () => (
  <Page
    title="Mailbox"
    description="A development server doesn’t send email or SMS. Verification codes appear here, newest first."
    query={useEndpoint<{ codes: { at: string; by: string; to: string; code: string }[] }>('mailbox', {}, often)}
  >
    {({ codes }) => (
      <Card>
        <Table
          of="Codes"
          rows={codes}
          none={['at', 'No codes requested yet.']}
          columns={[
            ['Code', (c) => c.code],
            ['To', (c) => c.to, 'long'],
            ['Channel', (c) => c.by],
            ['Time', (c) => formatTimestamp(c.at), 'num'],
          ]}
        />
      </Card>
    )}
  </Page>
);
