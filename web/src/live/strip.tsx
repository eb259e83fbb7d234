// While the person shares a live location, each screen of each of their devices says so, and can stop it.

import { signal } from '@preact/signals';
import type { OwnLiveResponseItem as Item } from '../api/types.gen.ts';
import { titleOf } from '../dialogs/list.tsx';
import { distance } from '../look/ground.tsx';
import { Icon } from '../look/icons.tsx';
import { toChat } from '../route.ts';
import { dialog, me, nameOf, person } from '../store/state.ts';
import { hear } from '../store/sync.ts';
import { clock, t } from '../text/all.ts';
import './live.css';
import { own } from './own.ts';
import { stop, stopping, trouble } from './sending.ts';
import { shares, useShare } from './shares.ts';
import { left, say, why } from './words.ts';

export const LiveStrip = () => <aside class="lives" aria-label={t.liveLocation}>{own.value.live?.map((item) => <One key={`${item.conversation_id}/${item.seq}`} item={item} />)}<Alert /></aside>;

function One({ item }: { item: Item }) {
  const [conversation, seq] = [item.conversation_id!, item.seq!];
  const chat = dialog(conversation);
  if (useShare(conversation, seq) === null) return null;
  const stops = stopping(conversation, seq);
  const failure = item.here && trouble.value;
  return (
    <p class={failure ? 'strip' : 'strip going'}>
      <Icon name={failure ? 'warn' : 'pulse'} small />
      <span class="grow">
        <a href={toChat(conversation, seq)}>{say.sharingIn(chat ? titleOf(chat) : '…')}</a>
        {' · '}{stops ? say.stopping : left(item.until!)}{!item.here && ` · ${say.elsewhere}`}{failure && ` · ${why(failure)}`}
      </span>
      {!stops && <button class="button little" onClick={() => stop(conversation, seq)}>{say.stop}</button>}
    </p>
  );
}

/** came is the last one who has come near. It is shown until the person closes it, or that live location ends. */
const came = signal<{ conversation: number; seqs: number[]; metres: number; at: number } | undefined>(undefined);

hear((event) => {
  if (event.type === 'CameNear') came.value = { conversation: event.conversation!, seqs: [event.body.seq!, event.body.other_seq!], metres: event.body.metres ?? 0, at: event.at! };
});

export function Alert() {
  const near = came.value;
  const both = near ? shares(near.conversation).value.list.filter((s) => near.seqs.includes(s.seq)) : [];
  const other = both.length === 2 && both.find((s) => s.user_id !== me.value);
  return (
    <div role="alert">{near && other && (
      <p class="strip">
        <Icon name="bell" small /><b class="grow">{say.cameNear(nameOf(person(other.user_id!)), distance(near.metres / 1000, 2), clock(near.at))}</b>
        <button class="button little" onClick={() => { came.value = undefined; }}>{t.close}</button>
      </p>
    )}</div>
  );
}
