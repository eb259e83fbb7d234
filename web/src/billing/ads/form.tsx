// The sheet that creates or edits an ad.

import { useMemo } from 'preact/hooks';
import { randomId } from '../../api/session.ts';
import { call, connected } from '../../api/socket.ts';
import type { Ad, AdItem, ChannelTopicTopic } from '@kith/sdk/types';
import { countries } from '../../i18n/countries.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { formatMoney } from '../../i18n/money.ts';
import { Icon } from '../../ui/icons.tsx';
import { Select, Switch } from '../../ui/rows.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { strings as sponsored } from '../sponsored/strings.ts';
import { languageOptions } from '../sponsored/topic.tsx';
import './ads.css';
import { maxHashes } from './audience.ts';
import { ownAds } from './own.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';
import { useAction } from '../../store/action.ts';

/** The server's limits, in characters. */
const maxLengths = { advertiser: 40, text: 160, url: 2048 };
/** The number of viewers that the server's price buys. */
const viewerStep = 100;
const viewerChoices = [100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 50_000, 100_000, 500_000, 1_000_000];
/** These regions have no ISO 3166-1 code of their own, so the server rejects them. */
const unmatchedRegions = ['CP', 'CQ', 'DG', 'EA', 'IC'];

/** AdForm edits `item`, or creates an ad if it is omitted. */
export function AdForm({ item }: { item?: AdItem }) {
  const { price = 0, currency = 'USD', targeting } = ownAds.value;
  const form = `ad ${item?.campaign_id ?? 'new'}`;
  const ad = useDraft<Ad>(form, 'ad', item?.ad ?? {}, Boolean(item));
  const viewers = useDraft(form, 'viewers', 1000);
  const { busy, error, handler } = useAction();
  const request_id = useMemo(randomId, [ad.value, viewers.value]);
  const allCountries = useMemo(() => countries().filter(([code]) => !unmatchedRegions.includes(code)), []);
  const change = (fields: Ad) => {
    ad.value = { ...ad.value, ...fields };
  };
  const submit = handler(async () => {
    if (item) await call('Ads.Edit', { request_id, campaign_id: item.campaign_id, ad: ad.value });
    else await call('Ads.Create', { request_id, ad: ad.value, max_viewers: viewers.value });
    clearDraft(form);
    closeSheet();
  });
  const field = (name: keyof typeof maxLengths) => ({
    required: true,
    dir: 'auto' as const,
    maxLength: maxLengths[name],
    placeholder: strings.fields[name],
    'aria-label': strings.fields[name],
    value: ad.value[name] ?? '',
    onInput: (e: { currentTarget: { value: string } }) => change({ [name]: e.currentTarget.value.replace(/\n/g, ' ') }),
  });
  return (
    <Sheet title={item ? strings.editAd : strings.newAd}>
      <form class="form scroll ad-form" onSubmit={submit}>
        <label class="field">
          <input autofocus {...field('advertiser')} />
        </label>
        <label class="field tall">
          <textarea rows={3} {...field('text')} />
        </label>
        <label class="field">
          <input type="url" {...field('url')} />
        </label>
        <ul class="rows">
          {!ad.value.audience_only && (
            <>
              <MultiSelect
                name={strings.topics}
                options={Object.entries(sponsored.topics)}
                chosen={ad.value.topics}
                set={(topics) => change({ topics: topics as ChannelTopicTopic[] })}
              />
              <MultiSelect
                name={strings.languages}
                options={languageOptions()}
                chosen={ad.value.languages}
                set={(languages) => change({ languages })}
              />
              {targeting && (
                <MultiSelect
                  name={strings.countries}
                  options={allCountries}
                  chosen={ad.value.countries}
                  set={(countries) => change({ countries })}
                />
              )}
            </>
          )}
          {targeting && !item && (
            <Switch
              name={strings.audienceOnly}
              hint={strings.audienceHint}
              on={ad.value.audience_only ?? false}
              set={(audience_only) => {
                change({ audience_only, topics: [], languages: [], countries: [] });
                if (audience_only) viewers.value = Math.min(viewers.value, maxHashes);
              }}
            />
          )}
          {!item && (
            <Select
              name={strings.viewers}
              hint={strings.budget(formatMoney((viewers.value / viewerStep) * price, currency))}
              now={viewers.value}
              among={viewerChoices
                .filter((n) => !ad.value.audience_only || n <= maxHashes)
                .map((n) => [n, formatNumber(n)] as const)}
              set={(n) => {
                viewers.value = n;
              }}
            />
          )}
        </ul>
        {item?.status === 'RUNNING' && <p class="small soft">{strings.editHint}</p>}
        <p class="small error-text" role="alert">
          {error}
        </p>
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button main" disabled={busy || !connected.value}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

interface MultiSelectProps {
  name: string;
  options: readonly (readonly [string, string])[];
  chosen?: readonly string[];
  set: (values: string[]) => void;
}

/** MultiSelect is a dropdown that adds to a row of removable chips. */
function MultiSelect({ name, options, chosen = [], set }: MultiSelectProps) {
  const labels = new Map(options);
  return (
    <>
      <Select
        name={name}
        now=""
        among={[
          ['', chosen.length ? strings.add : strings.any],
          ...options.filter(([value]) => !chosen.includes(value)),
        ]}
        set={(value) => value && set([...chosen, value])}
      />
      {chosen.length > 0 && (
        <li>
          <p class="chosen">
            {chosen.map((value) => (
              <button
                key={value}
                type="button"
                class="chip on"
                aria-label={t.without(labels.get(value) ?? value)}
                onClick={() => set(chosen.filter((other) => other !== value))}
              >
                {labels.get(value) ?? value}
                <Icon name="x" small />
              </button>
            ))}
          </p>
        </li>
      )}
    </>
  );
}
