// Calls inside a chat: the header's buttons, the bar of an ongoing call, and call records. The rest of the
// call code loads only when it is needed.

import { useEffect } from 'preact/hooks';
import type { CallRecord } from '@kith/sdk/types';
import { isSecret } from '../../../store/encryption.ts';
import { formatList, t } from '../../../i18n/index.ts';
import { formatPlayTime } from '../../../i18n/play-time.ts';
import { may } from '../../../store/permissions.ts';
import { isAssistant, isBot, isMissedCall, type Dialog } from '../../../store/dialog.ts';
import { me, nameOf, person } from '../../../store/state.ts';
import { Icon } from '../../../ui/icons.tsx';
import { openMenu } from '../../../ui/menu.tsx';
import { callsEnabled, watchCall } from '../entry.ts';
import { activeCall, ongoingCalls } from '../state.ts';
import { chatStrings as strings } from './chat-strings.ts';
import './chat.css';
import { expand } from './view.ts';
import { missedCallFrom } from '../../../store/missed-calls.ts';

function canCall(d: Dialog) {
  if (!callsEnabled.value || isSecret(d.conversation_id) || !may(d, 'send')) return false;
  if (!d.peer) return d.info?.type === 'GROUP' && !d.info.large;
  return !(d.side || d.state?.request_pending || isBot(d.peer) || isAssistant(d.peer) || person(d.peer).gone);
}

const currentCall = () => (activeCall.value?.end ? undefined : activeCall.value);

/** call starts a call, or joins the one with this ID. If the user is already in a call, it shows that call. */
async function call(d: Dialog, video: boolean, id?: number) {
  if (currentCall()) return expand();
  if (id) (await import('../actions.ts')).answerCall(d.conversation_id!, id, video);
  else await (await import('./start.ts')).chooseAndCall(d.conversation_id!, video);
}

const callActions = (d: Dialog) => [
  { icon: 'call' as const, name: t.voiceCall, act: () => void call(d, false) },
  { icon: 'camera' as const, name: t.videoCall, act: () => void call(d, true) },
];

/** LabeledCallButtons is like CallButtons, for a chat's details. */
export function LabeledCallButtons({ dialog: d }: { dialog: Dialog }) {
  if (!canCall(d)) return null;
  return (
    <>
      {callActions(d).map(({ icon, name, act }) => (
        <button key={icon} onClick={act}>
          <Icon name={icon} />
          {name}
        </button>
      ))}
    </>
  );
}

/** CallButtons starts a voice or video call. A phone has room for only one button, which opens a menu. */
export function CallButtons({ dialog: d }: { dialog: Dialog }) {
  if (!canCall(d)) return null;
  const items = callActions(d);
  return (
    <>
      {items.map(({ icon, name, act }) => (
        <button key={icon} class="icon call-start" aria-label={name} title={name} onClick={act}>
          <Icon name={icon} />
        </button>
      ))}
      <button
        class="icon call-menu"
        aria-label={strings.call}
        aria-haspopup="menu"
        onClick={(e) => openMenu(e, strings.call, items)}
      >
        <Icon name="call" />
      </button>
    </>
  );
}

/** JoinCallBar shows a group's ongoing call. The user joins with the camera off. */
export function JoinCallBar({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  useEffect(() => watchCall(conversation), [conversation]);
  const state = ongoingCalls.value.get(conversation);
  const users = state?.participants?.filter((p) => p.state === 'JOINED').map((p) => p.user_id!);
  if (!state || !users?.length || currentCall()?.conversation === conversation) return null;
  const full = !users.includes(me.value) && users.length >= state.max_participants!;
  const names = users.map((id) => (id === me.value ? t.you_ : nameOf(person(id))));
  return (
    <div class="call-ongoing">
      <Icon name={state.video ? 'camera' : 'call'} />
      <p class="grow truncate" role="status">
        <b>{state.video ? t.videoCall : t.voiceCall}</b> · {formatList(names, 'unit')}
      </p>
      {canCall(d) && (
        <button class="button main little" disabled={full} onClick={() => call(d, false, state.call_id)}>
          {full ? strings.full : strings.join}
        </button>
      )}
    </div>
  );
}

function recordTitle(d: Dialog, record: CallRecord, mine: boolean, missed: boolean) {
  const { records } = strings;
  if (missed) return t.missedCall;
  if (isMissedCall(record) && mine) return record.outcome === 'CANCELED' ? t.canceledCall : records.unanswered;
  if (record.outcome === 'DECLINED') return t.declinedCall;
  if (record.outcome === 'FAILED') return records.failed;
  if (!d.peer) return records.group;
  return mine ? records.outgoing : records.incoming;
}

/** CallRecordMessage shows how a call ended. `by` is the caller. */
export function CallRecordMessage({ dialog: d, record, by }: { dialog: Dialog; record: CallRecord; by?: string }) {
  const mine = by === me.value;
  const missed = missedCallFrom(d, by, record);
  const { video = false, duration_seconds: seconds } = record;
  const label = mine ? strings.callAgain : strings.callBack;
  return (
    <div class="call-record" data-missed={missed || undefined}>
      <button aria-label={label} title={label} disabled={!canCall(d)} tabIndex={-1} onClick={() => call(d, video)}>
        <Icon name={video ? 'camera' : 'call'} />
      </button>
      <b class="truncate">{recordTitle(d, record, mine, missed)}</b>
      <span class="small soft num">
        {video ? t.video : strings.voice}
        {seconds ? ` · ${formatPlayTime(seconds * 1000)}` : ''}
      </span>
    </div>
  );
}
