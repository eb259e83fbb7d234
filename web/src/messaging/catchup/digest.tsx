// The parts of a conversation's digest: message counts by author, topics and highlighted messages.

import type { Highlight, HighlightReason, MissedResponse } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeSheet } from '../../ui/sheet.tsx';
import { hasPosts, isAssistant } from '../../store/dialog.ts';
import { dialog, nameOf, person } from '../../store/state.ts';
import { formatShortTime, formatDateTime, formatNumber } from '../../i18n/index.ts';
import { AskAssistant } from './ask-assistant.tsx';
import { toMessage, quoteText, quoteAuthor } from '../messages/quotes.ts';
import { strings } from './strings.ts';

export const quotesOf = (m?: MissedResponse | null) => m?.highlights?.map((h) => h.quote!) ?? [];

export const messageCountLabel = ({ messages = 0, partial }: MissedResponse) =>
  (partial ? strings.moreThan : strings.messages)(messages);

export const Authors = ({ of }: { of: MissedResponse }) =>
  (of.writers?.length ?? 0) < 2 ? null : (
    <ul class="top-authors" aria-label={strings.whoWrote}>
      {of.writers!.map(({ user_id = '', messages = 0 }) => (
        <li key={user_id} class="small">
          <PersonAvatar id={user_id} size={22} />
          <bdi class="truncate">{nameOf(person(user_id)).split(' ')[0]}</bdi>
          <span class="faint num">{formatNumber(messages)}</span>
        </li>
      ))}
    </ul>
  );

export const Topics = ({ of, seek }: { of: MissedResponse; seek: (word: string) => void }) =>
  of.topics ? (
    <p class="digest-topics" role="group" aria-label={strings.topics}>
      {of.topics.map((word) => (
        <button key={word} class="chip" onClick={() => seek(word)}>
          <Icon name="search" small />
          <bdi class="truncate">{word}</bdi>
        </button>
      ))}
    </p>
  ) : null;

/**
 * Summarize offers an assistant's summary of the period. It is hidden for chats that assistants cannot
 * read.
 */
export function Summarize({ of: { conversation_id = 0, since } }: { of: MissedResponse }) {
  const d = dialog(conversation_id);
  if (!d || !since || d.info?.protected || isAssistant(d.peer)) return null;
  return (
    <AskAssistant
      about={{ scope: 'CONVERSATION', conversation_id, since }}
      question={strings.sumUpQuestion(titleOf(d))}
      label={strings.sumUp}
    />
  );
}

export const Highlights = ({ of }: { of: MissedResponse }) => (
  <ol class="excerpts">
    {of.highlights?.map((h) => (
      <HighlightRow key={h.quote!.seq} item={h} />
    ))}
  </ol>
);

const icons: Partial<Record<HighlightReason, IconName>> = {
  MENTIONS_YOU: 'at',
  REPLIES_TO_YOU: 'reply',
  PINNED: 'pin',
  MEETUP: 'event',
  POLL: 'poll',
  UNANSWERED: 'flag',
  DISCUSSED: 'chats',
  LIKED: 'heart',
  NAMES_A_TIME: 'clock',
  ON_TOPIC: 'star',
};

/** The maximum number of reasons shown per highlight. The server sorts them by importance. */
const mostReasons = 2;

function HighlightRow({ item: { quote = {}, reasons = [], replies = 0, reactions = 0 } }: { item: Highlight }) {
  const d = dialog(quote.conversation_id!);
  /** Omit the author if the chat's title already identifies them. */
  const named = !d || (d.peer ? quote.by !== d.peer : quote.by || !hasPosts(d));
  const because = (r: HighlightReason) =>
    r === 'DISCUSSED' ? strings.replies(replies) : r === 'LIKED' ? strings.reactions(reactions) : strings.reasons[r];
  return (
    <li>
      <a href={toMessage(quote)} onClick={closeSheet}>
        {named && <PersonAvatar id={quote.by ?? ''} importedName={quote.author_name} size={32} />}
        <span class="grow">
          {named && (
            <span class="byline">
              <b class="truncate" dir="auto">
                {quoteAuthor(quote)}
              </b>
              <Timestamp at={quote.at} />
            </span>
          )}
          <span class="line-clamp" dir="auto">
            {quoteText(quote)}
          </span>
          <span class="highlight-reasons">
            {!named && <Timestamp at={quote.at} />}
            {reasons.slice(0, mostReasons).map((r) => (
              <span key={r} class={r === 'MENTIONS_YOU' || r === 'REPLIES_TO_YOU' ? 'foryou' : undefined}>
                {icons[r] && <Icon name={icons[r]} small />}
                {because(r)}
              </span>
            ))}
          </span>
        </span>
      </a>
    </li>
  );
}

export const Timestamp = ({ at = 0 }: { at?: number }) => (
  <time class="tiny faint" dateTime={new Date(at).toISOString()} title={formatDateTime(at)}>
    {formatShortTime(at)}
  </time>
);
