// Search results grouped by author, for "Who said what about…".

import { call } from '../../api/socket.ts';
import type { FoundMessage } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { ChatAvatar, PersonAvatar } from '../../ui/avatar.tsx';
import { Origin } from '../messages/origin.tsx';
import { toComment } from '../../route.ts';
import { keyOf, splitHighlights } from '../search/hits.ts';
import { dialog } from '../../store/state.ts';
import { useQuery } from '../../store/queries.ts';
import { AskAssistant, messageGrant } from './ask-assistant.tsx';
import { Timestamp } from './digest.tsx';
import { toMessage, affectsMessages, quoteAuthor } from '../messages/quotes.ts';
import { strings } from './strings.ts';

/** Limits per search. In a long history the server may return short pages, so several may be needed. */
const max = { messages: 50, pages: 4 };
/** The number of messages shown per author before the list is expanded. */
const firstFew = 3;

async function find(words: string) {
  const found: FoundMessage[] = [];
  let [cursor, forgiven, unindexed] = ['', false, false];
  for (let pages = 0; pages < max.pages && found.length < max.messages && (cursor || !pages); pages++) {
    const page = await call('Search.Messages', { filter: { words }, cursor, limit: max.messages - found.length });
    found.push(...(page.found ?? []));
    [cursor, forgiven, unindexed] = [
      page.cursor ?? '',
      forgiven || Boolean(page.fuzzy),
      unindexed || Boolean(page.unindexed || page.older_comments),
    ];
  }
  return { found, forgiven, partial: Boolean(cursor) || unindexed };
}

/** byPerson groups results by author, largest group first. Posts without an author are grouped by channel. */
function byPerson(found: readonly FoundMessage[]): [string, FoundMessage[]][] {
  const all = new Map<string, FoundMessage[]>();
  for (const hit of found) {
    const who = hit.by ? `@${hit.by}` : `${hit.conversation_id} ${hit.author_name ?? ''}`;
    all.set(who, [...(all.get(who) ?? []), hit]);
  }
  return [...all].sort(([, a], [, b]) => b.length - a.length);
}

export function ResultsByAuthor({ words }: { words: string }) {
  const [answer] = useQuery(
    () => find(words),
    (event): boolean => affectsMessages(event, answer.peek()?.found ?? []),
  );
  const { found = [], forgiven, partial } = answer.value ?? {};
  const notes =
    answer.value === null
      ? [strings.notSought]
      : !answer.value
        ? []
        : [
            found.length ? strings.messages(found.length) : strings.nobodySaid,
            forgiven && strings.similar,
            partial && strings.notAll,
          ];
  return (
    <>
      <p class="small soft" role="status">
        {notes.filter(Boolean).join(' · ')}
      </p>
      {found.filter((hit) => !hit.comment).length > 1 && (
        <AskAssistant
          about={messageGrant(found.filter((hit) => !hit.comment))}
          question={strings.saidQuestion(words)}
          label={strings.sumUp}
        />
      )}
      {byPerson(found).map(([who, hits]) => (
        <AuthorResults key={who} hits={hits} />
      ))}
    </>
  );
}

function AuthorResults({ hits }: { hits: FoundMessage[] }) {
  const first = hits[0]!;
  const d = dialog(first.conversation_id!);
  const list = (some: FoundMessage[]) => (
    <ol class="excerpts">
      {some.map((hit) => (
        <Hit key={keyOf(hit)} hit={hit} />
      ))}
    </ol>
  );
  return (
    <article class="card digest speaker" aria-label={quoteAuthor(first)}>
      <header>
        {first.by || first.author_name || !d ? (
          <PersonAvatar id={first.by ?? ''} importedName={first.author_name} size={32} />
        ) : (
          <ChatAvatar dialog={d} size={32} />
        )}
        <h3 class="grow truncate">
          <bdi>{quoteAuthor(first)}</bdi>
        </h3>
        <span class="small soft">{strings.messages(hits.length)}</span>
      </header>
      {list(hits.slice(0, firstFew))}
      {hits.length > firstFew && (
        <details>
          <summary class="small">{strings.more(hits.length - firstFew)}</summary>
          {list(hits.slice(firstFew))}
        </details>
      )}
    </article>
  );
}

function Hit({ hit }: { hit: FoundMessage }) {
  const d = dialog(hit.conversation_id!);
  return (
    <li>
      <a href={toComment(toMessage(hit), hit.comment)}>
        <span class="grow">
          <span class="line-clamp" dir="auto">
            <Origin of={hit} inline />
            {splitHighlights(hit).map((piece, i) => (i % 2 ? <mark>{piece}</mark> : piece))}
          </span>
          <span class="byline tiny faint">
            {d && <bdi class="truncate">{titleOf(d)}</bdi>}
            <Timestamp at={hit.at} />
          </span>
        </span>
      </a>
    </li>
  );
}
