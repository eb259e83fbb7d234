// Whether a group or channel is on the map. Its members see that, and its admins decide it.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open, Refused } from '../api/socket.ts';
import { paced } from '../api/throttle.ts';
import type { Place } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { Choice, Name } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { post } from '../store/outbox.ts';
import { dialog } from '../store/state.ts';
import { hear } from '../store/sync.ts';
import { serverNow } from '../store/time.ts';
import { ahead, lasting, t } from '../i18n/all.ts';
import { position } from './locate.ts';
import { offered } from './state.ts';
import { pointIn, pointInWords } from './spots.ts';
import { say } from './strings.ts';

export function OnMap({
  conversation: conversation_id,
  admin,
  joinable,
}: {
  conversation: number;
  admin: boolean;
  joinable: boolean;
}) {
  const known = useSignal<{ place?: Place; may: boolean } | undefined>(undefined);
  useEffect(() => {
    if (!open.value) return;
    const ask = () =>
      Promise.all([
        call('Places.Get', { conversation_id }),
        admin &&
          call('Places.Own', {}).then(
            () => true,
            () => false,
          ),
      ]).then(
        ([{ place }, may]) => {
          known.value = { place, may };
        },
        () => {},
      ); // The next connection asks again.
    void ask();
    return hear((event) => {
      if (event.type === 'PlaceChanged' && event.conversation === conversation_id) paced(ask);
    });
  }, [conversation_id, admin, open.value]);
  const { place, may } = known.value ?? {};
  if (!place && !(may && offered.value)) return null;
  const hint = place
    ? say.onMapAt(pointInWords(place), place.until ? ahead(place.until) : '')
    : joinable
      ? say.notOnMap
      : say.openFirst;
  if (!admin || !(place || joinable))
    return (
      <li>
        <Name name={say.onMap} hint={hint} />
      </li>
    );
  return (
    <li>
      <button
        class="wide"
        aria-haspopup="dialog"
        onClick={() => openSheet(() => <Putting conversation_id={conversation_id} place={place} />)}
      >
        <Name name={say.onMap} hint={hint} />
        <span class="value">
          <Icon name="next" small />
        </span>
      </button>
    </li>
  );
}

const day = 86_400;
/** For so many seconds a place can stay; 0: until it is removed. */
const times = [0, day, 7 * day, 30 * day];
const asBefore = -1;

function Putting({ conversation_id, place }: { conversation_id: number; place?: Place }) {
  const [typed, seconds, wrong, busy] = [
    useSignal(place ? pointInWords(place) : ''),
    useSignal(place?.until ? asBefore : 0),
    useSignal(''),
    useSignal(false),
  ];
  const group = dialog(conversation_id)?.info?.type === 'GROUP';
  const attempt = async (work: () => Promise<void>) => {
    if (busy.value) return;
    [busy.value, wrong.value] = [true, ''];
    await work().catch((no: Refused | 'denied' | 'noFix' | 'noService') => {
      wrong.value = no instanceof Refused ? (no.passing ? say.notSaved : no.message) : say.troubles[no];
    });
    busy.value = false;
  };
  const save = (e: Event) => {
    e.preventDefault();
    const point = pointIn(typed.value);
    if (!point) {
      wrong.value = say.noPoint;
      return;
    }
    const until =
      seconds.value === asBefore ? place!.until : seconds.value && Math.round(serverNow()) + seconds.value * 1000;
    void attempt(async () => {
      if (group && !place) await call('Groups.Change', { conversation_id, history_hidden: true });
      await call('Places.Put', { conversation_id, ...point, until });
      closeSheet();
    });
  };
  const remove = () => {
    closeSheet();
    post('Places.Remove', { conversation_id }).catch(() => {}); // The page shows the server's sentence.
  };
  const among = [
    ...(place?.until ? [[asBefore, say.until(ahead(place.until))] as const] : []),
    ...times.map((s) => [s, s ? lasting(s) : say.untilRemoved] as const),
  ];
  return (
    <Sheet title={say.onMap}>
      <form class="form scroll" onSubmit={save}>
        {say.putSays.map((text, i) => (
          <p key={text} class={i ? 'small soft' : ''}>
            {text}
          </p>
        ))}
        {group && <p class="small">{place ? say.pastIsHidden : say.hidesPast}</p>}
        <label class="field">
          <input
            placeholder={say.point}
            aria-label={say.point}
            autocomplete="off"
            value={typed.value}
            onInput={(e) => {
              typed.value = e.currentTarget.value;
            }}
          />
        </label>
        <button
          type="button"
          class="button"
          aria-disabled={busy.value}
          onClick={() =>
            void attempt(async () => {
              typed.value = pointInWords(await position());
            })
          }
        >
          <Icon name="pin" small />
          {say.usePosition}
        </button>
        <ul class="rows">
          <Choice
            name={say.howLong}
            now={seconds.value}
            among={among}
            set={(s) => {
              seconds.value = s;
            }}
          />
        </ul>
        <p class="small wrong" role="alert">
          {wrong.value}
        </p>
        <footer class="ends">
          {place && (
            <button type="button" class="button" onClick={remove}>
              {say.takeOff}
            </button>
          )}
          <button class="button main" aria-disabled={busy.value}>
            {place ? t.save : say.putOnMap}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
