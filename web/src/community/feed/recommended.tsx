// The opt-in recommendations screen. Each item shows why it was recommended. Recommendations never appear
// in the feed.

import { useSignal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { Recommendation as Item } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { Rows, Switch } from '../../ui/rows.tsx';
import { isMinor } from '../../store/age.ts';
import { toTribe } from '../../route.ts';
import { lastError } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { useQuery } from '../../store/queries.ts';
import { EmptyState, errorMessage } from '../tribes/common.tsx';
import { strings as ofTribes } from '../tribes/strings.ts';
import { consentSetting } from '../../store/consent-setting.ts';
import { DiscoveryResult, keyOf } from './result.tsx';
import { searchArea, AreaFilter, AreaHint } from './area.tsx';
import { FeedHeader } from './header.tsx';
import { strings } from './strings.ts';

export function Recommended() {
  const { on, set } = consentSetting('recommendations');
  return (
    <section class="main-pane opened" aria-label={ofTribes.streams.recommended}>
      <FeedHeader at="recommended" />
      <div class="scroll">
        <div class="wall">
          <div class="stack">
            {isMinor() ? (
              <EmptyState icon="shield" title={strings.forAdults} />
            ) : on ? (
              <>
                <div class="discovery-filters">
                  <div class="actions">
                    <AreaFilter />
                    <span class="grow" />
                    <button class="button little plain" onClick={() => set(false)}>
                      {strings.turnOff}
                    </button>
                  </div>
                  <AreaHint />
                </div>
                <Rows>
                  <Switch
                    name={strings.useHistory}
                    hint={strings.useHistoryDescription}
                    {...consentSetting('browsing_recommendations')}
                  />
                </Rows>
                <List key={searchArea.value.district} />
              </>
            ) : (
              on === false && (
                <div class="welcome choosing">
                  <i>
                    <Icon name="star" />
                  </i>
                  <h2>{strings.choose}</h2>
                  {strings.chooseDescription.map((text) => (
                    <p key={text} class="soft">
                      {text}
                    </p>
                  ))}
                  <button class="button main" onClick={() => set(true)}>
                    {strings.turnOn}
                  </button>
                </div>
              )
            )}
          </div>
        </div>
      </div>
    </section>
  );
}

function List() {
  // Refetch on ConsentGiven, because the first request can reach the server before the consent does.
  const [{ value: all }] = useQuery(
    async () => (await call('Discovery.Recommend', { district: searchArea.value.district })).recommended ?? [],
    (event) => ['ConsentGiven', 'ConsentWithdrawn', 'PersonBlocked', 'InterestsChanged'].includes(event.type),
  );
  const gone = useSignal<readonly string[]>([]);
  const dismiss = ({ what = {} }: Item) =>
    void call('Discovery.Dismiss', { conversation_id: what.conversation_id, seq: what.seq }).then(
      () => {
        gone.value = [...gone.value, keyOf(what)];
      },
      (error: KithError) => {
        lastError.value = error.retryable ? t.offline : errorMessage(error.message);
      },
    );
  const shown = all?.filter(
    ({ what = {} }) =>
      !gone.value.includes(keyOf(what)) && !gone.value.includes(keyOf({ conversation_id: what.conversation_id })),
  );
  if (!shown)
    return connected.value ? null : (
      <EmptyState icon="clock" title={t.offline} description={ofTribes.needsConnection} />
    );
  if (!shown.length)
    return (
      <EmptyState icon="star" title={strings.nothing} description={strings.nothingDescription}>
        <a class="button" href={toTribe('discover')}>
          {ofTribes.findTribes}
        </a>
      </EmptyState>
    );
  return (
    <>
      <Lazy load={() => import('../../messaging/catchup/ask-assistant.tsx')} name="AskForAdvice" quiet />
      {shown.map((r) => (
        <div key={keyOf(r.what!)} class="recommendation" role="group" aria-label={reasonOf(r)}>
          <p class="small">
            <Icon name={r.tag ? 'star' : 'place'} small />
            <span class="grow">{reasonOf(r)}</span>
            <button class="more-link" onClick={() => dismiss(r)}>
              {strings.notInterested}
            </button>
          </p>
          <DiscoveryResult what={r.what!} />
        </div>
      ))}
    </>
  );
}

function reasonOf({ reason, tag = '', like = '' }: Item) {
  if (reason === 'SHARED_TAG') return strings.sharedTag(tag, like);
  if (reason === 'VIEWED') return strings.viewed(tag, like);
  if (reason === 'INTEREST') return strings.interest(tag);
  if (reason === 'NEAR_TRIBE') return strings.nearTribe(like);
  return searchArea.value.name ? strings.nearTown(searchArea.value.name) : strings.nearYou;
}
