// The "What did I miss?" sheet for one conversation.

import { useSignal } from '@preact/signals';
import { call, connected } from '../../api/socket.ts';
import type { MissedRequest } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { searchIn, setSearchText } from '../../store/search.ts';
import { dialog } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';
import { formatDateTime } from '../../i18n/index.ts';
import { useQuery } from '../../store/queries.ts';
import { Highlights, messageCountLabel, quotesOf, Summarize, Topics, Authors } from './digest.tsx';
import { affectsMessages } from '../messages/quotes.ts';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

const day = 86_400_000;

export function showMissed(conversation_id: number, after?: number) {
  // Capture the range now, because the chat behind the sheet keeps marking messages as read.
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
      <Sheet title={labels.whatMissed}>
        <div class="tabs period-tabs" role="group" aria-label={strings.sinceWhen}>
          {names.map((name) => (
            <button
              key={name}
              aria-pressed={name === chosen.value}
              onClick={() => {
                chosen.value = name;
              }}
            >
              {strings.stretches[name]}
            </button>
          ))}
        </div>
        <MissedRange key={chosen.value} request={{ conversation_id, ...stretches[chosen.value] }} />
      </Sheet>
    );
  });
}

function MissedRange({ request }: { request: MissedRequest }) {
  const [answer] = useQuery(
    () => call('Catchup.Missed', request),
    (event): boolean => affectsMessages(event, quotesOf(answer.peek())),
  );
  /** Hide quotes while offline, because the client would not learn about deletions. */
  const missed = connected.value ? answer.value : null;
  const seek = (word: string) => {
    closeSheet();
    searchIn(request.conversation_id!);
    setSearchText(word);
  };
  if (!missed?.highlights) {
    return (
      <div class="missed-messages empty-state" role="status">
        {missed !== undefined && (
          <>
            <Icon name={missed ? 'check' : 'warn'} />
            <p class="soft">{missed ? strings.nothingSaid : connected.value ? strings.failed : strings.offline}</p>
          </>
        )}
      </div>
    );
  }
  return (
    <div class="missed-messages scroll">
      <div class="summary">
        {missed.since ? (
          <p class="small soft">
            <b>{messageCountLabel(missed)}</b> · {strings.first(formatDateTime(missed.since))}
          </p>
        ) : null}
        <Authors of={missed} />
        <Topics of={missed} seek={seek} />
        <Summarize of={missed} />
      </div>
      <Highlights of={missed} />
    </div>
  );
}
