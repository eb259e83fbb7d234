// "What did I miss?" in one conversation.

import { useSignal } from '@preact/signals';
import { call, open } from '../api/socket.ts';
import type { MissedRequest } from '../api/types.gen.ts';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { searchIn, typed } from '../search/state.ts';
import { dialog } from '../store/state.ts';
import { serverNow } from '../store/time.ts';
import { moment, t } from '../i18n/index.ts';
import { useAsked } from '../tribes/queries.ts';
import { Highlights, howMany, quotesOf, SumUp, Topics, Writers } from './digest.tsx';
import { touches } from './quotes.ts';
import { say } from './strings.ts';

const day = 86_400_000;

export function showMissed(conversation_id: number, after?: number) {
  // The stretch is fixed now, because the chat behind the sheet goes on marking messages as read.
  const state = dialog(conversation_id)?.state;
  const read = after ?? (state?.unread ? (state.read ?? 0) : undefined);
  const stretches = {
    ...(read !== undefined && { unread: { from: read + 1 } }),
    day: { since: Math.round(serverNow() - day) },
    week: { since: Math.round(serverNow() - 7 * day) },
  };
  const names = Object.keys(stretches) as (keyof typeof stretches)[];
  openSheet(() => {
    const chosen = useSignal(names[0]!);
    return (
      <Sheet title={t.whatMissed}>
        <div class="tabs stretches" role="group" aria-label={say.sinceWhen}>
          {names.map((name) => (
            <button
              key={name}
              aria-pressed={name === chosen.value}
              onClick={() => {
                chosen.value = name;
              }}
            >
              {say.stretches[name]}
            </button>
          ))}
        </div>
        <Stretch key={chosen.value} request={{ conversation_id, ...stretches[chosen.value] }} />
      </Sheet>
    );
  });
}

function Stretch({ request }: { request: MissedRequest }) {
  const [answer] = useAsked(
    () => call('Catchup.Missed', request),
    (event): boolean => touches(event, quotesOf(answer.peek())),
  );
  const missed = open.value ? answer.value : null; // Without a connection nobody would say that a message was deleted.
  const seek = (word: string) => {
    closeSheet();
    searchIn(request.conversation_id!);
    typed.value = word;
  };
  if (!missed?.highlights) {
    return (
      <div class="lacuna nothing" role="status">
        {missed !== undefined && (
          <>
            <Icon name={missed ? 'check' : 'warn'} />
            <p class="soft">{missed ? say.nothingSaid : open.value ? say.failed : say.offline}</p>
          </>
        )}
      </div>
    );
  }
  return (
    <div class="lacuna scroll">
      <div class="summary">
        {missed.since ? (
          <p class="small soft">
            <b>{howMany(missed)}</b> · {say.first(moment(missed.since))}
          </p>
        ) : null}
        <Writers of={missed} />
        <Topics of={missed} seek={seek} />
        <SumUp of={missed} />
      </div>
      <Highlights of={missed} />
    </div>
  );
}
