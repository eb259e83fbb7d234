// Draws the user's area to scale, with the surrounding cells and public places. Other users are never
// drawn. There are no coastlines, because the error in Natural Earth's data exceeds the width of an area
// (see web/README.md).

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { formatDistance, roundDistance, ScaleBar, useSize } from '../ui/map.tsx';
import { Icon } from '../ui/icons.tsx';
import { t } from '../i18n/all.ts';
import type { Outline, Outlines } from './outlines.ts';
import { spotSubtitle, SpotAvatar, toSpot, type NearbyPlaces } from './places.tsx';
import { keyOf, distanceKm, layoutPins, type Box, type Point, type Spot } from './spots.ts';
import { strings } from './strings.ts';

/** Hidden users see a placeholder grid of regular hexagons, which can be drawn without loading H3. */
const hexagon = (x: number, y: number): Outline =>
  [0, 1, 2, 3, 4, 5].map((i) => [x + Math.sin((i * Math.PI) / 3), y + Math.cos((i * Math.PI) / 3)]);
const steps = Array.from({ length: 13 }, (_, i) => i - 6);
const example: Outlines = {
  own: hexagon(0, 0),
  around: steps.flatMap((row) => steps.map((i) => hexagon(Math.sqrt(3) * (i + (row & 1) / 2), 1.5 * row))),
};

/** longestRuler is the maximum length of the scale bar, in px. */
const longestRuler = 160;

/**
 * The wide map zooms out to fit one of the nearest places for every `px` pixels of its size. `least` and
 * `most` are the zoom limits, in px per km.
 */
const fit = { px: 100, least: 3, most: 3000 };

interface MapProps {
  area: string;
  outlines?: Outlines;
  middle?: Point;
}

/** AreaMap shows the user's area. If `wide` is set, it zooms out to show nearby places. */
export function AreaMap({ area, around, wide }: { area?: string; around?: NearbyPlaces; wide?: boolean }) {
  const box = useRef<HTMLElement>(null);
  const size = useSize(box);
  const drawn = useSignal<MapProps | undefined>(undefined);
  useEffect(() => {
    if (area)
      import('./outlines.ts').then(
        (m) => {
          drawn.value = { area, outlines: m.outlines(area), middle: m.centerOf(area) };
        },
        () => {
          drawn.value = { area };
        },
      );
  }, [area]);
  const ready = drawn.value?.area === area;
  const here = wide ? around?.here : undefined;
  const { outlines, middle } = here
    ? { outlines: undefined, middle: here }
    : area
      ? (ready && drawn.value) || ({} as MapProps)
      : { outlines: example, middle: undefined };
  const places = around?.found && 'places' in around.found ? around.found.places : [];
  return (
    <figure class={`ground${area || here ? '' : ' nowhere'}`} ref={box}>
      {outlines || middle
        ? size[1] > 0 && (
            <MapScene
              key={wide}
              outlines={outlines}
              middle={middle}
              places={places}
              size={size}
              wide={wide}
              town={here?.name}
            />
          )
        : ready && <p class="nothing small soft">{t.notLoaded}</p>}
    </figure>
  );
}

/**
 * Scene describes what the map draws. If `outlines` is unset, `middle` is the user's location or a
 * selected town. If `middle` is unset, `outlines` is the placeholder grid.
 */
interface Scene {
  outlines?: Outlines;
  middle?: Point;
  places: readonly Spot[];
  size: readonly [number, number];
  wide?: boolean;
  town?: string;
}

function MapScene({ outlines, middle, places, size, wide, town }: Scene) {
  const zoom = useSignal(1);
  const room = Math.min(...size);
  const radiusKm = outlines ? Math.max(...outlines.own.map(([x, y]) => Math.hypot(x, y))) : 0.5;
  const close = Math.min(room * 0.24, 40 + room * 0.08) / radiusKm;
  const furthest =
    wide && middle
      ? Math.max(0, ...places.slice(0, Math.ceil(room / fit.px)).map((p) => distanceKm(middle, p) + (p.within ?? 0)))
      : 0;
  const perKm = Math.max(fit.least, Math.min(close, (room / 2 - 36) / furthest)) * zoom.value;
  const radius = outlines ? radiusKm * perKm : 8; // In px.
  const path = (outline: Outline) =>
    `M${outline.map((corner) => corner.map((far) => (far * perKm).toFixed(1))).join('L')}Z`;
  const bar = roundDistance(perKm, longestRuler);
  const [title, more] = !outlines
    ? [town ?? strings.youAreHere, strings.onlyThisPage]
    : middle
      ? [strings.yourArea, strings.thisMuch]
      : wide
        ? [strings.noPlacesDrawn, strings.noPlacesDrawnSays]
        : [strings.noArea, strings.noAreaSays];
  const [right, bottom] = [size[0] / 2, size[1] / 2];
  const legend = wide && middle; // Pins cluster near the center, so move the caption to a corner.
  const corners: Box[] = [
    [right - 64, -bottom, right, 108 - bottom],
    [right - 24 - bar * perKm, bottom - 50, right, bottom],
    [-right, -bottom, legend ? 240 - right : -right, 52 - bottom],
  ];
  const zooms = (by: number, name: string, icon: 'plus' | 'minus') => (
    <button
      class="icon"
      aria-label={name}
      title={name}
      disabled={by > 1 ? perKm * by > fit.most : perKm * by < fit.least}
      onClick={() => {
        zoom.value *= by;
      }}
    >
      <Icon name={icon} />
    </button>
  );
  return (
    <>
      {outlines ? (
        <>
          <svg class="cells" aria-hidden="true" style={{ '--radius': `${radius}px` }}>
            <svg x="50%" y="50%">
              <path d={outlines.around.map(path).join('')} />
            </svg>
          </svg>
          <svg class="area" role="img" aria-label={middle ? strings.mapSays(formatDistance(2 * radiusKm)) : title}>
            <svg x="50%" y="50%">
              <path d={path(outlines.own)} />
            </svg>
          </svg>
        </>
      ) : (
        <svg class="you" aria-hidden="true">
          <svg x="50%" y="50%">
            {[1, 2, 3, 4, 5, 6].map((n) => (
              <circle key={n} r={n * bar * perKm} />
            ))}
            <circle r={radius} />
          </svg>
        </svg>
      )}
      <figcaption class={legend ? 'legend' : undefined} style={{ '--radius': `${radius}px` }}>
        <b>{title}</b>
        {more}
      </figcaption>
      {middle &&
        layoutPins(places, middle, perKm, size, corners, legend ? undefined : [-120, -radius - 52, 120, -radius]).map(
          ({ place: p, x, y, named }) => (
            <a
              key={keyOf(p)}
              class="map-spot"
              href={toSpot(p)}
              title={p.name}
              style={{ '--x': `${x}px`, '--y': `${y}px` }}
            >
              <SpotAvatar of={p} size={32} />
              {!named ? (
                <span class="sr">{p.name}</span>
              ) : (
                <span class="name">
                  <span class="cut" dir="auto">
                    {p.name}
                  </span>{' '}
                  <span class="cut tiny soft">{spotSubtitle(p)}</span>
                </span>
              )}
            </a>
          ),
        )}
      {middle && <ScaleBar perKm={perKm} most={longestRuler} />}
      {middle && places.length > 0 && (
        <span class="zoom card">
          {zooms(2, strings.closer, 'plus')}
          {zooms(0.5, strings.further, 'minus')}
        </span>
      )}
    </>
  );
}
