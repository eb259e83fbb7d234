// People nearby: on the left whether the person is shown and who else is, or which places there are; on the right their own area.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { open } from '../api/socket.ts';
import type { NearbyStateResponse } from '../api/types.gen.ts';
import { Icon, type IconName } from '../ui/icons.tsx';
import { openMenu } from '../ui/menu.tsx';
import { route, toNearby, toSettings } from '../route.ts';
import { onDevice, serverNow } from '../store/time.ts';
import { ahead, language, lasting, t } from '../i18n/all.ts';
import { Interests } from './interests.tsx';
import { List } from './list.tsx';
import { hide, trouble } from './locate.ts';
import { AreaMap } from './map.tsx';
import { Met } from './encounters.tsx';
import './nearby.css';
import { hiding, nearby } from './state.ts';
import { PlaceList, Places, useAround } from './places.tsx';
import { Private } from './private/private.tsx';
import { busy, show, showAgain, showFor, troubleInWords } from './visibility.tsx';
import { say } from './strings.ts';

/** For so many minutes one can show oneself, as far as the server allows it. */
const times = [30, 60, 180, 480, 1440];
const usualTime = 180;

const minute = 60_000;

export function Nearby() {
  const now = useNow();
  const state = nearby.value;
  // With a connection only the server says when the time is over, for this device's clock may be wrong.
  const area = open.value || (state?.until ?? 0) > now ? state?.area : undefined;
  const asked = route.value.at === 'nearby' && Boolean(route.value.places);
  const around = useAround(area, asked);
  const places = asked && around.offered;
  useEffect(
    () => () => {
      trouble.value = undefined;
    },
    [places],
  );
  return (
    <div class={`near${area || (places && around.here) ? ' shown' : ''}`}>
      <section class="side" aria-label={t.nearby}>
        <header class="bar">
          <h1 class="grow">{t.nearby}</h1>
          <a class="icon" href={toSettings('privacy')} aria-label={say.whoSees} title={say.whoSees}>
            <Icon name="settings" />
          </a>
        </header>
        {around.offered && (
          <nav class="tabs" aria-label={t.whatToShow}>
            <a href={toNearby} aria-current={places ? undefined : 'page'}>
              {say.people}
            </a>
            <a href={`${toNearby}/places`} aria-current={places ? 'page' : undefined}>
              {say.places}
            </a>
          </nav>
        )}
        {places && (
          <div class="scroll">
            <Places around={around} shown={Boolean(area)} />
            <p class="note small wrong" role="alert">
              {troubleInWords()}
            </p>
            <PlaceList around={around} shown={Boolean(area)} />
          </div>
        )}
        {state && !places && (
          <div class="scroll">
            <Sharing state={state} shown={Boolean(area)} now={now} />
            <p class="note small wrong" role="alert">
              {troubleInWords()}
            </p>
            <Private />
            <Interests />
            <Met />
            {area ? <List /> : <Facts />}
          </div>
        )}
      </section>
      <AreaMap area={area} around={area || places ? around : undefined} wide={places} />
    </div>
  );
}

/** useNow returns the time, and draws the screen again as it passes. */
function useNow() {
  const ticks = useSignal(0);
  useEffect(() => {
    const timer = setInterval(
      () => {
        ticks.value++;
      },
      onDevice(minute / 4),
    );
    return () => clearInterval(timer);
  }, [onDevice(minute / 4)]);
  void ticks.value;
  return serverNow();
}

/** Sharing has the same first button whether they are shown or not, so that it keeps the focus. */
function Sharing({ state, shown, now }: { state: NearbyStateResponse; shown: boolean; now: number }) {
  const { max_minutes: most = usualTime, until = 0, next_at, here } = state;
  const usual = Math.min(usualTime, most);
  const waits = Boolean(busy.value) || hiding.value;
  const choose = (e: Event, name: (time: string) => string, act: (minutes: number) => void) =>
    openMenu(
      e,
      say.howLong,
      [...times.filter((m) => m < most), most].map((m) => ({
        icon: 'clock',
        name: name(lasting(m * 60)),
        act: () => act(m),
      })),
    );
  const title = shown ? say.shown : hiding.value ? say.hiding : say.hidden;
  const hint = shown ? say.left(timeLeft(until - now)) : hiding.value ? say.hidingSays : say.hiddenSays;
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
        {shown ? say.hide : busy.value === 'fix' ? say.locating : say.showFor(lasting(usual * 60))}
      </button>
      {shown ? (
        <button class="until" aria-haspopup="menu" onClick={(e) => choose(e, say.fromNow, showFor)}>
          {say.until(ahead(until))}
          <Icon name="down" small />
        </button>
      ) : (
        <button class="until" aria-haspopup="menu" onClick={(e) => choose(e, say.showFor, show)}>
          {say.otherTime}
          <Icon name="down" small />
        </button>
      )}
      {shown && (
        <p class="small">
          {!here ? say.elsewhere : next_at ? say.moved(ahead(next_at)) : say.neverOnMap}
          <button class="until" aria-disabled={waits} onClick={() => void showAgain()}>
            <Icon name="retry" small />
            {busy.value === 'fix' ? say.locating : here ? say.updateArea : say.useThisDevice}
          </button>
        </p>
      )}
    </div>
  );
}

function timeLeft(ms: number): string {
  const minutes = Math.max(1, Math.round(ms / minute));
  const part = (n: number, unit: string) => n > 0 && n.toLocaleString(language.value, { style: 'unit', unit });
  return [part(Math.floor(minutes / 60), 'hour'), part(minutes % 60, 'minute')]
    .filter(Boolean)
    .join(language.value === 'zh' ? '' : ' ');
}

const icons: IconName[] = ['nearby', 'eye', 'lock', 'clock'];

/** Facts is what others can learn. */
const Facts = () => (
  <>
    <h2 class="head">{say.ifShown}</h2>
    <ul class="facts">
      {say.facts.map(([what, more], i) => (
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
