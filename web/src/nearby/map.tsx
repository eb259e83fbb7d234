// The person's own area, in its true shape and size, among the cells around it. People are never drawn.
// There is no coast: that of Natural Earth is off by more than an area is wide (see ARCHITECTURE.md).

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { distance, Ruler, useRoom } from '../look/ground.tsx';
import { t } from '../text/all.ts';
import type { Outline, Outlines } from './outlines.ts';
import { say } from './words.ts';

/** example is what somebody sees who is hidden: a grid that is nowhere, and so needs no H3. */
const hexagon = (x: number, y: number): Outline => [0, 1, 2, 3, 4, 5].map((i) => [x + Math.sin(i * Math.PI / 3), y + Math.cos(i * Math.PI / 3)]);
const steps = Array.from({ length: 13 }, (_, i) => i - 6);
const example: Outlines = { own: hexagon(0, 0), around: steps.flatMap((row) => steps.map((i) => hexagon(Math.sqrt(3) * (i + (row & 1) / 2), 1.5 * row))) };

/** longestRuler is in px. */
const longestRuler = 160;

export function AreaMap({ area }: { area?: string }) {
  const box = useRef<HTMLElement>(null);
  const room = useRoom(box);
  const drawn = useSignal<{ area: string; outlines?: Outlines } | undefined>(undefined);
  useEffect(() => {
    if (area) import('./outlines.ts').then((m) => { drawn.value = { area, outlines: m.outlines(area) }; }, () => { drawn.value = { area }; });
  }, [area]);
  const ready = drawn.value?.area === area;
  const outlines = area ? ready && drawn.value?.outlines : example;
  return (
    <figure class={`ground${area ? '' : ' nowhere'}`} ref={box}>
      {outlines ? room > 0 && <Drawing outlines={outlines} room={room} real={Boolean(area)} /> : ready && <p class="nothing small soft">{t.notLoaded}</p>}
    </figure>
  );
}

function Drawing({ outlines: { own, around }, room, real }: { outlines: Outlines; room: number; real: boolean }) {
  const radiusKm = Math.max(...own.map(([x, y]) => Math.hypot(x, y)));
  const radius = Math.min(room * 0.24, 40 + room * 0.08); // In px.
  const perKm = radius / radiusKm;
  const path = (outline: Outline) => `M${outline.map((corner) => corner.map((km) => (km * perKm).toFixed(1))).join('L')}Z`;
  return (
    <>
      <svg class="cells" aria-hidden="true" style={{ '--radius': `${radius}px` }}><svg x="50%" y="50%"><path d={around.map(path).join('')} /></svg></svg>
      <svg class="area" role="img" aria-label={real ? say.mapSays(distance(2 * radiusKm)) : say.noArea}><svg x="50%" y="50%"><path d={path(own)} /></svg></svg>
      <figcaption style={{ '--radius': `${radius}px` }}>{real ? <><b>{say.yourArea}</b>{say.thisMuch}</> : <><b>{say.noArea}</b>{say.noAreaSays}</>}</figcaption>
      {real && <Ruler perKm={perKm} most={longestRuler} />}
    </>
  );
}
