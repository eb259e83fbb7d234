// The sheet for choosing a reminder's time.

import { useSignal } from '@preact/signals';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { timePresets } from '../messages/time-presets.ts';
import { Time } from '../messages/scheduled.tsx';
import { enqueue } from '../../store/outbox.ts';
import { serverNow } from '../../store/time.ts';
import { formatFutureTime } from '../../i18n/index.ts';
import { parseTimes } from './times.ts';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

const hour = 3_600_000;

interface Choice {
  icon: IconName;
  name: string;
  at: number;
}

export async function showReminderSheet(conversation_id: number, seq: number, text: string, written: number) {
  const now = serverNow();
  const named = await parseTimes(text, written || now, now).catch(() => []); // The parser may not load offline.
  const monday = new Date(now);
  monday.setDate(monday.getDate() + 7 - ((monday.getDay() + 6) % 7));
  const choices: Choice[] = [
    ...named.flatMap(({ at, words, exact }): Choice[] => [
      ...(exact && at - now > 2 * hour
        ? [{ icon: 'event' as const, name: strings.hourBefore(words), at: at - hour }]
        : []),
      { icon: 'event', name: strings.quoted(words), at },
    ]),
    ...timePresets(now).map(({ when, at }): Choice => ({ icon: 'clock', name: strings.moments[when], at })),
    { icon: 'clock', name: strings.nextWeek, at: monday.setHours(9, 0, 0, 0) },
  ];
  const set = (at: number) => {
    closeSheet();
    void enqueue('Reminders.Set', { conversation_id, seq, at });
  };
  openSheet(() => {
    const own = useSignal(Math.ceil((now + 2 * hour) / hour) * hour);
    return (
      <Sheet title={labels.remindMe}>
        <ul class="rows time-presets scroll">
          {choices
            .filter(({ at }, i) => choices.findIndex((other) => other.at === at) === i)
            .map(({ icon, name, at }) => (
              <li key={at}>
                <button class="wide" onClick={() => set(at)}>
                  <Icon name={icon} />
                  <span class="grow" dir="auto">
                    {name}
                  </span>
                  <span class="small soft num">{formatFutureTime(at)}</span>
                </button>
              </li>
            ))}
        </ul>
        <form
          class="custom-time"
          onSubmit={(e) => {
            e.preventDefault();
            set(own.value);
          }}
        >
          <Time
            at={own.value}
            set={(next) => {
              own.value = next;
            }}
          />
          <button class="button main">{strings.remind}</button>
        </form>
      </Sheet>
    );
  });
}
