// Draws live locations with their trails and accuracy circles.

import { MapView, positionOf } from '../map/view.tsx';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { mapZoomFor } from './points.ts';
import { isStale, type Share } from './shares.ts';

export const LiveMap = ({ list, label, still }: { list: readonly Share[]; label: string; still?: boolean }) => (
  <MapView
    label={label}
    still={still}
    fit={list.map((share) => share.point!)}
    zoom={Math.min(...list.map((share) => mapZoomFor(share.point!)))}
    shapes={list.flatMap(({ point, trail }) => [{ center: point!, radius: point!.accuracy_m ?? 0 }, { line: trail }])}
    overlay={(view) =>
      list.map((share) => (
        <span
          key={share.seq}
          class={isStale(share) ? 'live-marker past' : 'live-marker'}
          style={positionOf(view, share.point!)}
        >
          {Boolean(share.point!.heading) && <i style={{ rotate: `${share.point!.heading}deg` }} />}
          <PersonAvatar id={share.user_id!} size={30} />
        </span>
      ))
    }
  />
);
