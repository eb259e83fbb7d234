import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { nameOf, person } from '../../../store/state.ts';
import { PersonAvatar } from '../../../ui/avatar.tsx';
import { clickDelay } from '../../../ui/clickjacking.ts';
import { answerCall, declineCall } from '../actions.ts';
import type { IncomingCall } from '../state.ts';
import { strings } from '../strings.ts';
import { CallAvatar, callTitle, isGroup, useModal } from './common.tsx';
import { Control } from './controls.tsx';
import { useTone } from './sound.ts';

/** Incoming asks the user to answer or decline a call. No button has the focus, so that keys meant for the chat cannot answer. */
export function Incoming({ call, audible }: { call: IncomingCall; audible: boolean }) {
  const { conversation, id, caller, video } = call;
  const decline = () => declineCall(conversation, id);
  const modal = useModal(decline);
  useTone(audible ? 'ringtone' : undefined);

  // The dialog may appear under the pointer. A click meant for the chat must not turn on the camera.
  const early = useSignal(true);
  useEffect(() => {
    const timer = setTimeout(() => {
      early.value = false;
    }, clickDelay);
    return () => clearTimeout(timer);
  }, []);
  const answers = (withVideo: boolean) => ({
    disabled: early.value,
    onClick: () => answerCall(conversation, id, withVideo),
  });

  const label = video ? strings.incomingVideo : strings.incomingVoice;
  const name = nameOf(person(caller));
  const group = isGroup(conversation);
  return (
    <dialog class="call-incoming" role="alertdialog" aria-label={label} aria-describedby="caller" {...modal}>
      <div class="call-summary" data-ringing id="caller">
        {group ? <CallAvatar conversation={conversation} /> : <PersonAvatar id={caller} size={112} />}
        <h2 dir="auto">{group ? callTitle(conversation) : name}</h2>
        <p class="soft">{group ? strings.isCalling(name) : label}</p>
      </div>
      <div class="call-controls">
        <Control icon="call" label={strings.decline} tone="end" onClick={decline} />
        {video && <Control icon="camera" crossed label={strings.answerWithoutVideo} {...answers(false)} />}
        <Control icon={video ? 'camera' : 'call'} label={strings.answer} tone="accept" {...answers(video)} />
      </div>
    </dialog>
  );
}
