// A meetup's "Add to calendar" menu, and the "Manage" menu for organizers and moderators.

import { call, type KithError } from '../../api/socket.ts';
import type { MeetupItem } from '@kith/sdk/types';
import { openMenu, type menuPosition } from '../../ui/menu.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { enqueue, lastError } from '../../store/outbox.ts';
import { subscribe } from './calendar.tsx';
import type { MeetupState } from './card.tsx';
import { isActive } from './row.tsx';
import { dayOf } from './times.ts';
import { strings } from './strings.ts';
import { saveBlob } from '../../ui/save-file.ts';

type MenuAnchor = ReturnType<typeof menuPosition>;

export function calendarMenu(at: MenuAnchor, back: HTMLElement, { g }: MeetupState) {
  const series = g.dates! > 1;
  openMenu(
    at,
    strings.addToCalendar,
    [
      { icon: 'take', name: series ? strings.thisDate : strings.download, act: () => download(g, g.date!) },
      series && { icon: 'take', name: strings.everyDate, act: () => download(g, 0) },
      g.member && { icon: 'retry', name: strings.subscribeToMine, act: () => subscribe(0) },
    ],
    g.member && <p class="small soft share-note">{strings.copyDescription}</p>,
    back,
  );
}

const download = ({ conversation_id = 0, seq, title }: MeetupItem, date: number) =>
  void call('Meetups.Download', { conversation_id, seq, date }).then(
    ({ calendar = '' }) => saveBlob(new Blob([calendar], { type: 'text/calendar' }), `${title}.ics`),
    (error: KithError) => {
      lastError.value = error.message;
    },
  );

export function meetupMenu(at: MenuAnchor, back: HTMLElement, live: MeetupState) {
  const { g, renew } = live;
  const { conversation_id = 0, seq, title = '' } = g;
  const [series, form] = [g.dates! > 1, () => import('./form.tsx')];
  const callOff = (question: string, action: string, date: number) =>
    confirm(question, strings.callOffDescription, action, () => {
      enqueue('Meetups.Cancel', { conversation_id, seq, date }).then(renew, () => {}); // The outbox shows the error in a toast.
    });
  const one = series ? strings.callOffDate : strings.callOff;
  openMenu(
    at,
    strings.manage,
    [
      g.organises && { icon: 'write', name: strings.editEvent, act: () => void form().then((m) => m.change(live)) },
      g.organises &&
        isActive(g) && { icon: 'clock', name: strings.move, act: () => void form().then((m) => m.reschedule(live)) },
      g.may_cancel &&
        isActive(g) && {
          icon: 'block',
          name: one,
          bad: true,
          act: () => callOff(strings.callOffAsk(series ? `${title}, ${dayOf(g.starts_at!)}` : title), one, g.date!),
        },
      g.may_cancel &&
        series && {
          icon: 'block',
          name: strings.callOffAll,
          bad: true,
          act: () => callOff(strings.callOffAllAsk(title), strings.callOffAll, 0),
        },
    ],
    undefined,
    back,
  );
}
