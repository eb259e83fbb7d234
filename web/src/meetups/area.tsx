// The area of a meetup is a cell of the grid, about 1 km across. The point that chooses it, and the reader's own, stay in the browser.
// It is said in words: without streets a map of one cell shows nothing, and tiles would tell somebody else who looks.

import { useSignal } from '@preact/signals';
import { latLngToCell } from 'h3-js';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Point } from '../ui/geo.ts';
import { formatDistance } from '../ui/map.tsx';
import { position } from '../nearby/locate.ts';
import { centerOf } from '../nearby/outlines.ts';
import { distanceKm } from '../nearby/spots.ts';
import { strings } from './strings.ts';

const resolution = 8;

/** Who is nearer to the middle than so many km may be in the area. */
const near = 0.6;

export const areaOf = ({ latitude = 0, longitude = 0 }: Point) => latLngToCell(latitude, longitude, resolution);

export const areaHere = async () => areaOf(await position());

function middle(area: string) {
  const { latitude = 0, longitude = 0 } = centerOf(area);
  return [latitude.toFixed(3), longitude.toFixed(3)];
}

export const AreaLabel = ({ area }: { area: string }) => <>{strings.around(middle(area).join(', '))}</>;

export function MeetupArea({ area }: { area: string }) {
  const [far, first] = [useSignal(''), useRef<HTMLAnchorElement>(null)];
  useLayoutEffect(() => {
    if (document.activeElement === document.body) first.current!.focus({ preventScroll: true });
  }, []); // The button that showed it has gone.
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
      <p class="acts">
        <a
          class="further"
          ref={first}
          target="_blank"
          rel="noopener noreferrer"
          href={`https://www.openstreetmap.org/#map=15/${middle(area).join('/')}`}
        >
          {strings.openMap}
        </a>
        <button class="further" onClick={() => void measure()}>
          {strings.howFar}
        </button>
        <span role="status">{far.value}</span>
      </p>
    </>
  );
}
