// The reminder list, and the banner for due reminders.

import { call, connected } from '../../api/socket.ts';
import type { ReminderItem } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { Icon } from '../../ui/icons.tsx';
import { pending, enqueue } from '../../store/outbox.ts';
import { dialog } from '../../store/state.ts';
import { formatFutureTime, formatDateTime } from '../../i18n/index.ts';
import { useQuery } from '../../store/queries.ts';
import { AskAssistant, messageGrant } from './ask-assistant.tsx';
import { openRemind } from './entry.ts';
import { toMessage, affectsMessages, quoteText, quoteAuthor } from '../messages/quotes.ts';
import { strings } from './strings.ts';

/**
 * useReminders returns the user's reminders, or undefined while loading. It omits quotes from hidden
 * chats.
 */
function useReminders(): readonly ReminderItem[] | undefined {
  const [answer] = useQuery(
    async () => (await call('Reminders.List', {})).reminders ?? [],
    (event): boolean =>
      event.type === 'RemindersChanged' || event.type === 'ReminderDue' || affectsMessages(event, answer.peek() ?? []),
  );
  return answer.value
    ?.filter((r) => !pending('Reminders.Cancel', r.conversation_id!).some((s) => s.request.seq === r.seq))
    .map((r) => (dialog(r.quote?.parent_id ?? r.conversation_id!)?.settings?.hidden ? { ...r, quote: undefined } : r));
}

const end = ({ conversation_id, seq }: ReminderItem) => void enqueue('Reminders.Cancel', { conversation_id, seq });
const move = ({ conversation_id = 0, seq = 0, quote }: ReminderItem) =>
  void openRemind(conversation_id, seq, quote?.text, quote?.at);

export function Reminders() {
  const all = useReminders();
  if (!all) return null;
  if (!all.length) return <p class="small soft">{strings.noReminders}</p>;
  const shown = all.filter((r) => r.quote);
  return (
    <>
      <ul class="card rows reminder-list">
        {all.map((r) => (
          <Row key={`${r.conversation_id}/${r.seq}`} item={r} />
        ))}
      </ul>
      {shown.length > 0 && (
        <AskAssistant about={messageGrant(shown)} question={strings.remindersQuestion} label={strings.whatToDo} />
      )}
    </>
  );
}

function Row({ item }: { item: ReminderItem }) {
  const { quote, at = 0, due } = item;
  const d = quote && dialog(quote.parent_id ?? quote.conversation_id!);
  const description = (
    <span class="grow">
      <span class="byline small">
        <b class={due ? 'foryou' : undefined}>{due ? formatDateTime(at) : formatFutureTime(at)}</b>
        {d && <bdi class="truncate soft">{titleOf(d)}</bdi>}
      </span>
      {quote ? (
        <span class="line-clamp" dir="auto">
          {quoteText(quote)}
        </span>
      ) : (
        <span class="soft">{strings.gone}</span>
      )}
    </span>
  );
  return (
    <li>
      {quote ? <a href={toMessage(quote)}>{description}</a> : description}
      <span class="tools">
        {quote && (
          <button
            class="icon"
            aria-label={strings.otherTime}
            title={strings.otherTime}
            aria-haspopup="dialog"
            onClick={() => move(item)}
          >
            <Icon name="clock" />
          </button>
        )}
        <button
          class="icon"
          aria-label={due ? strings.done : strings.cancel}
          title={due ? strings.done : strings.cancel}
          onClick={() => end(item)}
        >
          <Icon name={due ? 'check' : 'x'} />
        </button>
      </span>
    </li>
  );
}

/** ReminderBanner shows one reminder at a time, the earliest first. */
export function ReminderBanner() {
  const [first, ...others] = useReminders()?.filter((r) => r.due) ?? [];
  const quote = first?.quote;
  return (
    <aside class="due-reminder" aria-label={strings.reminder} aria-live="polite">
      {first && connected.value && (
        <p class="banner">
          <Icon name="bell" small />
          {quote ? (
            <a class="grow labeled" href={toMessage(quote)}>
              <b>
                <bdi>{quoteAuthor(quote).split(' ')[0]}</bdi>:{' '}
              </b>
              <bdi class="truncate">{quoteText(quote)}</bdi>
            </a>
          ) : (
            <span class="grow truncate">{strings.gone}</span>
          )}
          {others.length > 0 && <span class="badge">+{others.length}</span>}
          {quote && (
            <button class="button little" aria-haspopup="dialog" onClick={() => move(first)}>
              {strings.later}
            </button>
          )}
          <button class="button little" onClick={() => end(first)}>
            {strings.done}
          </button>
        </p>
      )}
    </aside>
  );
}
