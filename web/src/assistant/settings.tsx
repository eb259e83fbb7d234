// The page of the settings about assistants: what the person has agreed to, and what the server has noted of their questions.

import { call, open } from '../api/socket.ts';
import type { GeneratedEnding, UseItem } from '../api/types.gen.ts';
import { usePages } from '../groups/pagination.ts';
import { Rows, Switch } from '../ui/rows.tsx';
import { Wait } from '../ui/skeleton.tsx';
import { consents } from '../legal/consents.tsx';
import { nameOf, person } from '../store/state.ts';
import { list, moment, t } from '../i18n/all.ts';
import { askConsent } from './consent.tsx';
import { improving, offered, purpose } from './catalog.ts';
import { fieldName } from './receipt.tsx';
import { say } from './strings.ts';

export function AssistantSettings() {
  const [asking, keeping] = [purpose, improving].map((p) => consents.value.find((c) => c.purpose === p));
  const withdraw = (purpose: string) => void consents.does('Consents.Withdraw', { purpose }).catch(() => {}); // The page shows the server's sentence.
  const keep = () =>
    void consents.does('Consents.Give', { purpose: improving, version: keeping?.version }).catch(() => {});
  return (
    <>
      <Rows>
        {asking?.given ? (
          <Switch name={say.mayAsk} hint={say.mayAskSays} on set={() => withdraw(purpose)} />
        ) : (
          <li>
            <button class="wide" aria-haspopup="dialog" onClick={() => askConsent()}>
              <span class="grow">{say.mayAsk}</span>
              <span class="value">{say.seeWhat}</span>
            </button>
          </li>
        )}
        <Switch
          name={say.keepTexts}
          hint={say.keepTextsSays}
          on={keeping && Boolean(keeping.given)}
          set={(on) => (on ? keep() : withdraw(improving))}
        />
      </Rows>
      <h2>{say.record}</h2>
      <p class="small soft record-says">{say.recorded(offered.value?.record_days ?? 0)}</p>
      <Uses key={String(keeping?.given)} />
    </>
  );
}

function Uses() {
  const { items, end } = usePages<UseItem>(
    async (cursor) => {
      const { uses = [], cursor: next } = await call('Assistants.Usage', { cursor });
      return { items: uses, cursor: next };
    },
    (there, more) => [...there, ...more],
  );
  return (
    <>
      <ul class="card rows uses" aria-label={say.record}>
        {!items.value && (open.value ? <Wait /> : <li class="soft">{t.offline}</li>)}
        {items.value?.length === 0 && <li class="soft">{say.noUses}</li>}
        {items.value?.map((item, i) => (
          <Use key={i} {...item} />
        ))}
      </ul>
      <div ref={end} />
    </>
  );
}

function Use({ use = {}, texts }: UseItem) {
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
  const ended = (say.endings as Partial<Record<GeneratedEnding, string>>)[ending ?? 'COMPLETE'];
  const facts = [
    model,
    sources && say.messages(sources),
    prompt_tokens + answer_tokens > 0 && say.tokens(prompt_tokens + answer_tokens),
    by_api && say.byApi,
  ];
  return (
    <li>
      <p>
        <b dir="auto">{nameOf(person(assistant))}</b>
        <time class="small soft">{moment(at)}</time>
      </p>
      <p class="small soft">{facts.filter(Boolean).join(' · ')}</p>
      {fields.length > 0 && (
        <p class="small soft">
          {say.wasShown}:{' '}
          {list(
            fields.map((f) => fieldName(f).toLowerCase()),
            'unit',
          )}
        </p>
      )}
      {ended && <p class="small">{ending === 'SELF_HARM' ? say.helpShown : ended}</p>}
      {texts && (
        <details class="small">
          <summary>{say.keptTexts}</summary>
          <p dir="auto">
            <b>{texts.question}</b>
          </p>
          <p dir="auto">{texts.answer}</p>
        </details>
      )}
    </li>
  );
}
