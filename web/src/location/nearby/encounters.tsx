// The "Crossed paths" list. Phones record encounters over Bluetooth; the web client only displays them.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { ListEncountersResponse, MetPerson } from '@kith/sdk/types';
import { mayMessage, openDirect } from '../../store/directs.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { fetchAllPages } from '../../store/resource.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { onEvent, fetchProfiles } from '../../store/sync.ts';
import { toDeviceDelay, serverNow } from '../../store/time.ts';
import { t, locale } from '../../i18n/index.ts';
import { encountersPurpose } from '../../store/nearby.ts';
import { encountersExtras } from '../../slots/native.ts';
import { openPerson } from '../../slots/people.ts';
import { askAge, hasAge } from './ask-age.tsx';
import { partOfDay } from './part-of-day.ts';
import { strings } from './strings.ts';
import { usersMay } from '../../store/message-limits.ts';

/** The consent version that the on-screen text describes. */
const version = 1;

/** The polling interval, in ms. Polling is needed because no event is sent when another user opts out. */
const refreshEvery = 60_000;

const changesList = new Set(['EncountersChanged', 'ConsentGiven', 'ConsentWithdrawn', 'PrivacyChanged', 'AgeChanged']);

const show = (error: KithError) => {
  lastError.value = error.message;
};

async function turnOn() {
  if (await hasAge()) openSheet(Consent);
  else askAge(() => openSheet(Consent));
}

export function Encounters() {
  const met = useMet();
  if (!met?.offered) return null;
  return (
    <section>
      <h2 class="head">
        {strings.met}
        <span>{met.on && strings.metDescription}</span>
      </h2>
      {!met.on && (
        <p class="note small soft">
          {strings.metOff}{' '}
          <button class="until" aria-haspopup="dialog" onClick={() => turnOn().catch(show)}>
            {strings.metTurnOn}
          </button>
        </p>
      )}
      {met.on && encountersExtras.render()}
      {met.on && !met.people?.length && <p class="note small soft">{strings.metNobody}</p>}
      {Boolean(met.people?.length) && (
        <ul class="nearby-list encounters" aria-label={strings.met}>
          {met.people!.map((p) => (
            <Row key={p.user_id} met={p} />
          ))}
        </ul>
      )}
    </section>
  );
}

function Row({ met: { user_id = '', part = 0, waved, both } }: { met: MetPerson }) {
  const name = nameOf(person(user_id));
  const { day, time } = partOfDay(part, serverNow(), locale());
  const forget = () =>
    confirm(
      strings.forget(name),
      strings.forgetDescription,
      strings.forgetDo,
      () => void call('Encounters.Forget', { user_id }).catch(show),
    );
  const act = () => void (both ? openDirect(user_id) : waved || call('Encounters.Wave', { user_id }).catch(show));
  return (
    <li>
      <button class="nearby-row" aria-haspopup="dialog" onClick={() => void openPerson(user_id)}>
        <PersonAvatar id={user_id} size={44} />
        <span class="grow">
          <span class="headline">
            <b class="truncate" dir="auto">
              {name}
            </b>
          </span>
          <span class="small soft">{both ? strings.bothWaved : strings.metWhen[time](day)}</span>
        </span>
      </button>
      {/* A single button handles all three states, so it keeps focus when the state changes. */}
      {(both ? mayMessage(user_id) : usersMay('create_chats')) && (
        <button
          class={both ? 'button little main' : waved ? 'small soft waved' : 'button little'}
          aria-disabled={waved && !both}
          title={waved && !both ? strings.wavedDescription : undefined}
          onClick={act}
        >
          {both ? strings.write : waved ? strings.waved : strings.wave}
          <span class="sr"> {name}</span>
        </button>
      )}
      <button class="icon" aria-label={strings.forget(name)} aria-haspopup="dialog" onClick={forget}>
        <Icon name="x" small />
      </button>
    </li>
  );
}

function Consent() {
  const agree = () => {
    closeSheet();
    enqueue('Consents.Give', { purpose: encountersPurpose, version }).catch(() => {}); // The outbox shows the error in a toast.
  };
  return (
    <Sheet title={strings.metAsk}>
      <div class="pad scroll" tabIndex={0}>
        {strings.metAskDescription.map((text, i) => (
          <p key={text} class={i ? 'soft' : ''}>
            {text}
          </p>
        ))}
      </div>
      <footer class="form-actions">
        <button class="button" autofocus onClick={closeSheet}>
          {t.cancel}
        </button>
        <button class="button main" onClick={agree}>
          {strings.metAgree}
        </button>
      </footer>
    </Sheet>
  );
}

async function list(): Promise<ListEncountersResponse> {
  let last: ListEncountersResponse = {};
  const people = await fetchAllPages(async (cursor) => {
    last = await call('Encounters.List', { cursor });
    return { items: last.people ?? [], cursor: last.cursor };
  });
  await fetchProfiles(people.map((p) => p.user_id!).filter((id) => !person(id).first_name));
  return { ...last, people: [...people].sort((a, b) => b.part! - a.part!) };
}

/**
 * useMet fetches the user's encounters. The list is never stored, and is cleared when it can't be
 * refreshed, because users on it may have withdrawn consent.
 */
function useMet() {
  const met = useSignal<ListEncountersResponse | undefined>(undefined);
  useEffect(() => {
    if (!connected.value) {
      met.value = undefined;
      return;
    }
    let latest = 0;
    const ask = async () => {
      const turn = ++latest;
      const now = await list().catch(() => undefined);
      if (turn === latest) met.value = now;
    };
    const timer = setInterval(() => {
      if (!document.hidden) void ask();
    }, toDeviceDelay(refreshEvery));
    const stop = onEvent((event) => {
      if (changesList.has(event.type)) throttled(ask);
    });
    void ask();
    return () => {
      latest++;
      clearInterval(timer);
      stop();
    };
  }, [connected.value]);
  return met.value;
}
