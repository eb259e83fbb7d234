// What the server sends: webhooks, dead letters, and the codes of a development server.

import { useEffect } from 'preact/hooks';
import { noPolling, tenant, useQuery } from './api.ts';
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
    {a.error?.replace(/^the endpoint answered \d+/, 'not delivered') ?? 'delivered'}
  </>
);

export function Webhooks() {
  const asked = useQuery<Webhook>('webhooks', { tenant: tenant.value }, often);
  const again = (a?: Attempt) =>
    runAction(
      'webhooks/again',
      { tenant: tenant.value, conversation_id: a?.conversation_id, seq: a?.seq },
      'On its way. The answer appears at the top of the list.',
    ).then(asked.again);
  return (
    <Page
      title="Webhooks"
      says="An event that was never delivered is tried again by itself; “Send again” tries once, with the same webhook-id. The body of an answer is not kept, because it may repeat a message."
      asked={asked}
      tools={
        Boolean(asked.answer?.waiting) && (
          <button class="button little main" onClick={() => again()}>
            Try all now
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
                'Last answer': attempts?.[0] ? <AttemptResult to={attempts[0]} /> : '–',
                'Failures in a row': formatNumber(failures),
                Waiting: count(waiting, 'conversation'),
              }}
            />
          )}
          <Card title={configured ? 'Latest attempts' : undefined}>
            <Table
              of="Attempts"
              rows={attempts ?? []}
              none={[
                'hook',
                configured
                  ? 'Nothing was sent since the server started.'
                  : `There is no webhook. Set url and secret in [tenants.${tenant.value}.webhook], and send the server SIGHUP.`,
              ]}
              columns={[
                ['When', (a) => formatTimestamp(a.at)],
                ['Event', (a) => a.type],
                ['Conversation', (a) => (a.conversation_id ? <ConversationLink id={a.conversation_id} /> : '–')],
                ['Seq', (a) => a.seq, 'num'],
                ['Answer', (a) => <AttemptResult to={a} />, 'long'],
                ['Took', (a) => formatDuration(a.took_ms), 'num'],
                [
                  '',
                  (a) =>
                    a.conversation_id > 0 && (
                      <button class="button little" onClick={() => again(a)}>
                        Send again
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
  const asked = useQuery<{ total: number; letters: DeadLetter[] }>('deadletters', undefined, noPolling);
  useEffect(() => {
    if (asked.answer) asked.again();
  }, [report.value.dead_letters > 0]); // Not more often: the server also searches all timers.
  const replay = () =>
    runAction('deadletters/replay', {}, 'They are being delivered again. Those that fail come back.').then(asked.again);
  return (
    <Page
      title="Dead letters"
      says="Commands within the server, and events for webhooks, that could not be delivered. Mend the reason, then replay them."
      asked={asked}
      tools={
        Boolean(asked.answer?.total) && (
          <button class="button little main" onClick={replay}>
            Replay all
          </button>
        )
      }
    >
      {({ total, letters }) => (
        <Card
          title={
            total > letters.length ? `The first ${formatNumber(letters.length)} of ${formatNumber(total)}` : undefined
          }
        >
          <Table
            of="Dead letters"
            rows={letters}
            none={['check', 'There are none.']}
            columns={[
              ['For', (l) => l.method],
              ['From', (l) => l.from],
              ['Number or seq', (l) => l.number, 'num'],
              ['Why', (l) => l.reason, 'long'],
              ['Sent', (l) => formatTimestamp(l.sent), 'num'],
              ['Given up', (l) => formatTimestamp(l.parked_at), 'num'],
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
    says="A development server sends no mail and no SMS. Its codes are here, the latest first."
    asked={useQuery<{ codes: { at: string; by: string; to: string; code: string }[] }>('mailbox', {}, often)}
  >
    {({ codes }) => (
      <Card>
        <Table
          of="Codes"
          rows={codes}
          none={['at', 'Nobody has asked for a code.']}
          columns={[
            ['Code', (c) => c.code],
            ['To', (c) => c.to, 'long'],
            ['By', (c) => c.by],
            ['When', (c) => formatTimestamp(c.at), 'num'],
          ]}
        />
      </Card>
    )}
  </Page>
);
