// An app's settings, export and deletion.

import { useSignal } from '@preact/signals';
import { httpCall } from '../../api/http.ts';
import type { AppSetting } from '@kith/sdk/types';
import { formatBytes, t } from '../../i18n/index.ts';
import { download } from '../../components/download.ts';
import { navigate } from '../../route.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { closeSheet } from '../../ui/sheet.tsx';
import { ActionButton, Field, Form, Labeled, PageHeader, showSheet, Warning } from './components.tsx';
import { command, useMethod, type AppPageProps } from './state.ts';
import { strings } from './strings.ts';

/** The server returns this instead of a secret's value. */
const hiddenValue = '(not shown)';

export function AppSettings({ app: { app = '' } }: AppPageProps) {
  const { data, error } = useMethod('Apps.Get', { app });
  const filter = useSignal('');
  const settings = data?.settings?.filter(({ key }) => key!.includes(filter.value));
  return (
    <>
      <PageHeader title={strings.pages.settings} />
      <Rows>
        <ExportRow app={app} />
        <li>
          <RowLabel name={strings.deleteApp} hint={strings.deleteAppHint} />
          <button class="button bad" onClick={() => showDeleteForm(app)}>
            {t.delete}
          </button>
        </li>
      </Rows>
      <header class="portal-header">
        <h2 class="grow">{strings.configuration}</h2>
        <a class="button plain" href="/docs/tenants#change-settings" target="_blank" rel="noopener">
          {strings.reference}
        </a>
        <label class="field">
          <Icon name="search" small />
          <input
            type="search"
            placeholder={strings.filter}
            aria-label={strings.filter}
            onInput={(e) => {
              filter.value = e.currentTarget.value.trim().toLowerCase();
            }}
          />
        </label>
      </header>
      <Warning text={error} />
      {settings && (
        <Rows>
          {settings.map((setting) => (
            <li key={setting.key}>
              <button class="wide portal-setting" onClick={() => showSettingForm(app, setting)}>
                <code class="grow">{setting.key}</code>
                <span class={setting.value ? 'truncate' : 'truncate small faint'}>
                  {setting.value ?? setting.default_value}
                </span>
                <Icon name="next" small />
              </button>
            </li>
          ))}
          {!settings.length && <li class="soft">{strings.noSettings}</li>}
        </Rows>
      )}
    </>
  );
}

function ExportRow({ app }: { app: string }) {
  const received = useSignal(0);
  const showProgress = (size: number) => {
    received.value = size;
  };
  async function save() {
    await httpCall('Apps.Get', { app }); // Refreshes an expired access token.
    await download(`/v1/apps/${app}/export`, `${app}.zip`, showProgress).finally(() => showProgress(0));
  }
  return (
    <li>
      <RowLabel name={strings.exportData} hint={strings.exportHint} />
      <ActionButton action={save}>{received.value ? formatBytes(received.value) : strings.download}</ActionButton>
    </li>
  );
}

function showSettingForm(app: string, { key = '', value, default_value }: AppSetting) {
  async function save({ text = '' }: Record<string, string>) {
    if (text !== hiddenValue) await command('Apps.Set', { app, settings: [{ key, value: text.trim() }] });
    closeSheet();
  }
  showSheet(
    key,
    <Form button={t.save} draft={`setting ${app} ${key}`} submit={save}>
      <Labeled label={strings.value} hint={strings.valueHint}>
        <textarea
          name="text"
          rows={2}
          spellcheck={false}
          autocapitalize="off"
          placeholder={default_value}
          defaultValue={value}
          autofocus
          onFocus={(e) => e.currentTarget.select()}
        />
      </Labeled>
    </Form>,
  );
}

function showDeleteForm(app: string) {
  async function remove({ name }: Record<string, string>) {
    if (name!.trim() !== app) throw new Error(strings.nameMismatch);
    await command('Apps.Delete', { app });
    closeSheet();
    navigate('#/');
  }
  showSheet(
    strings.deleteApp,
    <Form button={strings.deleteApp} destructive submit={remove}>
      <p class="soft">{strings.deleteAppWarning}</p>
      <Field label={strings.typeToConfirm(app)} name="name" autofocus />
    </Form>,
  );
}
