// The assistant settings page: consents and question history.

import { call, connected } from '../../api/socket.ts';
import type { GeneratedEnding, UseItem } from '@kith/sdk/types';
import { Rows, Switch } from '../../ui/rows.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { consents } from '../../store/consents.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatList, formatDateTime, t } from '../../i18n/index.ts';
import { askConsent } from './consent.tsx';
import { improvementPurpose, catalog, purpose } from '../../store/assistants.ts';
import { fieldName } from './receipt.tsx';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';

export function AssistantSettings() {
  const [asking, keeping] = [purpose, improvementPurpose].map((p) => consents.value.find((c) => c.purpose === p));
  const withdraw = (purpose: string) => void consents.mutate('Consents.Withdraw', { purpose }).catch(() => {}); // The outbox reports the error.
  const keep = () =>
    void consents.mutate('Consents.Give', { purpose: improvementPurpose, version: keeping?.version }).catch(() => {});
  return (
    <>
      <Rows>
        {asking?.given ? (
          <Switch name={strings.mayAsk} hint={strings.mayAskDescription} on set={() => withdraw(purpose)} />
        ) : (
          <li>
            <button class="wide" aria-haspopup="dialog" onClick={() => askConsent()}>
              <span class="grow">{strings.mayAsk}</span>
              <span class="value">{strings.seeWhat}</span>
            </button>
          </li>
        )}
        <Switch
          name={strings.keepTexts}
          hint={strings.keepTextsDescription}
          on={keeping && Boolean(keeping.given)}
          set={(on) => (on ? keep() : withdraw(improvementPurpose))}
        />
      </Rows>
      <h2>{strings.record}</h2>
      <p class="small soft retention-note">{strings.recorded(catalog.value?.record_days ?? 0)}</p>
      <UsageLog key={String(keeping?.given)} />
    </>
  );
}

function UsageLog() {
  const { items, end } = usePagedQuery(
    async (cursor) => {
      const { uses = [], cursor: next } = await call('Assistants.Usage', { cursor });
      return { items: uses.filter(({ use }) => !use?.agent_tool), cursor: next };
    },
    (page) => page.items,
    undefined,
    (item) => item,
    { showsRefusal: true },
  );
  return (
    <>
      <ul class="card rows uses" aria-label={strings.record}>
        {!items.value && (connected.value ? <Skeleton /> : <li class="soft">{t.offline}</li>)}
        {items.value?.length === 0 && <li class="soft">{strings.noUses}</li>}
        {items.value?.map((item, i) => (
          <UsageRow key={i} {...item} />
        ))}
      </ul>
      <div ref={end} />
    </>
  );
}

function UsageRow({ use = {}, texts }: UseItem) {
  const {
    at = 0,
    assistant = '',
    model,
    by_api,
    fields = [],
    sources,
    ending,
    prompt_tokens = 0,
    answer_tokens = 0,
  } = use;
  const ended = (strings.endings as Partial<Record<GeneratedEnding, string>>)[ending ?? 'COMPLETE'];
  const facts = [
    model,
    sources && strings.messages(sources),
    prompt_tokens + answer_tokens > 0 && strings.tokens(prompt_tokens + answer_tokens),
    by_api && strings.byApi,
  ];
  return (
    <li>
      <p>
        <b dir="auto">{nameOf(person(assistant))}</b>
        <time class="small soft">{formatDateTime(at)}</time>
      </p>
      <p class="small soft">{facts.filter(Boolean).join(' · ')}</p>
      {fields.length > 0 && (
        <p class="small soft">
          {strings.wasShown}:{' '}
          {formatList(
            fields.map((f) => fieldName(f).toLowerCase()),
            'unit',
          )}
        </p>
      )}
      {ended && <p class="small">{ending === 'SELF_HARM' ? strings.helpShown : ended}</p>}
      {texts && (
        <details class="small">
          <summary>{strings.keptTexts}</summary>
          <p dir="auto">
            <b>{texts.question}</b>
          </p>
          <p dir="auto">{texts.answer}</p>
        </details>
      )}
    </li>
  );
}
