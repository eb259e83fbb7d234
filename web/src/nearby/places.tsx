// Groups, channels, tribes and events on the map, also for somebody who is hidden. The server learns only their district.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { call, open, Refused } from '../api/socket.ts';
import type { DiscoverResponse } from '../api/types.gen.ts';
import { Face } from '../ui/avatar.tsx';
import { distance } from '../ui/map.tsx';
import { Icon } from '../ui/icons.tsx';
import { Wait } from '../ui/skeleton.tsx';
import { toChat, toTribe } from '../route.ts';
import { refusal } from '../store/outbox.ts';
import { ahead, t } from '../i18n/all.ts';
import { complain, position, trouble } from './locate.ts';
import { gather, joined, keyOf, km, listed, type Point, type Spot, type Spots } from './spots.ts';
import { say } from './strings.ts';

/** here is where the browser was when the person last asked for places near them, or the town that they have chosen. It is stored nowhere. */
const here = signal<Around['here']>(undefined);
const pages = signal(1);

/** Around is what the list and the map show. */
export interface Around {
  offered: boolean;
  here?: Point & { name?: string };
  found?: (Spots & { from: Point; partial: boolean }) | Refused;
}

/** useAround looks around the person's position if they have asked for that, or else around the area in which they are shown. */
export function useAround(area: string | undefined, wide: boolean): Around {
  const offered = useSignal(false);
  const found = useSignal<Around['found']>(undefined);
  useEffect(() => {
    if (open.value)
      call('Places.Own', {}).then(
        () => {
          offered.value = true;
        },
        (no: Refused) => {
          if (!no.passing) offered.value = false;
        },
      );
  }, [open.value]);
  const origin = here.value ?? area;
  useEffect(() => {
    found.value = undefined;
  }, [origin]);
  const known = useMemo(() => new Map<string, DiscoverResponse>(), [origin, wide]); // The server allows only 30 searches a minute.
  useEffect(() => {
    if (!origin || !offered.value || !open.value) return;
    let wanted = true;
    const look = async () => {
      const grid = await import('./outlines.ts').catch(() => {
        throw new Refused('not_found', t.notLoaded);
      });
      const from = typeof origin === 'string' ? grid.middleOf(origin) : origin;
      let partial = false;
      const directory = (kind: 'TRIBE' | 'MEETUP') =>
        listed(pages.value, grid.middleOf, async (cursor) => {
          const page =
            known.get(kind + cursor) ??
            (await call('Discovery.Find', { kind, district: grid.districtOf(from), cursor }).catch((no: Refused) => {
              partial ||= no.passing || no.code === 'exhausted';
            }));
          if (page) known.set(kind + cursor, page);
          return page ?? {}; // The server may have no directory.
        });
      const places = gather(from, grid.districts(from), pages.value, (district, cursor) =>
        call('Places.Around', { district, cursor }),
      );
      const all = joined(from, await Promise.all([places, ...(wide ? [directory('TRIBE'), directory('MEETUP')] : [])]));
      return { from, ...all, partial };
    };
    void look()
      .catch((no: Refused) => no)
      .then((now) => {
        if (wanted) found.value = now;
      });
    return () => {
      wanted = false;
    };
  }, [origin, offered.value, open.value, pages.value, wide]);
  return { offered: offered.value, here: here.value, found: origin ? found.value : undefined };
}

export function Places({ around, shown }: { around: Around; shown: boolean }) {
  const locating = useSignal(false);
  const locate = async () => {
    if (locating.value) return;
    [locating.value, trouble.value] = [true, undefined];
    await position().then((point) => {
      [here.value, pages.value] = [point, 1];
    }, complain);
    locating.value = false;
  };
  const choose = () =>
    import('../towns/picker.tsx').then(
      (m) =>
        m.choosePlace((town) => {
          [here.value, pages.value, trouble.value] = [town, 1, undefined];
        }),
      () => {
        refusal.value = t.notLoaded;
      },
    );
  const known = around.here || shown;
  return (
    <div class="sharing off">
      <p>
        <b>{around.here ? (around.here.name ?? say.fromHere) : shown ? say.fromArea : say.placesNearYou}</b>
        <br />
        <span class="small">{say.onlyDistrict}</span>
      </p>
      <button class={known ? 'until' : 'button main'} aria-disabled={locating.value} onClick={() => void locate()}>
        {known && <Icon name="retry" small />}
        {locating.value ? say.findingYou : known ? say.usePosition : say.findPlaces}
      </button>
      <button class="until" aria-haspopup="dialog" onClick={() => void choose()}>
        <Icon name="search" small />
        {say.elsewhereOnMap}
      </button>
    </div>
  );
}

export function PlaceList({ around: { found, here: point }, shown }: { around: Around; shown: boolean }) {
  if (!point && !shown) return <p class="note small soft">{say.placesAre}</p>;
  if (!found)
    return open.value ? (
      <ul class="folk">
        <Wait />
      </ul>
    ) : (
      <p class="note small soft">{say.listOffline}</p>
    );
  if ('code' in found)
    return (
      <p class="note small wrong" role="alert">
        {found.passing ? say.placesLater : found.message}
      </p>
    );
  if (!found.places.length && !found.more && !found.partial)
    return (
      <div class="nothing">
        <Icon name="pin" />
        <h2>{say.noPlaces}</h2>
        <p class="small soft">{say.placesAre}</p>
      </div>
    );
  return (
    <>
      <ul class="folk" aria-label={say.places}>
        {found.places.map((p) => (
          <li key={keyOf(p)}>
            <a class="one" href={toSpot(p)}>
              <SpotFace of={p} size={44} />
              <span class="grow">
                <span class="who">
                  <b class="cut" dir="auto">
                    {p.name}
                  </b>
                </span>
                <span class="small soft cut">
                  {[howFar(found.from, p), howMany(p), p.until && say.until(ahead(p.until))]
                    .filter(Boolean)
                    .join(' · ')}
                </span>
              </span>
            </a>
          </li>
        ))}
      </ul>
      {found.partial && (
        <p class="note small soft" role="status">
          {say.tribesLater}
        </p>
      )}
      {found.more && (
        <p class="note">
          <button
            class="button"
            onClick={() => {
              pages.value++;
            }}
          >
            {say.morePlaces}
          </button>
        </p>
      )}
    </>
  );
}

export const toSpot = ({ conversation_id = 0, type, seq }: Spot) =>
  type !== 'TRIBE' ? toChat(conversation_id) : seq ? toTribe(conversation_id, seq) : toTribe(conversation_id);

export const SpotFace = ({ of: p, size }: { of: Spot; size: number }) =>
  p.seq ? (
    <span class="sign">
      <Icon name="event" />
    </span>
  ) : (
    <Face id={p.conversation_id!} name={p.name ?? ''} size={size} shape={p.type === 'TRIBE' ? 'tribe' : 'group'} />
  );

/** howFar is the most that it can be, for what has only an area. */
const howFar = (from: Point, p: Spot) =>
  p.within ? say.atMost(distance(Math.ceil(km(from, p) + p.within))) : distance(Math.max(0.01, km(from, p)));

/** howMany says when, for an event. */
export const howMany = ({ type, members = 0, starts_at }: Spot) =>
  starts_at ? ahead(starts_at) : type === 'CHANNEL' ? t.subscribers(members) : t.members(members);
