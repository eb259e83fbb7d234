// What was missed in one conversation: who wrote how much, about what, and the messages that matter, each with its reasons.

import type { Highlight, HighlightReason, MissedResponse } from '../api/types.gen.ts';
import { titleOf } from '../dialogs/list.tsx';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon, type IconName } from '../ui/icons.tsx';
import { closeSheet } from '../ui/sheet.tsx';
import { hasPosts, isAssistant } from '../store/dialog.ts';
import { dialog, nameOf, person } from '../store/state.ts';
import { dated, moment, number } from '../i18n/index.ts';
import { Better } from './ask-assistant.tsx';
import { toMessage, wordsOf, writerOf } from './quotes.ts';
import { say } from './strings.ts';

export const quotesOf = (m?: MissedResponse | null) => m?.highlights?.map((h) => h.quote!) ?? [];

export const howMany = ({ messages = 0, partial }: MissedResponse) => (partial ? say.moreThan : say.messages)(messages);

export const Writers = ({ of }: { of: MissedResponse }) =>
  (of.writers?.length ?? 0) < 2 ? null : (
    <ul class="scribes" aria-label={say.whoWrote}>
      {of.writers!.map(({ user_id = '', messages = 0 }) => (
        <li key={user_id} class="small">
          <PersonFace id={user_id} size={22} />
          <bdi class="cut">{nameOf(person(user_id)).split(' ')[0]}</bdi>
          <span class="faint num">{number(messages)}</span>
        </li>
      ))}
    </ul>
  );

export const Topics = ({ of, seek }: { of: MissedResponse; seek: (word: string) => void }) =>
  of.topics ? (
    <p class="themes" role="group" aria-label={say.topics}>
      {of.topics.map((word) => (
        <button key={word} class="chip" onClick={() => seek(word)}>
          <Icon name="search" small />
          <bdi class="cut">{word}</bdi>
        </button>
      ))}
    </p>
  ) : null;

/** SumUp lets an assistant read the stretch, unless the server would show it nothing of the chat. */
export function SumUp({ of: { conversation_id = 0, since } }: { of: MissedResponse }) {
  const d = dialog(conversation_id);
  if (!d || !since || d.info?.protected || isAssistant(d.peer)) return null;
  return (
    <Better
      about={{ scope: 'CONVERSATION', conversation_id, since }}
      question={say.sumUpQuestion(titleOf(d))}
      label={say.sumUp}
    />
  );
}

export const Highlights = ({ of }: { of: MissedResponse }) => (
  <ol class="excerpts">
    {of.highlights?.map((h) => (
      <One key={h.quote!.seq} item={h} />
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

/** So many reasons are shown. The server sends the best ones first. */
const mostReasons = 2;

function One({ item: { quote = {}, reasons = [], replies = 0, reactions = 0 } }: { item: Highlight }) {
  const d = dialog(quote.conversation_id!);
  const named = !d || (d.peer ? quote.by !== d.peer : quote.by || !hasPosts(d)); // Otherwise the name of the chat says who.
  const because = (r: HighlightReason) =>
    r === 'DISCUSSED' ? say.replies(replies) : r === 'LIKED' ? say.reactions(reactions) : say.reasons[r];
  return (
    <li>
      <a href={toMessage(quote)} onClick={closeSheet}>
        {named && <PersonFace id={quote.by ?? ''} size={32} />}
        <span class="grow">
          {named && (
            <span class="byline">
              <b class="cut" dir="auto">
                {writerOf(quote)}
              </b>
              <When at={quote.at} />
            </span>
          )}
          <span class="three" dir="auto">
            {wordsOf(quote)}
          </span>
          <span class="because">
            {!named && <When at={quote.at} />}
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

export const When = ({ at = 0 }: { at?: number }) => (
  <time class="tiny faint" dateTime={new Date(at).toISOString()} title={moment(at)}>
    {dated(at)}
  </time>
);
