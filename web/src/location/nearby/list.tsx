// The list of nearby users, grouped by shared interests and distance. It shows no counts or timestamps.
// The server sends no events when users arrive or leave, so the list polls.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { NearbyPerson, RecheckNearbyRequest } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { nameOf, person } from '../../store/state.ts';
import { onEvent, fetchProfiles } from '../../store/sync.ts';
import { toDeviceDelay } from '../../store/time.ts';
import { activeFilters } from './filters.tsx';
import { find, without, type NearbyResults } from './results.ts';
import { nearby } from '../../store/nearby.ts';
import { openPerson } from '../../slots/people.ts';
import { strings } from './strings.ts';

/** The polling interval while the tab is visible, in ms. */
const refreshEvery = 60_000;
/** How often to check whether a listed user has hidden, in ms. */
const recheckEvery = 5000;

/** Events that can change which users appear in the list. */
const changesList = new Set([
  'PersonBlocked',
  'PersonUnblocked',
  'PrivacyChanged',
  'InterestsChanged',
  'NearbyFiltersChanged',
]);

export function List() {
  const pages = useSignal(1);
  const found = useFound(pages.value);
  if (!connected.value) return <p class="note small soft">{strings.listOffline}</p>;
  if (!found)
    return (
      <ul class="nearby-list">
        <Skeleton />
      </ul>
    );
  if ('code' in found)
    return (
      <p class="note small error-text" role="alert">
        {found.retryable ? strings.listLater : found.message}
      </p>
    );
  if (!found.rings.length && !found.alike.length)
    return (
      <div class="empty-state">
        <Icon name="people" />
        <h2>{activeFilters() ? strings.noMatches : strings.nobody}</h2>
        <p class="small soft">{activeFilters() ? strings.noMatchesDescription : strings.nobodyDescription}</p>
      </div>
    );
  return (
    <>
      {found.alike.length > 0 && (
        <section>
          <h2 class="head">{strings.alike}</h2>
          <ul class="nearby-list" aria-label={strings.alike}>
            {found.alike.map((p) => (
              <Row key={p.user_id} id={p.user_id!} why={p} />
            ))}
          </ul>
        </section>
      )}
      {found.rings.map(([km, people]) => (
        <section key={km}>
          <h2 class="head">{strings.within(km)}</h2>
          <ul class="nearby-list" aria-label={strings.within(km)}>
            {people.map((id) => (
              <Row key={id} id={id} />
            ))}
          </ul>
        </section>
      ))}
      <p class="note small soft">{strings.mayBeCloser}</p>
      {found.more && (
        <p class="note">
          <button
            class="button"
            onClick={() => {
              pages.value++;
            }}
          >
            {strings.morePeople}
          </button>
        </p>
      )}
    </>
  );
}

function Row({ id, why }: { id: string; why?: NearbyPerson }) {
  const p = person(id);
  return (
    <li>
      <button class="nearby-row" aria-haspopup="dialog" onClick={() => void openPerson(id)}>
        <PersonAvatar id={id} size={44} />
        <span class="grow">
          <span class="headline">
            <b class="truncate" dir="auto">
              {nameOf(p)}
            </b>
            <UserBadge of={p} />
          </span>
          {why ? (
            <>
              <span class="small soft truncate">{strings.within(why.within_km!)}</span>
              <span class="small explanation">{strings.bothLike(why.shared!)}</span>
            </>
          ) : (
            p.bio && (
              <span class="small soft truncate" dir="auto">
                {p.bio}
              </span>
            )
          )}
        </span>
      </button>
    </li>
  );
}

/**
 * useFound fetches nearby users. It clears the list when it can't be refreshed, because users on it may no
 * longer be visible.
 */
function useFound(pages: number) {
  const found = useSignal<NearbyResults | KithError | undefined>(undefined);
  const met = useRef(new Set<string>());
  useEffect(() => {
    if (!connected.value) {
      found.value = undefined;
      return;
    }
    let latest = 0;
    let listed: RecheckNearbyRequest[] = []; // One request for each page on screen.
    const ask = async () => {
      const turn = ++latest;
      if (document.hidden) {
        found.value = undefined;
        return;
      }
      const fetched: RecheckNearbyRequest[] = [];
      const now = await find(pages, async (cursor) => {
        const page = await call('Nearby.Find', { cursor });
        if (page.people)
          fetched.push({ user_ids: page.people.map((p) => p.user_id!), recheck_token: page.recheck_token });
        return page;
      }).catch((error: KithError) => error);
      const strangers =
        'code' in now
          ? []
          : [...now.alike.map((p) => p.user_id!), ...now.rings.flatMap(([, people]) => people)].filter(
              (id) => !met.current.has(id),
            );
      await fetchProfiles(strangers); // Load names first, so raw user IDs don't flash on screen.
      for (const id of strangers) met.current.add(id);
      if (turn === latest) [found.value, listed] = [now, fetched];
    };
    const recheck = async () => {
      const shown = found.value;
      if (document.hidden || !shown || 'code' in shown) return;
      try {
        const replies = await Promise.all(listed.map((page) => call('Nearby.Recheck', page)));
        const gone = replies.flatMap((reply) => reply.gone_user_ids ?? []);
        if (gone.length && found.value === shown) found.value = without(shown, gone);
      } catch (error) {
        if (!(error as KithError).retryable && listed.length) void ask(); // The user's area or duration has changed.
      }
    };
    const again = () => {
      if (!document.hidden) nearby.refresh(); // No event is sent when the user's own delayed move takes effect.
      void ask();
    };
    const shownAgain = () => {
      if (!document.hidden) again();
    };
    const timer = setInterval(again, toDeviceDelay(refreshEvery));
    const recheckTimer = setInterval(() => throttled(recheck), recheckEvery);
    const stop = onEvent((event) => {
      if (changesList.has(event.type)) throttled(ask);
    });
    document.addEventListener('visibilitychange', shownAgain);
    void ask();
    return () => {
      latest++;
      listed = [];
      clearInterval(timer);
      clearInterval(recheckTimer);
      stop();
      document.removeEventListener('visibilitychange', shownAgain);
    };
  }, [pages, connected.value, nearby.value?.area]);
  return found.value;
}
