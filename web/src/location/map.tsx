// Draws live locations to scale, north up. There is no base map, because tile requests would leak users'
// locations to the tile provider.

import { useRef } from 'preact/hooks';
import { PersonAvatar } from '../ui/avatar.tsx';
import { offset } from '../ui/geo.ts';
import { ScaleBar, useSize } from '../ui/map.tsx';
import { isStale, type Share } from './shares.ts';

/**
 * `least` is the map's minimum span in meters, and `margin` is the space reserved for avatars in px. The
 * span grows in powers of two, so the map rarely rescales.
 */
const view = { least: 100, margin: 64 };

export function LiveMap({ list, label }: { list: readonly Share[]; label: string }) {
  const box = useRef<HTMLElement>(null);
  const room = Math.min(...useSize(box));
  const origin = useRef(list[0]!.point!).current;
  const placed = list.map((share) => ({
    share,
    at: offset(origin, share.point!),
    trail: share.trail.map((p) => offset(origin, p)),
  }));
  const all = placed.flatMap((p) => p.trail);
  const ends = (axis: 0 | 1) => [Math.min(...all.map((p) => p[axis])), Math.max(...all.map((p) => p[axis]))] as const;
  const [[west, east], [north, south]] = [ends(0), ends(1)];
  const span =
    view.least * 2 ** Math.ceil(Math.log2(Math.max(1, (east - west) / view.least, (south - north) / view.least)));
  const perMetre = Math.max(1, room - view.margin) / span;
  const px = ([x, y]: [number, number]) =>
    [(x - (west + east) / 2) * perMetre, (y - (north + south) / 2) * perMetre] as const;
  const [gridX, gridY] = px([0, 0]);
  return (
    <figure
      class="ground live-map"
      ref={box}
      role="img"
      aria-label={label}
      style={{ '--x': `${gridX}px`, '--y': `${gridY}px` }}
    >
      {room > 0 && (
        <>
          <svg>
            <svg x="50%" y="50%">
              {placed.map(({ share, at, trail }) => (
                <g key={share.seq}>
                  <circle cx={px(at)[0]} cy={px(at)[1]} r={(share.point!.accuracy_m ?? 0) * perMetre} />
                  <polyline points={trail.map(px).join(' ')} />
                </g>
              ))}
            </svg>
          </svg>
          {placed.map(({ share, at }) => (
            <span
              key={share.seq}
              class={isStale(share) ? 'walker past' : 'walker'}
              style={{ translate: `${px(at)[0]}px ${px(at)[1]}px` }}
            >
              {Boolean(share.point!.heading) && <i style={{ rotate: `${share.point!.heading}deg` }} />}
              <PersonAvatar id={share.user_id!} size={30} />
            </span>
          ))}
          <ScaleBar perKm={perMetre * 1000} most={room / 2} />
        </>
      )}
    </figure>
  );
}
