// The Discover screen: searches public tribes, meetups, channels and pages by keyword, tag and location.

import { effect, signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { DiscoverRequest } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { isMinor } from '../../store/age.ts';
import { toTribe } from '../../route.ts';
import { me } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { LoadMore, EmptyState } from '../tribes/common.tsx';
import { DiscoveryResult, keyOf } from './result.tsx';
import { Listing } from './listing.tsx';
import { searchArea, AreaFilter, AreaHint } from './area.tsx';
import { FeedHeader } from './header.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';
import { hasOwnPage } from '../../store/follows.ts';

type Kind = keyof typeof strings.kinds;

/** The query and filter are module state, so going back from a result restores the same search. */
const [typed, chosen] = [signal(''), signal<Kind | undefined>(undefined)];
effect(() => {
  void me.value;
  [typed.value, chosen.value] = ['', undefined];
});

/** The search debounce delay, in ms. The server allows only 30 searches per minute. */
const pause = 450;

export function Discover({ tag }: { tag?: string }) {
  const words = useSignal(typed.value.trim());
  const search = () => {
    words.value = typed.value.trim();
  };
  useEffect(() => {
    const timer = setTimeout(search, pause);
    return () => clearTimeout(timer);
  }, [typed.value]);
  const minor = isMinor();
  const kinds = (Object.keys(strings.kinds) as Kind[])
    .filter((k) => k === 'TRIBE' || (k === 'CHANNEL' ? !tag : !minor))
    .filter((k) => k !== 'PAGE' || hasOwnPage());
  const kind = kinds.find((k) => k === chosen.value);
  const placed = !minor && kind !== 'CHANNEL';
  const query: DiscoverRequest = { words: words.value, tag, kind, district: placed ? searchArea.value.district : '' };
  return (
    <section class="main-pane opened" aria-label={labels.streams.discover}>
      <FeedHeader at="discover" />
      <div class="scroll">
        <div class="wall">
          <div class="stack">
            <div class="discovery-filters">
              <form
                role="search"
                onSubmit={(e) => {
                  e.preventDefault();
                  search();
                }}
              >
                <label class="field">
                  <Icon name="search" small />
                  <input
                    type="search"
                    autocomplete="off"
                    maxLength={256}
                    placeholder={strings.lookFor}
                    aria-label={strings.words}
                    value={typed.value}
                    onInput={(e) => {
                      typed.value = e.currentTarget.value;
                    }}
                  />
                </label>
              </form>
              <div class="actions">
                <div class="tabs" role="group" aria-label={strings.whatKind}>
                  {[undefined, ...kinds].map((k) => (
                    <button
                      key={k ?? ''}
                      aria-pressed={k === kind}
                      onClick={() => {
                        chosen.value = k;
                      }}
                    >
                      {k ? strings.kinds[k] : strings.all}
                    </button>
                  ))}
                </div>
                {tag && (
                  <a class="chip on" href={toTribe('discover')} aria-label={strings.withoutTag(tag)}>
                    <span class="truncate" dir="auto">
                      {tag}
                    </span>
                    <Icon name="x" small />
                  </a>
                )}
                {placed && <AreaFilter />}
              </div>
              {placed && <AreaHint />}
            </div>
            {kind === 'PAGE' && <Listing />}
            {kind === 'PAGE' && !words.value && !tag && !query.district ? (
              <EmptyState icon="people" title={strings.typeAName} description={strings.typeANameDescription} />
            ) : (
              <Results key={JSON.stringify(query)} sought={query} />
            )}
          </div>
        </div>
      </div>
    </section>
  );
}

function Results({ sought }: { sought: DiscoverRequest }) {
  const refused = useSignal<KithError | undefined>(undefined);
  const ask = (cursor: string) =>
    call('Discovery.Find', { ...sought, cursor }).then(
      (page) => {
        refused.value = undefined;
        return page;
      },
      (error: KithError) => {
        throw (refused.value = error);
      },
    );
  const { list, more } = usePagedQuery(
    ask,
    (page) => page.found,
    (event) => event.type === 'PersonBlocked',
    keyOf,
  );
  return (
    <>
      {list?.items.map((f) => (
        <DiscoveryResult key={keyOf(f)} what={f} />
      ))}
      <div class="discovered" role="status">
        {refused.value?.code === 'exhausted' && (
          <p class="notice">
            <Icon name="clock" small />
            {strings.tooOften}
          </p>
        )}
        {list === undefined && !connected.value && (
          <EmptyState icon="clock" title={t.offline} description={strings.needsConnection} />
        )}
        {(list === null || (list && !list.items.length && !list.page.cursor)) && (
          <EmptyState
            icon="search"
            title={t.nothingFound}
            description={list ? strings.noneDescription : refused.value?.message}
          />
        )}
      </div>
      <LoadMore page={list?.page} more={more} />
    </>
  );
}
