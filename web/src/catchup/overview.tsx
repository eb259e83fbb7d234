// What needs no model: who said what, the person's reminders, and what they have missed in all their chats.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import type { MissedResponse } from '../api/types.gen.ts';
import { titleOf } from '../dialogs/list.tsx';
import { ChatFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { dialog, dialogs } from '../store/state.ts';
import { t } from '../i18n/index.ts';
import { useAsked } from '../tribes/queries.ts';
import { Highlights, howMany, quotesOf, SumUp, Topics } from './digest.tsx';
import { openMissed } from './entry.ts';
import { toMessage, touches } from './quotes.ts';
import { Reminders } from './reminders.tsx';
import { Said } from './by-author.tsx';
import { say } from './strings.ts';

/** sought outlasts the screen, so that Back returns to what was found. It is never stored. */
const sought = signal('');

export default function Overview() {
  const typed = useSignal(sought.peek());
  const field = useRef<HTMLInputElement>(null);
  const seek = (words: string) => {
    typed.value = words;
    sought.value = words.trim();
    field.current?.scrollIntoView({ block: 'center' });
  };
  if (!open.value)
    return (
      <div class="catchup">
        <div class="nothing">
          <Icon name="clock" />
          <p class="soft">{say.offline}</p>
        </div>
      </div>
    );
  return (
    <div class="catchup">
      <section aria-label={say.whoSaid}>
        <h2 class="sr">{say.whoSaid}</h2>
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
              aria-label={say.whoSaid}
              placeholder={say.whoSaid}
              value={typed.value}
              onInput={(e) => {
                if (!(typed.value = e.currentTarget.value)) sought.value = '';
              }}
            />
          </label>
          <button class="button" disabled={!typed.value.trim()}>
            {say.find}
          </button>
        </form>
        {sought.value && <Said key={sought.value} words={sought.value} />}
      </section>
      <section aria-label={t.whatMissed}>
        <h2>{t.whatMissed}</h2>
        <Everywhere seek={seek} />
      </section>
      <section aria-label={say.reminders}>
        <h2>{say.reminders}</h2>
        <Reminders />
      </section>
    </div>
  );
}

/** New messages are taken in at most once in so many ms: the list is not to move while it is read. */
const calm = 10_000;

function Everywhere({ seek }: { seek: (word: string) => void }) {
  const [answer, again] = useAsked(
    () => call('Catchup.Overview', {}),
    (event): boolean => touches(event, answer.peek()?.dialogs?.flatMap(quotesOf) ?? []),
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
  if (!answer.value) return answer.value === null ? <p class="small soft">{say.failed}</p> : null;
  const { dialogs: all = [], others } = answer.value;
  if (!all.length)
    return (
      <div class="card nothing">
        <Icon name="check" />
        <h3>{say.caughtUp}</h3>
        <p class="small soft">{say.caughtUpSays}</p>
      </div>
    );
  return (
    <>
      {all.map((missed) => (
        <Digest key={missed.conversation_id} missed={missed} seek={seek} />
      ))}
      {others ? <p class="small soft">{say.otherChats(others)}</p> : null}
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
          <ChatFace dialog={d} size={38} />
          <span class="grow">
            <h3 class="cut">
              <bdi>{titleOf(d)}</bdi>
            </h3>
            <span class="small soft">{howMany(missed)}</span>
          </span>
        </a>
        {messages > highlights.length && (
          <button class="button little" aria-haspopup="dialog" onClick={() => void openMissed(conversation_id)}>
            {say.details}
          </button>
        )}
      </header>
      {messages > highlights.length && <Topics of={missed} seek={seek} />}
      <Highlights of={missed} />
      {messages > highlights.length && <SumUp of={missed} />}
    </article>
  );
}
