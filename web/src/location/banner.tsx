// While the person shares a live location, each screen of each of their devices says so, and can stop it.

import { signal } from '@preact/signals';
import type { OwnLiveResponseItem as Item } from '../api/types.gen.ts';
import { titleOf } from '../dialogs/list.tsx';
import { distance } from '../ui/map.tsx';
import { Icon } from '../ui/icons.tsx';
import { openSheet } from '../ui/sheet.tsx';
import { toChat } from '../route.ts';
import { dialog, me, nameOf, person } from '../store/state.ts';
import { hear } from '../store/sync.ts';
import { clock, t } from '../i18n/all.ts';
import './location.css';
import { own } from './state.ts';
import { stop, stopping, trouble } from './sender.ts';
import { shares, useShare } from './shares.ts';
import { left, say, why } from './strings.ts';

export const LiveStrip = () => (
  <aside class="lives" aria-label={t.liveLocation}>
    {own.value.live?.map((item) => (
      <One key={`${item.conversation_id}/${item.seq}`} item={item} />
    ))}
    <Alert />
  </aside>
);

function One({ item }: { item: Item }) {
  const [conversation, seq] = [item.conversation_id!, item.seq!];
  const chat = nameable(conversation);
  const share = useShare(conversation, seq);
  if (share === null) return null;
  const stops = stopping(conversation, seq);
  const failure = item.here && trouble.value;
  const unseen = share?.unseen && !stops;
  return (
    <p class={failure || unseen ? 'strip' : 'strip on-the-move'}>
      <Icon name={failure || unseen ? 'warn' : 'pulse'} small />
      <span class="grow">
        <span>{say.sharing}</span>
        <span class="cut">
          {stops ? say.stopping : left(item.until!)}
          {chat && (
            <>
              {' '}
              ·{' '}
              <a href={toChat(conversation, seq)}>
                <bdi>{titleOf(chat)}</bdi>
              </a>
            </>
          )}
        </span>
        {!item.here && <span>{say.elsewhere}</span>}
        {failure && <span>{why(failure)}</span>}
        <span role="status">
          {unseen && (
            <>
              {say.unseen}{' '}
              <button class="opener" aria-haspopup="dialog" onClick={openRule}>
                {say.chooseWho}
              </button>
            </>
          )}
        </span>
      </span>
      {!stops && (
        <button class="button little" onClick={() => stop(conversation, seq)}>
          {say.stop}
        </button>
      )}
    </p>
  );
}

/** nameable returns a chat, unless it is hidden: the strip is on each screen, also when somebody else looks at it. */
function nameable(conversation: number) {
  const chat = dialog(conversation);
  return chat?.settings?.hidden ? undefined : chat;
}

const openRule = async () => openSheet((await import('../people/privacy.tsx')).ruling('SEE_LIVE'));

/** came is the last one who has come near. It is shown until the person closes it, or that live location ends. */
const came = signal<{ conversation: number; seqs: number[]; metres: number; at: number } | undefined>(undefined);

hear((event) => {
  if (event.type === 'CameNear')
    came.value = {
      conversation: event.conversation!,
      seqs: [event.body.seq!, event.body.other_seq!],
      metres: event.body.metres ?? 0,
      at: event.at!,
    };
});

/** Alert names somebody of a hidden chat only `inside` that chat. */
export function Alert({ inside }: { inside?: number }) {
  const near = came.value;
  const both = near ? shares(near.conversation).value.list.filter((s) => near.seqs.includes(s.seq)) : [];
  const other = both.length === 2 && both.find((s) => s.user_id !== me.value);
  return (
    <div role="alert">
      {near && other && (
        <p class="strip">
          <Icon name="bell" small />
          <b class="grow">
            {say.cameNear(
              near.conversation === inside || nameable(near.conversation)
                ? nameOf(person(other.user_id!))
                : say.somebody,
              distance(near.metres / 1000, 2),
              clock(near.at),
            )}
          </b>
          <button
            class="button little"
            onClick={() => {
              came.value = undefined;
            }}
          >
            {t.close}
          </button>
        </p>
      )}
    </div>
  );
}
