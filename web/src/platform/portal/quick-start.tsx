// The quick start: REST requests with the app's own values, to copy or to run from the page.

import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { randomId } from '../../api/session.ts';
import type { AppItem } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { ActionButton, Field, PageHeader, Snippet } from './components.tsx';
import { restUrl, secrets, type AppPageProps } from './state.ts';
import { strings } from './strings.ts';
import { formatList } from '../../i18n/index.ts';

/** The time limit for a sample request, in ms. */
const requestTimeout = 15_000;

export const secretPlaceholder = 'YOUR_CLIENT_SECRET';

const shellQuote = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;

/** curl returns a POSIX shell command that posts `body` as JSON. */
export const curl = (url: string, body: object, bearer?: string) =>
  [
    `curl ${shellQuote(url)}`,
    bearer && `-H ${shellQuote(`Authorization: Bearer ${bearer}`)}`,
    "-H 'Content-Type: application/json'",
    `-d ${shellQuote(JSON.stringify(body))}`,
  ]
    .filter(Boolean)
    .join(' \\\n  ');

export function QuickStart({ app }: AppPageProps) {
  const [issued, pasted] = [secrets.value[app.client_id!], useSignal('')];
  const secret = issued ?? pasted.value;
  // The sample users are real accounts, so their passwords must not be guessable.
  const users = useMemo(() => ['ann', 'bob'].map((username) => ({ username, password: randomId().slice(0, 16) })), []);
  const message = { from: 'ann', to: ['bob'], type: 'txt', body: { msg: strings.sampleMessage } };
  async function openClient() {
    const { url } = await httpCall('Apps.Link', { app: app.app, user_id: 'bob' });
    window.open(url, '_blank', 'noopener');
  }
  return (
    <>
      <PageHeader title={strings.pages.start} intro={strings.startIntro} />
      <ol class="portal-steps">
        {issued ? (
          <Step title={strings.keepSecret} text={strings.saveSecret}>
            <Snippet title={strings.clientSecret} code={issued} />
          </Step>
        ) : (
          <Step title={strings.enterSecret} text={strings.enterSecretHint}>
            <Field
              label={strings.clientSecret}
              onInput={(e) => {
                pasted.value = e.currentTarget.value.trim();
              }}
            />
          </Step>
        )}
        <Step title={strings.registerUsers} text={strings.registerUsersHint}>
          <SampleRequest app={app} secret={secret} endpoint="users" body={users} />
        </Step>
        <Step title={strings.sendMessage} text={strings.sendMessageHint}>
          <SampleRequest app={app} secret={secret} endpoint="messages/users" body={message} recipient="bob" />
        </Step>
        <Step title={strings.seeMessage} text={strings.seeMessageHint}>
          <ActionButton look="main" action={openClient}>
            {strings.openClient}
          </ActionButton>
        </Step>
      </ol>
      <h2>{strings.nextSteps}</h2>
      <Rows>
        {Object.entries(strings.guides).map(([guide, label]) => (
          <li key={guide}>
            <a href={`/docs/${guide}`} target="_blank" rel="noopener">
              <RowLabel {...label} />
              <Icon name="next" small />
            </a>
          </li>
        ))}
      </Rows>
    </>
  );
}

const Step = ({ title, text, children }: { title: string; text: string; children: ComponentChildren }) => (
  <li>
    <h2>{title}</h2>
    <p class="soft">{text}</p>
    {children}
  </li>
);

interface SampleRequestProps {
  app: AppItem;
  secret: string;
  endpoint: string;
  body: object;
  /** A user who must exist. The API accepts a message to an unknown user, and drops it. */
  recipient?: string;
}

interface RegisterReply {
  data?: { username?: string; registerUserFailReason?: string }[];
}

function SampleRequest({ app, secret, endpoint, body, recipient }: SampleRequestProps) {
  const note = useSignal('');
  const result = useSignal<{ ok: boolean; status: number; json: string } | undefined>(undefined);
  const url = `${restUrl(app)}/${endpoint}`;
  async function run() {
    const init = {
      headers: { Authorization: `Bearer ${secret}`, 'Content-Type': 'application/json' },
      signal: AbortSignal.timeout(requestTimeout),
    };
    if (recipient && (await fetch(`${restUrl(app)}/users/${recipient}`, init)).status === 404) {
      note.value = strings.registerFirst;
      return;
    }
    const response = await fetch(url, { ...init, method: 'POST', body: JSON.stringify(body) });
    const reply: RegisterReply = await response.json();
    const failures = Array.isArray(reply.data) ? reply.data.filter((user) => user.registerUserFailReason) : [];
    const existing = failures.filter((user) => user.registerUserFailReason!.endsWith('already exists'));
    note.value = existing.length ? strings.alreadyRegistered(formatList(existing.map((user) => user.username!))) : '';
    const ok = response.ok && failures.length === existing.length;
    result.value = { ok, status: response.status, json: JSON.stringify(reply, null, 2) };
  }
  return (
    <>
      <Snippet title={`POST /${endpoint}`} code={curl(url, body, secret || secretPlaceholder)}>
        {secret && (
          <ActionButton look="little main" action={run}>
            {strings.run}
          </ActionButton>
        )}
      </Snippet>
      <div aria-live="polite">
        {note.value && <p class="small">{note.value}</p>}
        {result.value && (
          <details class="portal-snippet" open={!result.value.ok}>
            <summary class="small">
              {strings.response}{' '}
              <span class={result.value.ok ? 'chip good' : 'chip bad'}>HTTP {result.value.status}</span>
            </summary>
            <pre>
              <code>{result.value.json}</code>
            </pre>
          </details>
        )}
      </div>
    </>
  );
}
