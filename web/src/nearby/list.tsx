// Who is nearby: by shared interests and by distance, without counts or times. Nothing tells the page who has come or gone, so it asks.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, connected, type ApiError } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import type { NearbyPerson } from '../api/types.gen.ts';
import { PersonAvatar } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { UserBadge } from '../ui/badge.tsx';
import { Skeleton } from '../ui/skeleton.tsx';
import { openPerson } from '../profiles/open.tsx';
import { nameOf, person } from '../store/state.ts';
import { onEvent, fetchProfiles } from '../store/sync.ts';
import { toDeviceDelay } from '../store/time.ts';
import { find, type NearbyResults } from './results.ts';
import { nearby } from './state.ts';
import { strings } from './strings.ts';

/** So often the list is asked for while it is seen, in ms. */
const refreshEvery = 60_000;

/** After these events the person sees other people. */
const changesList = new Set(['PersonBlocked', 'PersonUnblocked', 'PrivacyChanged', 'InterestsChanged']);

export function List() {
  const pages = useSignal(1);
  const found = useFound(pages.value);
  if (!connected.value) return <p class="note small soft">{strings.listOffline}</p>;
  if (!found)
    return (
      <ul class="folk">
        <Skeleton />
      </ul>
    );
  if ('code' in found)
    return (
      <p class="note small wrong" role="alert">
        {found.passing ? strings.listLater : found.message}
      </p>
    );
  if (!found.rings.length && !found.alike.length)
    return (
      <div class="nothing">
        <Icon name="people" />
        <h2>{strings.nobody}</h2>
        <p class="small soft">{strings.nobodySays}</p>
      </div>
    );
  return (
    <>
      {found.alike.length > 0 && (
        <section>
          <h2 class="head">{strings.alike}</h2>
          <ul class="folk" aria-label={strings.alike}>
            {found.alike.map((p) => (
              <Row key={p.user_id} id={p.user_id!} why={p} />
            ))}
          </ul>
        </section>
      )}
      {found.rings.map(([km, people]) => (
        <section key={km}>
          <h2 class="head">{strings.within(km)}</h2>
          <ul class="folk" aria-label={strings.within(km)}>
            {people.map((id) => (
              <Row key={id} id={id} />
            ))}
          </ul>
        </section>
      ))}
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
      <button class="one" aria-haspopup="dialog" onClick={() => void openPerson(id)}>
        <PersonAvatar id={id} size={44} />
        <span class="grow">
          <span class="who">
            <b class="cut" dir="auto">
              {nameOf(p)}
            </b>
            <UserBadge of={p} />
          </span>
          {why ? (
            <>
              <span class="small soft cut">{strings.within(why.within_km!)}</span>
              <span class="small why">{strings.bothLike(why.shared!)}</span>
            </>
          ) : (
            p.bio && (
              <span class="small soft cut" dir="auto">
                {p.bio}
              </span>
            )
          )}
        </span>
      </button>
    </li>
  );
}

/** useFound keeps no list that it cannot renew: whoever is in it may have hidden. */
function useFound(pages: number) {
  const found = useSignal<NearbyResults | ApiError | undefined>(undefined);
  const met = useRef(new Set<string>());
  useEffect(() => {
    if (!connected.value) {
      found.value = undefined;
      return;
    }
    let latest = 0;
    const ask = async () => {
      const turn = ++latest;
      if (document.hidden) {
        found.value = undefined;
        return;
      }
      const now = await find(pages, (cursor) => call('Nearby.Find', { cursor })).catch((no: ApiError) => no);
      const strangers =
        'code' in now
          ? []
          : [...now.alike.map((p) => p.user_id!), ...now.rings.flatMap(([, people]) => people)].filter(
              (id) => !met.current.has(id),
            );
      await fetchProfiles(strangers); // Or their ids would stand there for a moment.
      for (const id of strangers) met.current.add(id);
      if (turn === latest) found.value = now;
    };
    const again = () => {
      if (!document.hidden) nearby.refresh(); // No event says that their own move is seen now.
      void ask();
    };
    const shownAgain = () => {
      if (!document.hidden) again();
    };
    const timer = setInterval(again, toDeviceDelay(refreshEvery));
    const stop = onEvent((event) => {
      if (changesList.has(event.type)) throttled(ask);
    });
    document.addEventListener('visibilitychange', shownAgain);
    void ask();
    return () => {
      latest++;
      clearInterval(timer);
      stop();
      document.removeEventListener('visibilitychange', shownAgain);
    };
  }, [pages, connected.value, nearby.value?.area]);
  return found.value;
}
