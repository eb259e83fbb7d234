// Lists nearby groups, channels, tribes and meetups. This works even while the user is hidden, and reveals
// only their district to the server.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { call, connected, KithError } from '../../api/socket.ts';
import type { DiscoverResponse } from '@kith/sdk/types';
import { GroupAvatar } from '../../ui/avatar.tsx';
import { formatDistance } from '../map/distance.ts';
import { Icon } from '../../ui/icons.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { toChat, toTribe } from '../../route.ts';
import { lastError } from '../../store/outbox.ts';
import { formatFutureTime, t } from '../../i18n/index.ts';
import { setLocationError, position, locationError } from './locate.ts';
import {
  fetchPlaces,
  mergeSpots,
  keyOf,
  distanceKm,
  fetchListings,
  type Point,
  type Spot,
  type Spots,
} from './spots.ts';
import { strings } from './strings.ts';

/**
 * here is the search origin: the device's location at the last search, or a town that the user picked. It
 * is kept in memory only.
 */
const here = signal<NearbyPlaces['here']>(undefined);
const pages = signal(1);

/** NearbyPlaces is the search state shared by the list and the map. */
export interface NearbyPlaces {
  offered: boolean;
  here?: Point & { name?: string };
  found?: (Spots & { from: Point; partial: boolean }) | KithError;
}

/**
 * useNearbyPlaces searches around the location that the user selected or, by default, around the area
 * where they are visible.
 */
export function useNearbyPlaces(area: string | undefined, wide: boolean): NearbyPlaces {
  const offered = useSignal(false);
  const found = useSignal<NearbyPlaces['found']>(undefined);
  useEffect(() => {
    if (connected.value)
      call('Places.Own', {}).then(
        () => {
          offered.value = true;
        },
        (error: KithError) => {
          if (!error.retryable) offered.value = false;
        },
      );
  }, [connected.value]);
  const origin = here.value ?? area;
  useEffect(() => {
    found.value = undefined;
  }, [origin]);
  // Cache responses: the server allows only 30 searches per minute.
  const known = useMemo(() => new Map<string, DiscoverResponse>(), [origin, wide]);
  useEffect(() => {
    if (!origin || !offered.value || !connected.value) return;
    let wanted = true;
    const look = async () => {
      const grid = await import('./outlines.ts').catch(() => {
        throw new KithError('not_found', t.notLoaded);
      });
      const from = typeof origin === 'string' ? grid.centerOf(origin) : origin;
      let partial = false;
      const directory = (kind: 'TRIBE' | 'MEETUP') =>
        fetchListings(pages.value, grid.centerOf, async (cursor) => {
          const page =
            known.get(kind + cursor) ??
            (await call('Discovery.Find', { kind, district: grid.districtOf(from), cursor }).catch(
              (error: KithError) => {
                partial ||= error.retryable || error.code === 'exhausted';
              },
            ));
          if (page) known.set(kind + cursor, page);
          return page ?? {}; // Discovery may be disabled on this server.
        });
      const places = fetchPlaces(from, grid.districts(from), pages.value, (district, cursor) =>
        call('Places.Around', { district, cursor }),
      );
      const all = mergeSpots(
        from,
        await Promise.all([places, ...(wide ? [directory('TRIBE'), directory('MEETUP')] : [])]),
      );
      return { from, ...all, partial };
    };
    void look()
      .catch((error: KithError) => error)
      .then((now) => {
        if (wanted) found.value = now;
      });
    return () => {
      wanted = false;
    };
  }, [origin, offered.value, connected.value, pages.value, wide]);
  return { offered: offered.value, here: here.value, found: origin ? found.value : undefined };
}

export function Places({ around, shown }: { around: NearbyPlaces; shown: boolean }) {
  const locating = useSignal(false);
  const locate = async () => {
    if (locating.value) return;
    [locating.value, locationError.value] = [true, undefined];
    await position().then((point) => {
      [here.value, pages.value] = [point, 1];
    }, setLocationError);
    locating.value = false;
  };
  const choose = () =>
    import('../towns/picker.tsx').then(
      (m) =>
        m.choosePlace((town) => {
          [here.value, pages.value, locationError.value] = [town, 1, undefined];
        }),
      () => {
        lastError.value = t.notLoaded;
      },
    );
  const known = around.here || shown;
  return (
    <div class="sharing off">
      <p>
        <b>{around.here ? (around.here.name ?? strings.fromHere) : shown ? strings.fromArea : strings.placesNearYou}</b>
        <br />
        <span class="small">{strings.onlyDistrict}</span>
      </p>
      <button class={known ? 'until' : 'button main'} aria-disabled={locating.value} onClick={() => void locate()}>
        {known && <Icon name="retry" small />}
        {locating.value ? strings.findingYou : known ? strings.usePosition : strings.findPlaces}
      </button>
      <button class="until" aria-haspopup="dialog" onClick={() => void choose()}>
        <Icon name="search" small />
        {strings.elsewhereOnMap}
      </button>
    </div>
  );
}

export function PlaceList({ around: { found, here: point }, shown }: { around: NearbyPlaces; shown: boolean }) {
  if (!point && !shown) return <p class="note small soft">{strings.placesAre}</p>;
  if (!found)
    return connected.value ? (
      <ul class="nearby-list">
        <Skeleton />
      </ul>
    ) : (
      <p class="note small soft">{strings.listOffline}</p>
    );
  if ('code' in found)
    return (
      <p class="note small error-text" role="alert">
        {found.retryable ? strings.placesLater : found.message}
      </p>
    );
  if (!found.places.length && !found.more && !found.partial)
    return (
      <div class="empty-state">
        <Icon name="pin" />
        <h2>{strings.noPlaces}</h2>
        <p class="small soft">{strings.placesAre}</p>
      </div>
    );
  return (
    <>
      <ul class="nearby-list" aria-label={strings.places}>
        {found.places.map((p) => (
          <li key={keyOf(p)}>
            <a class="nearby-row" href={toSpot(p)}>
              <SpotAvatar of={p} size={44} />
              <span class="grow">
                <span class="headline">
                  <b class="truncate" dir="auto">
                    {p.name}
                  </b>
                </span>
                <span class="small soft truncate">
                  {[howFar(found.from, p), spotSubtitle(p), p.until && strings.until(formatFutureTime(p.until))]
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
          {strings.tribesLater}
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
            {strings.morePlaces}
          </button>
        </p>
      )}
    </>
  );
}

export const toSpot = ({ conversation_id = 0, type, seq }: Spot) =>
  type !== 'TRIBE' ? toChat(conversation_id) : seq ? toTribe(conversation_id, seq) : toTribe(conversation_id);

export const SpotAvatar = ({ of: p, size }: { of: Spot; size: number }) =>
  p.seq ? (
    <span class="sign">
      <Icon name="event" />
    </span>
  ) : (
    <GroupAvatar group={p} size={size} />
  );

/** howFar formats the distance to a spot. If only the spot's area is known, it returns an upper bound. */
const howFar = (from: Point, p: Spot) =>
  p.within
    ? strings.atMost(formatDistance(Math.ceil(distanceKm(from, p) + p.within)))
    : formatDistance(Math.max(0.01, distanceKm(from, p)));

/** spotSubtitle returns the start time for a meetup, and the member or subscriber count for other spots. */
export const spotSubtitle = ({ type, members = 0, starts_at }: Spot) =>
  starts_at ? formatFutureTime(starts_at) : type === 'CHANNEL' ? t.subscribers(members) : t.members(members);
