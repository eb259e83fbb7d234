// Parts that the incoming call, the call screen and the minimized call share.

import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { titleOf } from '../../../store/titles.ts';
import { formatPlayTime } from '../../../i18n/play-time.ts';
import { dialog } from '../../../store/state.ts';
import { ChatAvatar } from '../../../ui/avatar.tsx';
import { showModal } from '../../../ui/sheet.tsx';
import { deviceProblem, type ActiveCall } from '../state.ts';
import { strings } from '../strings.ts';
import { chatStrings } from './chat-strings.ts';

export const isGroup = (conversation: number) => dialog(conversation)?.info?.type === 'GROUP';

/** callTitle returns the chat's title. The chat is gone if the user was removed from it during the call. */
export function callTitle(conversation: number) {
  const d = dialog(conversation);
  return d ? titleOf(d) : chatStrings.call;
}

export function CallAvatar({ conversation }: { conversation: number }) {
  const d = dialog(conversation);
  return d ? <ChatAvatar dialog={d} size={112} /> : null;
}

/**
 * useModal returns the props of a modal dialog. The dialog itself takes the focus, so that a key meant for
 * the composer cannot press a button.
 */
export function useModal(onEscape: () => unknown) {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const close = showModal(ref.current!);
    ref.current!.focus();
    return close;
  }, []);
  const onCancel = (e: Event) => {
    e.preventDefault();
    onEscape();
  };
  return { ref, onCancel, tabIndex: -1 };
}

export const isRingingOthers = (call: ActiveCall) =>
  call.phase === 'ringing' && Boolean(call.state?.participants?.some((p) => p.state === 'RINGING'));

function statusText(call: ActiveCall) {
  if (call.phase === 'ringing' && !isRingingOthers(call)) return strings.waiting;
  if (call.phase !== 'ended') return strings.phases[call.phase];
  if (call.end === 'no_microphone' && deviceProblem.value?.cause === 'denied') return strings.microphoneBlocked;
  return strings.ends[call.end ?? 'ended'];
}

/** Status shows the call's phase or duration. Screen readers announce only the phase. */
export function Status({ call }: { call: ActiveCall }) {
  const since = call.phase === 'connected' && call.connectedAt;
  return (
    <span class="call-status">
      <span role="status" class={since ? 'sr' : undefined}>
        {statusText(call)}
      </span>
      {since && <Duration since={since} />}
    </span>
  );
}

function Duration({ since }: { since: number }) {
  const now = useSignal(Date.now());
  useEffect(() => {
    const timer = setInterval(() => {
      now.value = Date.now();
    }, 1000);
    return () => clearInterval(timer);
  }, []);
  return (
    <span role="timer" class="num">
      {formatPlayTime(now.value - since)}
    </span>
  );
}
