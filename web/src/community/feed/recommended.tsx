// The opt-in recommendations screen. Each item shows why it was recommended. Recommendations never appear
// in the feed.

import { useSignal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import type {
  DiscoveryItem,
  Recommendation as Item,
  SetRecommendationFeedbackRequestRating as Rating,
} from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { Rows, Switch } from '../../ui/rows.tsx';
import { isMinor } from '../../store/age.ts';
import { toTribe } from '../../route.ts';
import { openSheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { useQuery } from '../../store/queries.ts';
import { EmptyState } from '../tribes/common.tsx';
import { strings as ofTribes } from '../tribes/strings.ts';
import { consentSetting } from '../../store/consent-setting.ts';
import { recommendationButtons } from '../../slots/posts.ts';
import { DiscoveryResult, keyOf } from './result.tsx';
import { searchArea, AreaFilter, AreaHint } from './area.tsx';
import { deletions, FeedbackSheet, showFailure } from './feedback.tsx';
import { FeedHeader } from './header.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

export function Recommended() {
  const { on, set } = consentSetting('recommendations');
  return (
    <section class="main-pane opened" aria-label={labels.streams.recommended}>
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
                    <button class="button little plain" onClick={() => openSheet(FeedbackSheet)}>
                      {strings.feedback}
                    </button>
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
                <List key={`${searchArea.value.district} ${deletions.value}`} />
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
  const ratings = useSignal<Record<string, Rating | undefined>>({});
  async function rate(what: DiscoveryItem, rating?: Rating) {
    const { conversation_id, seq, person } = what;
    try {
      await call('Discovery.SetFeedback', { conversation_id, seq, user_id: person?.user_id, rating });
      ratings.value = { ...ratings.value, [keyOf(what)]: rating };
    } catch (error) {
      showFailure(error as KithError);
    }
  }
  // Refetch on ConsentGiven, because the first request can reach the server before the consent does.
  const [{ value: all }] = useQuery(
    async () =>
      (await call('Discovery.Recommend', { district: searchArea.value.district, include_people: true })).recommended ??
      [],
    (event) => ['ConsentGiven', 'ConsentWithdrawn', 'PersonBlocked', 'InterestsChanged'].includes(event.type),
  );
  const shown = all?.filter(
    ({ what = {} }) =>
      ![what, { conversation_id: what.conversation_id }].some(
        (item) => ratings.value[keyOf(item)] === 'NOT_INTERESTED',
      ),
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
      {recommendationButtons.render()}
      {shown.map((r) => (
        <div key={keyOf(r.what!)} class="recommendation" role="group" aria-label={reasonOf(r)}>
          <p class="small">
            <Icon name={r.tag ? 'star' : 'place'} small />
            <span class="grow">{reasonOf(r)}</span>
          </p>
          <DiscoveryResult what={r.what!} />
          <RatingButtons rating={ratings.value[keyOf(r.what!)]} onRate={(rating) => rate(r.what!, rating)} />
        </div>
      ))}
    </>
  );
}

function RatingButtons({ rating, onRate }: { rating?: Rating; onRate(rating?: Rating): void }) {
  const isInterested = rating === 'INTERESTED';
  return (
    <div class="actions">
      <button
        class={`button little ${isInterested ? 'main' : ''}`}
        aria-pressed={isInterested}
        onClick={() => onRate(isInterested ? undefined : 'INTERESTED')}
      >
        {strings.interested}
      </button>
      <button class="button little plain" onClick={() => onRate('NOT_INTERESTED')}>
        {strings.notInterested}
      </button>
    </div>
  );
}

function reasonOf({ reason, tag = '', like = '' }: Item) {
  if (reason === 'SHARED_TAG') return strings.sharedTag(tag, like);
  if (reason === 'VIEWED') return strings.viewed(tag, like);
  if (reason === 'FEEDBACK') return strings.liked(tag, like);
  if (reason === 'INTEREST') return strings.interest(tag);
  if (reason === 'NEAR_TRIBE') return strings.nearTribe(like);
  return searchArea.value.name ? strings.nearTown(searchArea.value.name) : strings.nearYou;
}
