// The menus of a meetup: for calendars, and for whoever organises or moderates it.

import { call, type Refused } from '../api/socket.ts';
import type { MeetupItem } from '../api/types.gen.ts';
import { openMenu, type placeOf } from '../ui/menu.tsx';
import { confirm } from '../ui/sheet.tsx';
import { post, refusal } from '../store/outbox.ts';
import { t } from '../i18n/all.ts';
import { subscribe } from './calendar.tsx';
import type { Live } from './card.tsx';
import { isOn } from './row.tsx';
import { dayOf } from './times.ts';
import { say } from './strings.ts';

type At = ReturnType<typeof placeOf>;

export function calendarMenu(at: At, back: HTMLElement, { g }: Live) {
  const series = g.dates! > 1;
  openMenu(
    at,
    say.addToCalendar,
    [
      { icon: 'take', name: series ? say.thisDate : say.download, act: () => download(g, g.date!) },
      series && { icon: 'take', name: say.everyDate, act: () => download(g, 0) },
      g.member && { icon: 'retry', name: say.subscribeToMine, act: () => subscribe(0) },
    ],
    g.member && <p class="small soft share-note">{say.copySays}</p>,
    back,
  );
}

/** A browser has read a file that it was given after so many ms. */
const saved = 60_000;

const download = ({ conversation_id = 0, seq, title }: MeetupItem, date: number) =>
  void call('Meetups.Download', { conversation_id, seq, date }).then(
    ({ calendar = '' }) => {
      const href = URL.createObjectURL(new Blob([calendar], { type: 'text/calendar' }));
      Object.assign(document.createElement('a'), { href, download: `${title}.ics` }).click();
      setTimeout(() => URL.revokeObjectURL(href), saved);
    },
    (no: Refused) => {
      refusal.value = no.passing ? t.offline : no.message;
    },
  );

export function meetupMenu(at: At, back: HTMLElement, live: Live) {
  const { g, renew } = live;
  const { conversation_id = 0, seq, title = '' } = g;
  const [series, form] = [g.dates! > 1, () => import('./form.tsx')];
  const callOff = (question: string, action: string, date: number) =>
    confirm(question, say.callOffSays, action, () => {
      post('Meetups.Cancel', { conversation_id, seq, date }).then(renew, () => {}); // The page shows the server's sentence.
    });
  const one = series ? say.callOffDate : say.callOff;
  openMenu(
    at,
    say.manage,
    [
      g.organises && { icon: 'write', name: say.editEvent, act: () => void form().then((m) => m.change(live)) },
      g.organises && isOn(g) && { icon: 'clock', name: say.move, act: () => void form().then((m) => m.move(live)) },
      g.may_cancel &&
        isOn(g) && {
          icon: 'block',
          name: one,
          bad: true,
          act: () => callOff(say.callOffAsk(series ? `${title}, ${dayOf(g.starts_at!)}` : title), one, g.date!),
        },
      g.may_cancel &&
        series && {
          icon: 'block',
          name: say.callOffAll,
          bad: true,
          act: () => callOff(say.callOffAllAsk(title), say.callOffAll, 0),
        },
    ],
    undefined,
    back,
  );
}
