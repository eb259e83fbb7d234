// An app's callback rules and their recent deliveries.

import { useSignal } from '@preact/signals';
import type { AppCallback, AppCallbacksResponse } from '@kith/sdk/types';
import { cachedFormatter, t } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import {
  ActionButton,
  Empty,
  Field,
  Form,
  Labeled,
  PageHeader,
  showError,
  showSecret,
  showSheet,
  Warning,
} from './components.tsx';
import { command, refetchAll, useMethod, type AppPageProps } from './state.ts';
import { strings } from './strings.ts';

/** The server's default timeout for a pre-send callback, in ms. */
const defaultTimeout = 200;

export function Callbacks({ app: { app } }: AppPageProps) {
  const { data, error } = useMethod('Apps.Callbacks', { app });
  const remove = ({ id }: AppCallback) =>
    confirm(strings.removeCallback, strings.removeCallbackHint, t.remove, () =>
      command('Apps.RemoveCallback', { app, id }).catch(showError),
    );
  return (
    <>
      <PageHeader title={strings.pages.callbacks} intro={strings.callbacksIntro}>
        <button class="button main" onClick={() => showSheet(strings.addCallback, <CallbackForm app={app} />)}>
          <Icon name="plus" small />
          {strings.addCallback}
        </button>
      </PageHeader>
      <Warning text={error} />
      {data && !data.callbacks && <Empty icon="hook" text={strings.noCallbacks} />}
      {data?.callbacks && (
        <>
          <Rows>
            {data.callbacks.map((callback) => (
              <li key={callback.id}>
                <span class="chip">#{callback.id}</span>
                <RowLabel name={callback.url!} hint={describe(callback)} />
                <button class="icon" aria-label={`${t.remove} #${callback.id}`} onClick={() => remove(callback)}>
                  <Icon name="bin" />
                </button>
              </li>
            ))}
          </Rows>
          <header class="portal-header">
            <h2 class="grow">{strings.deliveries}</h2>
            <ActionButton action={refetchAll}>{strings.refresh}</ActionButton>
          </header>
          {data.pending && (
            <Warning text={strings.pending(data.pending)}>
              <ActionButton look="little" action={() => command('Apps.ReplayCallbacks', { app })}>
                {strings.replay}
              </ActionButton>
            </Warning>
          )}
          <Deliveries deliveries={data.deliveries} />
        </>
      )}
    </>
  );
}

function describe({ kind, timeout_ms = defaultTimeout, on_failure, offline }: AppCallback) {
  if (kind === 'post') return offline ? `${strings.postSend} · chat_offline` : strings.postSend;
  const fallback = on_failure === 'refuse' ? strings.refuseMessage : strings.acceptMessage;
  return `${strings.preSend} · ${strings.milliseconds(timeout_ms)} · ${strings.onFailure}: ${fallback.toLowerCase()}`;
}

function CallbackForm({ app }: { app?: string }) {
  const preSend = useSignal(false);
  async function add({ timeout, offline, ...rest }: Record<string, string>) {
    const callback = { ...rest, timeout_ms: Number(timeout ?? 0), offline: Boolean(offline) };
    showSecret(strings.signingSecret, (await command('Apps.AddCallback', { app, callback })).secret);
  }
  return (
    <Form button={t.add} draft={`callback ${app}`} submit={add}>
      <Field
        label="URL"
        hint={strings.urlHint}
        name="url"
        type="url"
        placeholder="https://example.com/chat"
        autofocus
      />
      <Labeled label={strings.when} hint={preSend.value ? strings.preSendHint : strings.postSendHint}>
        <select
          name="kind"
          onChange={(e) => {
            preSend.value = e.currentTarget.value === 'pre';
          }}
        >
          <option value="post">{strings.postSend}</option>
          <option value="pre">{strings.preSend}</option>
        </select>
      </Labeled>
      {preSend.value ? (
        <>
          <Field label={strings.timeout} name="timeout" type="number" min={1} defaultValue={`${defaultTimeout}`} />
          <Labeled label={strings.onFailure}>
            <select name="on_failure">
              <option value="accept">{strings.acceptMessage}</option>
              <option value="refuse">{strings.refuseMessage}</option>
            </select>
          </Labeled>
        </>
      ) : (
        <label class="portal-option">
          <span class="grow">{strings.offlineEvents}</span>
          <input class="switch" type="checkbox" name="offline" />
        </label>
      )}
    </Form>
  );
}

const outcomeTones: Record<string, string> = { failed: 'bad', refused: 'warn' };

function Deliveries({ deliveries }: Pick<AppCallbacksResponse, 'deliveries'>) {
  if (!deliveries) return <Empty icon="clock" text={strings.noDeliveries} />;
  return (
    <div class="card portal-table" role="group" aria-label={strings.deliveries} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {strings.deliveryColumns.map((name) => (
              <th key={name}>{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {deliveries.map(({ outcome = '', ...delivery }, i) => (
            <tr key={i}>
              <td>
                <span class={`chip ${outcomeTones[outcome] ?? 'good'}`}>{strings.outcomes[outcome] ?? outcome}</span>{' '}
                {delivery.status}
                {delivery.error && <p class="small soft">{delivery.error}</p>}
              </td>
              <td>{cachedFormatter(delivery.at!, 'delivery', { dateStyle: 'medium', timeStyle: 'medium' })}</td>
              <td>#{delivery.callback_id}</td>
              <td>
                <code>{delivery.kind}</code>
              </td>
              <td>
                <code>{delivery.msg_id}</code>
              </td>
              <td>{strings.milliseconds(delivery.duration_ms ?? 0)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
