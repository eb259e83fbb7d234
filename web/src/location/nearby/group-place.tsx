// The map location setting of a group or channel. Members can view it, and admins can edit it.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { Place } from '@kith/sdk/types';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { Icon } from '../../ui/icons.tsx';
import { Select, RowLabel } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue } from '../../store/outbox.ts';
import { dialog } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { serverNow } from '../../store/time.ts';
import { formatFutureTime, formatDuration, t } from '../../i18n/index.ts';
import { position } from './locate.ts';
import { nearbyEnabled } from '../../store/nearby.ts';
import { formatPoint, parsePoint } from '../map/coordinates.ts';
import { strings } from './strings.ts';

export function GroupPlace({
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
    if (!connected.value) return;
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
      ); // Retried on reconnect.
    void ask();
    return onEvent((event) => {
      if (event.type === 'PlaceChanged' && event.conversation === conversation_id) throttled(ask);
    });
  }, [conversation_id, admin, connected.value]);
  const { place, may } = known.value ?? {};
  if (!place && !(may && nearbyEnabled.value)) return null;
  const hint = place
    ? strings.onMapAt(formatPoint(place), place.until ? formatFutureTime(place.until) : '')
    : joinable
      ? strings.notOnMap
      : strings.openFirst;
  if (!admin || !(place || joinable))
    return (
      <li>
        <RowLabel name={strings.onMap} hint={hint} />
      </li>
    );
  return (
    <li>
      <button
        class="wide"
        aria-haspopup="dialog"
        onClick={() => openSheet(() => <PlaceEditor conversation_id={conversation_id} place={place} />)}
      >
        <RowLabel name={strings.onMap} hint={hint} />
        <span class="value">
          <Icon name="next" small />
        </span>
      </button>
    </li>
  );
}

const day = 86_400;
/** The options for how long a place stays on the map, in seconds. Zero means until it is removed. */
const times = [0, day, 7 * day, 30 * day];
const asBefore = -1;

function PlaceEditor({ conversation_id, place }: { conversation_id: number; place?: Place }) {
  const form = `place ${conversation_id}`;
  const typed = useDraft(form, 'point', place ? formatPoint(place) : '', true);
  const seconds = useDraft(form, 'seconds', place?.until ? asBefore : 0, true);
  const wrong = useSignal('');
  const busy = useSignal(false);
  const group = dialog(conversation_id)?.info?.type === 'GROUP';
  const attempt = async (work: () => Promise<void>) => {
    if (busy.value) return;
    [busy.value, wrong.value] = [true, ''];
    await work().catch((error: KithError | 'denied' | 'noFix' | 'noService') => {
      wrong.value =
        error instanceof KithError ? (error.retryable ? strings.notSaved : error.message) : strings.troubles[error];
    });
    busy.value = false;
  };
  const save = (e: Event) => {
    e.preventDefault();
    const point = parsePoint(typed.value);
    if (!point) {
      wrong.value = strings.noPoint;
      return;
    }
    const until =
      seconds.value === asBefore ? place!.until : seconds.value && Math.round(serverNow()) + seconds.value * 1000;
    void attempt(async () => {
      if (group && !place) await call('Groups.Change', { conversation_id, history_hidden: true });
      await call('Places.Put', { conversation_id, ...point, until });
      clearDraft(form);
      closeSheet();
    });
  };
  const remove = () => {
    clearDraft(form);
    closeSheet();
    enqueue('Places.Remove', { conversation_id }).catch(() => {}); // The outbox shows the error in a toast.
  };
  const among = [
    ...(place?.until ? [[asBefore, strings.until(formatFutureTime(place.until))] as const] : []),
    ...times.map((s) => [s, s ? formatDuration(s) : strings.untilRemoved] as const),
  ];
  return (
    <Sheet title={strings.onMap}>
      <form class="form scroll" onSubmit={save}>
        {strings.putDescription.map((text, i) => (
          <p key={text} class={i ? 'small soft' : ''}>
            {text}
          </p>
        ))}
        {group && <p class="small">{place ? strings.pastIsHidden : strings.hidesPast}</p>}
        <label class="field">
          <input
            placeholder={strings.point}
            aria-label={strings.point}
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
              typed.value = formatPoint(await position());
            })
          }
        >
          <Icon name="pin" small />
          {strings.usePosition}
        </button>
        <ul class="rows">
          <Select
            name={strings.howLong}
            now={seconds.value}
            among={among}
            set={(s) => {
              seconds.value = s;
            }}
          />
        </ul>
        <p class="small error-text" role="alert">
          {wrong.value}
        </p>
        <footer class="form-actions">
          {place && (
            <button type="button" class="button" onClick={remove}>
              {strings.takeOff}
            </button>
          )}
          <button class="button main" aria-disabled={busy.value}>
            {place ? t.save : strings.putOnMap}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
