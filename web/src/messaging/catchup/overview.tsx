// The catch-up overview: search by author, highlights from all chats, and reminders. It works without a
// language model.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { MissedResponse } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { dialog, dialogs } from '../../store/state.ts';
import { useQuery } from '../../store/queries.ts';
import { Highlights, messageCountLabel, quotesOf, Summarize, Topics } from './digest.tsx';
import { openMissed } from './entry.ts';
import { toMessage, affectsMessages } from '../messages/quotes.ts';
import { Reminders } from './reminders.tsx';
import { ResultsByAuthor } from './by-author.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

/** The search query. It outlives the component so that Back restores the results, but is never persisted. */
const query = signal('');

export function CatchUpOverview() {
  const typed = useSignal(query.peek());
  const field = useRef<HTMLInputElement>(null);
  const seek = (words: string) => {
    typed.value = words;
    query.value = words.trim();
    field.current?.scrollIntoView({ block: 'center' });
  };
  if (!connected.value)
    return (
      <div class="catchup">
        <div class="empty-state">
          <Icon name="clock" />
          <p class="soft">{strings.offline}</p>
        </div>
      </div>
    );
  return (
    <div class="catchup">
      <section aria-label={strings.whoSaid}>
        <h2 class="sr">{strings.whoSaid}</h2>
        <form
          onSubmit={(e) => {
            e.preventDefault();
            seek(typed.value);
          }}
        >
          <label class="field">
            <Icon name="search" />
            <input
              ref={field}
              type="search"
              enterkeyhint="search"
              maxLength={256}
              dir="auto"
              aria-label={strings.whoSaid}
              placeholder={strings.whoSaid}
              value={typed.value}
              onInput={(e) => {
                if (!(typed.value = e.currentTarget.value)) query.value = '';
              }}
            />
          </label>
          <button class="button" disabled={!typed.value.trim()}>
            {strings.find}
          </button>
        </form>
        {query.value && <ResultsByAuthor key={query.value} words={query.value} />}
      </section>
      <section aria-label={labels.whatMissed}>
        <h2>{labels.whatMissed}</h2>
        <AllChats seek={seek} />
      </section>
      <section aria-label={strings.reminders}>
        <h2>{strings.reminders}</h2>
        <Reminders />
      </section>
    </div>
  );
}

/**
 * The minimum time between refreshes for new messages, in milliseconds. It keeps the list steady while the
 * user reads.
 */
const calm = 10_000;

function AllChats({ seek }: { seek: (word: string) => void }) {
  const [answer, again] = useQuery(
    () => call('Catchup.Overview', {}),
    (event): boolean => affectsMessages(event, answer.peek()?.dialogs?.flatMap(quotesOf) ?? []),
  );
  const unread = [...dialogs.value.values()].map((d) => d.state?.unread ?? 0).join();
  const known = useRef({ unread, asked: unread }).current;
  known.unread = unread;
  useEffect(() => {
    const timer = setInterval(() => {
      if (known.asked !== known.unread) {
        known.asked = known.unread;
        void again();
      }
    }, calm);
    return () => clearInterval(timer);
  }, []);
  if (!answer.value) return answer.value === null ? <p class="small soft">{strings.failed}</p> : null;
  const { dialogs: all = [], others } = answer.value;
  if (!all.length)
    return (
      <div class="card empty-state">
        <Icon name="check" />
        <h3>{strings.caughtUp}</h3>
        <p class="small soft">{strings.caughtUpDescription}</p>
      </div>
    );
  return (
    <>
      {all.map((missed) => (
        <Digest key={missed.conversation_id} missed={missed} seek={seek} />
      ))}
      {others ? <p class="small soft">{strings.otherChats(others)}</p> : null}
    </>
  );
}

function Digest({ missed, seek }: { missed: MissedResponse; seek: (word: string) => void }) {
  const { conversation_id = 0, messages = 0, highlights = [] } = missed;
  const d = dialog(conversation_id);
  if (!d || d.settings?.hidden) return null;
  return (
    <article class="card digest" aria-label={titleOf(d)}>
      <header>
        <a class="grow" href={toMessage({ conversation_id })}>
          <ChatAvatar dialog={d} size={38} />
          <span class="grow">
            <h3 class="truncate">
              <bdi>{titleOf(d)}</bdi>
            </h3>
            <span class="small soft">{messageCountLabel(missed)}</span>
          </span>
        </a>
        {messages > highlights.length && (
          <button class="button little" aria-haspopup="dialog" onClick={() => void openMissed(conversation_id)}>
            {strings.details}
          </button>
        )}
      </header>
      {messages > highlights.length && <Topics of={missed} seek={seek} />}
      <Highlights of={missed} />
      {messages > highlights.length && <Summarize of={missed} />}
    </article>
  );
}
