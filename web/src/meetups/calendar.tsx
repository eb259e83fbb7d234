// Subscribing to meetups in a calendar program. The address is a secret, so this device does not keep it.

import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { call, open, type Refused } from '../api/socket.ts';
import { Copy } from '../groups/link.tsx';
import { Icon } from '../ui/icons.tsx';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { post, refusal } from '../store/outbox.ts';
import { useAsked } from '../tribes/queries.ts';
import { sentence } from '../tribes/common.tsx';
import { say } from './strings.ts';

/** subscribe is about all meetups of a tribe, or with 0 about the person's own. */
export const subscribe = (tribe: number) => openSheet(() => <Subscription tribe_id={tribe} />);

function Subscription({ tribe_id }: { tribe_id: number }) {
  const [{ value: path }, again] = useAsked(
    async () => (await call('Calendars.List', {})).calendars?.find((c) => (c.tribe_id ?? 0) === tribe_id)?.path ?? '',
    (event) => event.type === 'CalendarsChanged',
  );
  const [busy, said, wrong, first] = [
    useSignal(false),
    useSignal(''),
    useSignal(''),
    useRef<HTMLButtonElement & HTMLAnchorElement>(null),
  ];
  useLayoutEffect(() => {
    if (document.activeElement === document.body) first.current?.focus();
  }, [Boolean(path)]); // The button that was pressed has gone.
  const does =
    (method: 'Calendars.Open' | 'Calendars.Close', done = '') =>
    async () => {
      if (busy.value) return;
      [busy.value, said.value, wrong.value] = [true, '', ''];
      await post(method, { tribe_id })
        .then(again)
        .then(
          () => {
            said.value = done;
          },
          (no: Refused) => {
            [wrong.value, refusal.value] = [sentence(no.message), ''];
          },
        );
      busy.value = false;
    };
  const address = `${location.origin}${path}`;
  return (
    <Sheet title={tribe_id ? say.calendarOfTribe : say.calendarOfMine}>
      <div class="form scroll subscribing">
        <p class="soft">{tribe_id ? say.ofTribeSays : say.ofMineSays}</p>
        <p class="notice warn">
          <Icon name="key" />
          <span class="grow">{say.secret}</span>
        </p>
        {path && (
          <>
            <a class="button main" ref={first} href={`webcal://${location.host}${path}`}>
              <Icon name="event" small />
              {say.openInCalendar}
            </a>
            <p class="acts">
              <label class="field grow">
                <input
                  readOnly
                  dir="ltr"
                  aria-label={say.calendarAddress}
                  value={address}
                  onFocus={(e) => e.currentTarget.select()}
                />
              </label>
              <Copy key={path} text={address} />
            </p>
          </>
        )}
        <p class="small fine" role="status">
          {said.value}
        </p>
        <p class="small wrong" role="alert">
          {wrong.value}
        </p>
        {path && <p class="small faint">{say.renewSays}</p>}
        <footer class="ends">
          {path ? (
            <>
              <button key="end" class="button bad" disabled={!open.value} onClick={does('Calendars.Close', say.ended)}>
                {say.endCalendar}
              </button>
              <button key="new" class="button" disabled={!open.value} onClick={does('Calendars.Open', say.renewed)}>
                {say.newAddress}
              </button>
            </>
          ) : (
            <button
              class="button main"
              ref={first}
              disabled={!open.value || path === undefined}
              onClick={does('Calendars.Open')}
            >
              {say.getAddress}
            </button>
          )}
        </footer>
      </div>
    </Sheet>
  );
}
