// Who is nearby: by shared interests and by distance, without counts or times. Nothing tells the page who has come or gone, so it asks.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, open, type Refused } from '../api/socket.ts';
import { paced } from '../api/throttle.ts';
import type { NearbyPerson } from '../api/types.gen.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Mark } from '../ui/badge.tsx';
import { Wait } from '../ui/skeleton.tsx';
import { openPerson } from '../profiles/open.tsx';
import { nameOf, person } from '../store/state.ts';
import { hear, profiles } from '../store/sync.ts';
import { onDevice } from '../store/time.ts';
import { find, type Found } from './results.ts';
import { nearby } from './state.ts';
import { say } from './strings.ts';

/** So often the list is asked for while it is seen, in ms. */
const refreshEvery = 60_000;

/** After these events the person sees other people. */
const changesList = new Set(['PersonBlocked', 'PersonUnblocked', 'PrivacyChanged', 'InterestsChanged']);

export function List() {
  const pages = useSignal(1);
  const found = useFound(pages.value);
  if (!open.value) return <p class="note small soft">{say.listOffline}</p>;
  if (!found)
    return (
      <ul class="folk">
        <Wait />
      </ul>
    );
  if ('code' in found)
    return (
      <p class="note small wrong" role="alert">
        {found.passing ? say.listLater : found.message}
      </p>
    );
  if (!found.rings.length && !found.alike.length)
    return (
      <div class="nothing">
        <Icon name="people" />
        <h2>{say.nobody}</h2>
        <p class="small soft">{say.nobodySays}</p>
      </div>
    );
  return (
    <>
      {found.alike.length > 0 && (
        <section>
          <h2 class="head">{say.alike}</h2>
          <ul class="folk" aria-label={say.alike}>
            {found.alike.map((p) => (
              <Row key={p.user_id} id={p.user_id!} why={p} />
            ))}
          </ul>
        </section>
      )}
      {found.rings.map(([km, people]) => (
        <section key={km}>
          <h2 class="head">{say.within(km)}</h2>
          <ul class="folk" aria-label={say.within(km)}>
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
            {say.morePeople}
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
        <PersonFace id={id} size={44} />
        <span class="grow">
          <span class="who">
            <b class="cut" dir="auto">
              {nameOf(p)}
            </b>
            <Mark of={p} />
          </span>
          {why ? (
            <>
              <span class="small soft cut">{say.within(why.within_km!)}</span>
              <span class="small why">{say.bothLike(why.shared!)}</span>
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
  const found = useSignal<Found | Refused | undefined>(undefined);
  const met = useRef(new Set<string>());
  useEffect(() => {
    if (!open.value) {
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
      const now = await find(pages, (cursor) => call('Nearby.Find', { cursor })).catch((no: Refused) => no);
      const strangers =
        'code' in now
          ? []
          : [...now.alike.map((p) => p.user_id!), ...now.rings.flatMap(([, people]) => people)].filter(
              (id) => !met.current.has(id),
            );
      await profiles(strangers); // Or their ids would stand there for a moment.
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
    const timer = setInterval(again, onDevice(refreshEvery));
    const stop = hear((event) => {
      if (changesList.has(event.type)) paced(ask);
    });
    document.addEventListener('visibilitychange', shownAgain);
    void ask();
    return () => {
      latest++;
      clearInterval(timer);
      stop();
      document.removeEventListener('visibilitychange', shownAgain);
    };
  }, [pages, open.value, nearby.value?.area]);
  return found.value;
}
