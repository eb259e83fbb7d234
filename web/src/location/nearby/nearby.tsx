// The Nearby screen. The left pane holds the visibility controls and the list of users or places, and the
// right pane holds the map.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { nativeApp } from '../../api/platform.ts';
import { connected } from '../../api/socket.ts';
import type { NearbyStateResponse } from '@kith/sdk/types';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { openMenu } from '../../ui/menu.tsx';
import { route, toNearby, toSettings } from '../../route.ts';
import { toDeviceDelay, serverNow } from '../../store/time.ts';
import { formatFutureTime, language, formatDuration, t, formatUnit } from '../../i18n/index.ts';
import { tiles } from '../map/tiles.ts';
import { Filters } from './filters.tsx';
import { Interests } from './interests.tsx';
import { List } from './list.tsx';
import { hide, locationError } from './locate.ts';
import { AreaMap } from './map.tsx';
import { Encounters } from './encounters.tsx';
import './nearby.css';
import { hiding, nearby } from '../../store/nearby.ts';
import { PlaceList, Places, useNearbyPlaces } from './places.tsx';
import { PrivatePlaces } from './private/private.tsx';
import { busy, show, showAgain, showFor, locationErrorMessage } from './visibility.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

/** The visibility duration options, in minutes. Options above the server's maximum are omitted. */
const times = [30, 60, 180, 480, 1440];
const usualTime = 180;

const minute = 60_000;

export function Nearby() {
  const now = useNow();
  const state = nearby.value;
  // While connected, let the server decide when visibility expires, because the device's clock may be
  // wrong.
  const area = connected.value || (state?.until ?? 0) > now ? state?.area : undefined;
  const wantsPlaces = route.value.at === 'nearby' && Boolean(route.value.places);
  const around = useNearbyPlaces(area, wantsPlaces);
  const places = wantsPlaces && around.offered;
  useEffect(
    () => () => {
      locationError.value = undefined;
    },
    [places],
  );
  return (
    <div class={`near${places && (area || around.here) ? ' with-map' : ''}`}>
      <section class="side" aria-label={labels.nearby}>
        <header class="bar">
          <h1 class="grow">{labels.nearby}</h1>
          <a class="icon" href={toSettings('privacy')} aria-label={strings.whoSees} title={strings.whoSees}>
            <Icon name="settings" />
          </a>
        </header>
        {around.offered && (
          <nav class="tabs" aria-label={t.whatToShow}>
            <a href={toNearby} aria-current={places ? undefined : 'page'}>
              {strings.people}
            </a>
            <a href={`${toNearby}/places`} aria-current={places ? 'page' : undefined}>
              {strings.places}
            </a>
          </nav>
        )}
        {places && (
          <div class="scroll">
            <Places around={around} shown={Boolean(area)} />
            <p class="note small error-text" role="alert">
              {locationErrorMessage()}
            </p>
            <PlaceList around={around} shown={Boolean(area)} />
            <TileNotice />
          </div>
        )}
        {state && !places && (
          <div class="scroll">
            <VisibilityControls state={state} shown={Boolean(area)} now={now} />
            <p class="note small error-text" role="alert">
              {locationErrorMessage()}
            </p>
            <div class={area ? 'nearby-settings' : undefined}>
              <PrivatePlaces />
              <Interests />
            </div>
            {area && <Filters />}
            {area && <List />}
            <Encounters />
            {!area && <PrivacyFacts />}
            <TileNotice />
          </div>
        )}
      </section>
      <AreaMap area={area} around={area || places ? around : undefined} wide={places} />
    </div>
  );
}

function TileNotice() {
  if (!tiles.value) return null;
  const describe = nativeApp ? strings.tileProxy : strings.tileHost;
  return <p class="note small soft">{describe(new URL(tiles.value.tile_url).hostname)}</p>;
}

/** useNow returns the server time and rerenders the component every 15 seconds. */
function useNow() {
  const ticks = useSignal(0);
  useEffect(() => {
    const timer = setInterval(
      () => {
        ticks.value++;
      },
      toDeviceDelay(minute / 4),
    );
    return () => clearInterval(timer);
  }, [toDeviceDelay(minute / 4)]);
  void ticks.value;
  return serverNow();
}

/**
 * VisibilityControls turns the user's visibility on and off. Both states use the same button element, so
 * it keeps focus.
 */
function VisibilityControls({ state, shown, now }: { state: NearbyStateResponse; shown: boolean; now: number }) {
  const { max_minutes: max = usualTime, until = 0, next_at, here } = state;
  const usual = Math.min(usualTime, max);
  const waits = Boolean(busy.value) || hiding.value;
  const choose = (e: Event, name: (time: string) => string, act: (minutes: number) => void) =>
    openMenu(
      e,
      strings.howLong,
      [...times.filter((m) => m < max), max].map((m) => ({
        icon: 'clock',
        name: name(formatDuration(m * 60)),
        act: () => act(m),
      })),
    );
  const title = shown ? strings.shown : hiding.value ? strings.hiding : strings.hidden;
  const hint = shown
    ? strings.left(timeLeft(until - now))
    : hiding.value
      ? strings.hidingDescription
      : strings.hiddenDescription;
  return (
    <div class={`sharing${shown ? '' : ' off'}`}>
      <p>
        <b role="status">{title}</b>
        <br />
        <span class="small">{hint}</span>
      </p>
      <button
        class={`button ${shown ? 'little' : 'main'}`}
        aria-disabled={!shown && waits}
        onClick={shown ? hide : () => void show(usual)}
      >
        {shown ? strings.hide : busy.value === 'fix' ? strings.locating : strings.showFor(formatDuration(usual * 60))}
      </button>
      {shown ? (
        <button class="until" aria-haspopup="menu" onClick={(e) => choose(e, strings.fromNow, showFor)}>
          {strings.until(formatFutureTime(until))}
          <Icon name="down" small />
        </button>
      ) : (
        <button class="until" aria-haspopup="menu" onClick={(e) => choose(e, strings.showFor, show)}>
          {strings.otherTime}
          <Icon name="down" small />
        </button>
      )}
      {shown && (
        <p class="small">
          {!here ? strings.elsewhere : next_at ? strings.moved(formatFutureTime(next_at)) : strings.neverOnMap}
          <button class="until" aria-disabled={waits} onClick={() => void showAgain()}>
            <Icon name="retry" small />
            {busy.value === 'fix' ? strings.locating : here ? strings.updateArea : strings.useThisDevice}
          </button>
        </p>
      )}
    </div>
  );
}

function timeLeft(ms: number): string {
  const minutes = Math.max(1, Math.round(ms / minute));
  const part = (n: number, unit: string) => n > 0 && formatUnit(n, unit, { unitDisplay: 'short' });
  return [part(Math.floor(minutes / 60), 'hour'), part(minutes % 60, 'minute')]
    .filter(Boolean)
    .join(language.value === 'zh' ? '' : ' ');
}

const icons: IconName[] = ['nearby', 'eye', 'lock', 'clock'];

/** PrivacyFacts explains what others can learn about a visible user. */
const PrivacyFacts = () => (
  <>
    <h2 class="head">{strings.ifShown}</h2>
    <ul class="facts">
      {strings.facts.map(([what, more], i) => (
        <li key={what}>
          <Icon name={icons[i]!} />
          <p>
            <b>{what}</b>
            <span class="small soft">{more}</span>
          </p>
        </li>
      ))}
    </ul>
  </>
);
