// An app's identifiers and client secrets.

import type { AppItem } from '@kith/sdk/types';
import { formatDateTime, formatRelative } from '../../i18n/index.ts';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { CopyRow, Form, Labeled, PageHeader, showSecret, showSheet, Snippet, Warning } from './components.tsx';
import { curl, secretPlaceholder } from './quick-start.tsx';
import { command, rememberSecret, restUrl, useMethod, type AppPageProps } from './state.ts';
import { strings } from './strings.ts';

/** How long a replaced secret can stay valid, in seconds. The first is the default. */
const gracePeriods = [86_400, 3600, 0];

function showRotateForm(app: AppItem) {
  async function rotate({ seconds }: Record<string, string>) {
    const { client_secret } = await command('Apps.RotateSecret', { app: app.app, seconds: Number(seconds) });
    rememberSecret(app, client_secret);
    showSecret(strings.clientSecret, client_secret);
  }
  showSheet(
    strings.rotate,
    <Form button={strings.createSecret} submit={rotate}>
      <Labeled label={strings.oldSecretExpires} hint={strings.rotateHint}>
        <select name="seconds">
          {gracePeriods.map((seconds) => (
            <option key={seconds} value={seconds}>
              {seconds ? formatRelative(seconds) : strings.immediately}
            </option>
          ))}
        </select>
      </Labeled>
    </Form>,
  );
}

export function Keys({ app }: AppPageProps) {
  const { data, error } = useMethod('Apps.Get', { app: app.app });
  const tokenRequest = { grant_type: 'client_credentials', client_id: app.client_id, client_secret: secretPlaceholder };
  return (
    <>
      <PageHeader title={strings.pages.keys} intro={strings.keysIntro} />
      <Rows>
        <CopyRow name={strings.restUrl} text={restUrl(app)} />
        <CopyRow name={strings.appKey} text={app.app_key} />
        <CopyRow name={strings.clientId} text={app.client_id} />
        <CopyRow name={strings.tenant} text={app.tenant} />
      </Rows>
      <header class="portal-header">
        <h2 class="grow">{strings.clientSecret}</h2>
        <button class="button" onClick={() => showRotateForm(app)}>
          {strings.rotate}
        </button>
      </header>
      <Warning text={error} />
      {data?.secrets && (
        <Rows>
          {data.secrets.map(({ created_at = 0, until }) => (
            <li key={created_at}>
              <RowLabel
                name={until ? strings.oldSecret : strings.currentSecret}
                hint={until ? strings.expires(formatDateTime(until)) : strings.created(formatDateTime(created_at))}
              />
              <span class={until ? 'chip warn' : 'chip good'}>{until ? strings.expiring : strings.active}</span>
            </li>
          ))}
        </Rows>
      )}
      <header class="portal-header">
        <h2>{strings.appToken}</h2>
        <p class="soft">{strings.appTokenHint}</p>
      </header>
      <Snippet title="POST /token" code={curl(`${restUrl(app)}/token`, tokenRequest)} />
    </>
  );
}
