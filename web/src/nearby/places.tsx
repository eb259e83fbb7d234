// Groups and channels on the map, also for somebody who is hidden. The server learns only their district.

import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open, Refused } from '../api/link.ts';
import type { Place } from '../api/types.gen.ts';
import { Face } from '../look/face.tsx';
import { distance } from '../look/ground.tsx';
import { Icon } from '../look/icons.tsx';
import { Wait } from '../look/wait.tsx';
import { toChat } from '../route.ts';
import { ahead, t } from '../text/all.ts';
import { complain, position, trouble } from './locate.ts';
import { gather, km, type Point, type Spots } from './spots.ts';
import { say } from './words.ts';

/** here is where the browser was when the person last asked for places near them. It is stored nowhere. */
const here = signal<Point | undefined>(undefined);
const pages = signal(1);

/** Around is what the list and the map show. */
export interface Around {
  offered: boolean;
  here?: Point;
  found?: Spots & { from: Point } | Refused;
}

/** useAround looks around the person's position if they have asked for that, or else around the area in which they are shown. */
export function useAround(area: string | undefined, listed: boolean): Around {
  const offered = useSignal(false);
  const found = useSignal<Around['found']>(undefined);
  useEffect(() => {
    if (open.value) call('Places.Own', {}).then(() => { offered.value = true; }, (no: Refused) => { if (!no.passing) offered.value = false; });
  }, [open.value]);
  const origin = here.value ?? area;
  useEffect(() => { found.value = undefined; }, [origin]);
  useEffect(() => {
    if (!origin || !offered.value || !open.value) return;
    let wanted = true;
    const look = async () => {
      const grid = await import('./outlines.ts').catch(() => { throw new Refused('not_found', t.notLoaded); });
      const from = typeof origin === 'string' ? grid.middleOf(origin) : origin;
      return { from, ...await gather(from, grid.districts(from), pages.value, (district, cursor) => call('Places.Around', { district, cursor })) };
    };
    void look().catch((no: Refused) => no).then((now) => { if (wanted) found.value = now; });
    return () => { wanted = false; };
  }, [origin, offered.value, open.value, pages.value, listed]);
  return { offered: offered.value, here: here.value, found: origin ? found.value : undefined };
}

export function Places({ around, shown }: { around: Around; shown: boolean }) {
  const locating = useSignal(false);
  const locate = async () => {
    if (locating.value) return;
    [locating.value, trouble.value] = [true, undefined];
    await position().then((point) => { [here.value, pages.value] = [point, 1]; }, complain);
    locating.value = false;
  };
  const known = around.here || shown;
  return (
    <div class="sharing off">
      <p><b>{around.here ? say.fromHere : shown ? say.fromArea : say.placesNearYou}</b><br /><span class="small">{say.onlyDistrict}</span></p>
      <button class={known ? 'until' : 'button main'} aria-disabled={locating.value} onClick={() => void locate()}>
        {known && <Icon name="retry" small />}{locating.value ? say.findingYou : known ? say.usePosition : say.findPlaces}
      </button>
    </div>
  );
}

export function PlaceList({ around: { found, here: point }, shown }: { around: Around; shown: boolean }) {
  if (!point && !shown) return <p class="note small soft">{say.placesAre}</p>;
  if (!found) return open.value ? <ul class="folk"><Wait /></ul> : <p class="note small soft">{say.listOffline}</p>;
  if ('code' in found) return <p class="note small wrong" role="alert">{found.passing ? say.placesLater : found.message}</p>;
  if (!found.places.length && !found.more) return <div class="nothing"><Icon name="pin" /><h2>{say.noPlaces}</h2><p class="small soft">{say.placesAre}</p></div>;
  return (
    <>
      <ul class="folk" aria-label={say.places}>{found.places.map((p) => (
        <li key={p.conversation_id}><a class="one" href={toChat(p.conversation_id!)}>
          <Face id={p.conversation_id!} name={p.name ?? ''} size={44} shape="group" />
          <span class="grow"><span class="who"><b class="cut" dir="auto">{p.name}</b></span>
            <span class="small soft cut">{[distance(Math.max(0.01, km(found.from, p))), howMany(p), p.until && say.until(ahead(p.until))].filter(Boolean).join(' · ')}</span></span>
        </a></li>
      ))}</ul>
      {found.more && <p class="note"><button class="button" onClick={() => { pages.value++; }}>{say.morePlaces}</button></p>}
    </>
  );
}

export const howMany = ({ type, members = 0 }: Place) => (type === 'CHANNEL' ? t.subscribers(members) : t.members(members));
