// The calendar that jumps to a day in a chat.

import 'cally';
import { h } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { fromPage, messagesOf } from '@kith/sdk/log';
import { call, connected, type KithError } from '../../api/socket.ts';
import { cachedFormatter, locale, sameDay, t } from '../../i18n/index.ts';
import { firstDayOfWeek } from '../../i18n/locale.ts';
import { lastError } from '../../store/outbox.ts';
import { serverNow } from '../../store/time.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { isoDate } from './dates.tsx';
import { openViews } from './view.ts';
import './calendar.css';

export function showCalendar(conversation: number, at = serverNow()) {
  openSheet(() => <Calendar conversation={conversation} at={at} />);
}

function Calendar({ conversation, at }: { conversation: number; at: number }) {
  const picker = useRef<HTMLElement & { value: string }>(null);
  useLayoutEffect(() => {
    const element = picker.current!;
    // The year and month menus fire `change` too, but inside their shadow roots.
    element.addEventListener('change', () => {
      closeSheet();
      void jumpToDay(conversation, new Date(`${element.value}T00:00`).getTime());
    });
    requestAnimationFrame(() => element.focus());
  }, []);
  const today = isoDate(serverNow());
  return (
    <Sheet title={t.jumpToDate}>
      {h(
        'calendar-date',
        {
          ref: picker,
          value: isoDate(at),
          today,
          max: today,
          locale: locale(),
          firstDayOfWeek: firstDayOfWeek(),
        },
        <span slot="previous">
          <Icon name="back" />
          <span class="sr">{t.calendar.previous}</span>
        </span>,
        <span slot="next">
          <Icon name="next" />
          <span class="sr">{t.calendar.next}</span>
        </span>,
        <span slot="heading">
          {h('calendar-select-month', null, <span slot="label">{t.calendar.month}</span>)}
          {h('calendar-select-year', null, <span slot="label">{t.calendar.year}</span>)}
        </span>,
        h('calendar-month', null),
      )}
    </Sheet>
  );
}

/** jumpToDay shows the first message of a day. If there is none, it shows the next message, or else the last one. */
async function jumpToDay(conversation_id: number, at: number) {
  try {
    const messages = messagesOf(fromPage(await call('Messages.History', { conversation_id, at })));
    const target = messages.find((m) => m.at >= at) ?? messages.at(-1);
    const day = cachedFormatter(at, 'year', { day: 'numeric', month: 'long', year: 'numeric' });
    if (!target) lastError.value = t.noMessagesOn(day);
    else if (!sameDay(target.at, at)) lastError.value = `${t.noMessagesOn(day)} ${t.showingNearest}`;
    if (target) openViews.get(conversation_id)?.jump(target.seq);
  } catch (error) {
    lastError.value = connected.value ? (error as KithError).message : t.notLoadedWhy;
  }
}
