// The person's reminders: as a list, and above every screen when their time has come.

import { call, open } from '../api/socket.ts';
import type { ReminderItem } from '../api/types.gen.ts';
import { titleOf } from '../dialogs/list.tsx';
import { Icon } from '../ui/icons.tsx';
import { pending, post } from '../store/outbox.ts';
import { dialog } from '../store/state.ts';
import { ahead, moment } from '../i18n/index.ts';
import { useAsked } from '../tribes/queries.ts';
import { Better, chosen } from './ask-assistant.tsx';
import { openRemind } from './entry.ts';
import { toMessage, touches, wordsOf, writerOf } from './quotes.ts';
import { say } from './strings.ts';

/** useReminders returns undefined until they are known. Nothing of a hidden chat is shown, also if it was hidden since. */
function useReminders(): readonly ReminderItem[] | undefined {
  const [answer] = useAsked(
    async () => (await call('Reminders.List', {})).reminders ?? [],
    (event): boolean =>
      event.type === 'RemindersChanged' || event.type === 'ReminderDue' || touches(event, answer.peek() ?? []),
  );
  return answer.value
    ?.filter((r) => !pending('Reminders.Cancel', r.conversation_id!).some((s) => s.request.seq === r.seq))
    .map((r) => (dialog(r.quote?.parent_id ?? r.conversation_id!)?.settings?.hidden ? { ...r, quote: undefined } : r));
}

const end = ({ conversation_id, seq }: ReminderItem) => void post('Reminders.Cancel', { conversation_id, seq });
const move = ({ conversation_id = 0, seq = 0, quote }: ReminderItem) =>
  void openRemind(conversation_id, seq, quote?.text, quote?.at);

export function Reminders() {
  const all = useReminders();
  if (!all) return null;
  if (!all.length) return <p class="small soft">{say.noReminders}</p>;
  const shown = all.filter((r) => r.quote);
  return (
    <>
      <ul class="card rows recalls">
        {all.map((r) => (
          <Row key={`${r.conversation_id}/${r.seq}`} item={r} />
        ))}
      </ul>
      {shown.length > 0 && <Better about={chosen(shown)} question={say.remindersQuestion} label={say.whatToDo} />}
    </>
  );
}

function Row({ item }: { item: ReminderItem }) {
  const { quote, at = 0, due } = item;
  const d = quote && dialog(quote.parent_id ?? quote.conversation_id!);
  const says = (
    <span class="grow">
      <span class="byline small">
        <b class={due ? 'foryou' : undefined}>{due ? moment(at) : ahead(at)}</b>
        {d && <bdi class="cut soft">{titleOf(d)}</bdi>}
      </span>
      {quote ? (
        <span class="three" dir="auto">
          {wordsOf(quote)}
        </span>
      ) : (
        <span class="soft">{say.gone}</span>
      )}
    </span>
  );
  return (
    <li>
      {quote ? <a href={toMessage(quote)}>{says}</a> : says}
      <span class="tools">
        {quote && (
          <button
            class="icon"
            aria-label={say.otherTime}
            title={say.otherTime}
            aria-haspopup="dialog"
            onClick={() => move(item)}
          >
            <Icon name="clock" />
          </button>
        )}
        <button
          class="icon"
          aria-label={due ? say.done : say.cancel}
          title={due ? say.done : say.cancel}
          onClick={() => end(item)}
        >
          <Icon name={due ? 'check' : 'x'} />
        </button>
      </span>
    </li>
  );
}

/** DueStrip shows one reminder at a time, the earliest first. */
export function DueStrip() {
  const [first, ...others] = useReminders()?.filter((r) => r.due) ?? [];
  const quote = first?.quote;
  return (
    <aside class="recall" aria-label={say.reminder} aria-live="polite">
      {first && open.value && (
        <p class="strip">
          <Icon name="bell" small />
          {quote ? (
            <a class="grow cut" href={toMessage(quote)}>
              <b>
                <bdi>{writerOf(quote).split(' ')[0]}</bdi>:
              </b>{' '}
              <bdi>{wordsOf(quote)}</bdi>
            </a>
          ) : (
            <span class="grow cut">{say.gone}</span>
          )}
          {others.length > 0 && <span class="badge">+{others.length}</span>}
          {quote && (
            <button class="button little" aria-haspopup="dialog" onClick={() => move(first)}>
              {say.later}
            </button>
          )}
          <button class="button little" onClick={() => end(first)}>
            {say.done}
          </button>
        </p>
      )}
    </aside>
  );
}
