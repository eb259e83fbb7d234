// A meetup's area is an H3 cell about 1 km wide. Neither the organizer's nor the viewer's coordinates
// leave the browser. The area is shown as text, and on a map if the server has street tiles.

import { useSignal } from '@preact/signals';
import { latLngToCell } from 'h3-js';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Point } from '../../ui/geo.ts';
import { formatDistance } from '../../location/map/distance.ts';
import { tiles } from '../../location/map/tiles.ts';
import { MapView } from '../../location/map/view.tsx';
import { position } from '../../location/nearby/locate.ts';
import { centerOf, outlineOf } from '../../location/nearby/outlines.ts';
import { distanceKm } from '../../location/nearby/spots.ts';
import { strings } from './strings.ts';

const resolution = 8;
/** The map zoom level that shows an area with the streets around it. */
const zoom = 14;

/** A user within this distance of the cell's center, in km, may be inside the area. */
const near = 0.6;

export const areaOf = ({ latitude = 0, longitude = 0 }: Point) => latLngToCell(latitude, longitude, resolution);

export const areaHere = async () => areaOf(await position());

function middle(area: string) {
  const { latitude = 0, longitude = 0 } = centerOf(area);
  return [latitude.toFixed(3), longitude.toFixed(3)];
}

export const AreaLabel = ({ area }: { area: string }) => <>{strings.around(middle(area).join(', '))}</>;

/** MeetupMap draws an area on the street map. If `move` is set, the user can click to select another area. */
export function MeetupMap({ area, move }: { area: string; move?: (area: string) => void }) {
  if (!tiles.value) return null;
  const outline = outlineOf(area);
  return (
    <>
      <div class="map-box">
        <MapView
          label={strings.areaMap}
          fit={outline}
          zoom={zoom}
          shapes={[{ area: outline }]}
          still={!move}
          pick={move && ((point) => move(areaOf(point)))}
        />
      </div>
      {move && <p class="small soft">{strings.moveArea}</p>}
    </>
  );
}

export function MeetupArea({ area }: { area: string }) {
  const [far, first] = [useSignal(''), useRef<HTMLAnchorElement>(null)];
  useLayoutEffect(() => {
    if (document.activeElement === document.body) first.current!.focus({ preventScroll: true });
  }, []); // Restore focus, because the clicked button was removed.
  const measure = () =>
    position()
      .then((here) => distanceKm(here, centerOf(area)))
      .then(
        (d) => {
          far.value = d < near ? strings.inArea : strings.away(formatDistance(d));
        },
        () => {
          far.value = strings.noFix;
        },
      );
  return (
    <>
      <p>
        <AreaLabel area={area} />
      </p>
      <MeetupMap area={area} />
      <p class="actions">
        <a
          class="more-link"
          ref={first}
          target="_blank"
          rel="noopener noreferrer"
          href={`https://www.openstreetmap.org/#map=15/${middle(area).join('/')}`}
        >
          {strings.openMap}
        </a>
        <button class="more-link" onClick={() => void measure()}>
          {strings.howFar}
        </button>
        <span role="status">{far.value}</span>
      </p>
    </>
  );
}
