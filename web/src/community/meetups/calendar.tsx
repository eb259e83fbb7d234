// Calendar subscriptions for meetups. The subscription URL is a secret, so it is never stored on the
// device.

import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import { Copy } from '../../ui/copy.tsx';
import { Icon } from '../../ui/icons.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue, lastError } from '../../store/outbox.ts';
import { useQuery } from '../../store/queries.ts';
import { strings } from './strings.ts';
import { serverUrl } from '../../api/platform.ts';

/**
 * subscribe opens the subscription sheet for a tribe's meetups, or for the user's own meetups if `tribe`
 * is 0.
 */
export const subscribe = (tribe: number) => openSheet(() => <Subscription tribe_id={tribe} />);

function Subscription({ tribe_id }: { tribe_id: number }) {
  const [{ value: path }, again] = useQuery(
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
  }, [Boolean(path)]); // Restore focus, because the clicked button was removed.
  const perform =
    (method: 'Calendars.Open' | 'Calendars.Close', done = '') =>
    async () => {
      if (busy.value) return;
      [busy.value, said.value, wrong.value] = [true, '', ''];
      await enqueue(method, { tribe_id })
        .then(again)
        .then(
          () => {
            said.value = done;
          },
          (error: KithError) => {
            [wrong.value, lastError.value] = [error.message, ''];
          },
        );
      busy.value = false;
    };
  const address = serverUrl(path!);
  return (
    <Sheet title={tribe_id ? strings.calendarOfTribe : strings.calendarOfMine}>
      <div class="form scroll subscribing">
        <p class="soft">{tribe_id ? strings.ofTribeDescription : strings.ofMineDescription}</p>
        <p class="notice warn">
          <Icon name="key" />
          <span class="grow">{strings.secret}</span>
        </p>
        {path && (
          <>
            <a class="button main" ref={first} href={address.replace(/^https?/, 'webcal')}>
              <Icon name="event" small />
              {strings.openInCalendar}
            </a>
            <p class="actions">
              <label class="field grow">
                <input
                  readOnly
                  dir="ltr"
                  aria-label={strings.calendarAddress}
                  value={address}
                  onFocus={(e) => e.currentTarget.select()}
                />
              </label>
              <Copy key={path} text={address} />
            </p>
          </>
        )}
        <p class="small success-text" role="status">
          {said.value}
        </p>
        <p class="small error-text" role="alert">
          {wrong.value}
        </p>
        {path && <p class="small faint">{strings.renewDescription}</p>}
        <footer class="form-actions">
          {path ? (
            <>
              <button
                key="end"
                class="button bad"
                disabled={!connected.value}
                onClick={perform('Calendars.Close', strings.ended)}
              >
                {strings.endCalendar}
              </button>
              <button
                key="new"
                class="button"
                disabled={!connected.value}
                onClick={perform('Calendars.Open', strings.renewed)}
              >
                {strings.newAddress}
              </button>
            </>
          ) : (
            <button
              class="button main"
              ref={first}
              disabled={!connected.value || path === undefined}
              onClick={perform('Calendars.Open')}
            >
              {strings.getAddress}
            </button>
          )}
        </footer>
      </div>
    </Sheet>
  );
}
