// The banner with a Stop button that appears on every screen, on all of the user's devices, while they
// share a live location.

import { signal } from '@preact/signals';
import type { OwnLiveResponseItem as Item } from '@kith/sdk/types';
import { titleOf } from '../../store/titles.ts';
import { formatDistance } from '../map/distance.ts';
import { Icon } from '../../ui/icons.tsx';
import { toChat } from '../../route.ts';
import { dialog, me, nameOf, person } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { formatTime, t } from '../../i18n/index.ts';
import { privacyRuleSheets } from '../../slots/settings.ts';
import './location.css';
import { ownShares } from './state.ts';
import { stop, stopping, locationError } from './sender.ts';
import { shares, useShare } from './shares.ts';
import { formatTimeLeft, strings, failureMessage } from './strings.ts';

export const LiveBanner = () => (
  <aside class="live-shares" aria-label={t.liveLocation}>
    {ownShares.value.live?.map((item) => (
      <ShareRow key={`${item.conversation_id}/${item.seq}`} item={item} />
    ))}
    <Alert />
  </aside>
);

function ShareRow({ item }: { item: Item }) {
  const [conversation, seq] = [item.conversation_id!, item.seq!];
  const chat = nameable(conversation);
  const share = useShare(conversation, seq);
  if (share === null) return null;
  const stops = stopping(conversation, seq);
  const failure = item.here && locationError.value;
  const unseen = share?.unseen && !stops;
  return (
    <p class={failure || unseen ? 'banner' : 'banner live-active'}>
      <Icon name={failure || unseen ? 'warn' : 'activity'} small />
      <span class="grow">
        <span>{strings.sharing}</span>
        <span class="truncate">
          {stops ? strings.stopping : formatTimeLeft(item.until!)}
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
        {!item.here && <span>{strings.elsewhere}</span>}
        {failure && <span>{failureMessage(failure)}</span>}
        <span role="status">
          {unseen && (
            <>
              {strings.unseen}{' '}
              <button class="audience-button" aria-haspopup="dialog" onClick={openRule}>
                {strings.chooseWho}
              </button>
            </>
          )}
        </span>
      </span>
      {!stops && (
        <button class="button little" onClick={() => stop(conversation, seq)}>
          {strings.stop}
        </button>
      )}
    </p>
  );
}

/**
 * nameable returns the conversation's dialog, or undefined if the chat is hidden. The banner is always on
 * screen, so it must not reveal a hidden chat to a bystander.
 */
function nameable(conversation: number) {
  const chat = dialog(conversation);
  return chat?.settings?.hidden ? undefined : chat;
}

const openRule = () => privacyRuleSheets.first('SEE_LIVE');

/**
 * came is the latest proximity alert. It is shown until the user dismisses it or either live location
 * ends.
 */
const came = signal<{ conversation: number; seqs: number[]; metres: number; at: number } | undefined>(undefined);

onEvent((event) => {
  if (event.type === 'CameNear')
    came.value = {
      conversation: event.conversation!,
      seqs: [event.body.seq!, event.body.other_seq!],
      metres: event.body.metres ?? 0,
      at: event.at!,
    };
});

/**
 * Alert shows the latest proximity alert. For a hidden chat, it names the other user only when rendered
 * `inside` that chat.
 */
export function Alert({ inside }: { inside?: number }) {
  const near = came.value;
  const both = near ? shares(near.conversation).value.list.filter((s) => near.seqs.includes(s.seq)) : [];
  const other = both.length === 2 && both.find((s) => s.user_id !== me.value);
  return (
    <div role="alert">
      {near && other && (
        <p class="banner">
          <Icon name="bell" small />
          <b class="grow">
            {strings.cameNear(
              near.conversation === inside || nameable(near.conversation)
                ? nameOf(person(other.user_id!))
                : strings.somebody,
              formatDistance(near.metres / 1000, 2),
              formatTime(near.at),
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
