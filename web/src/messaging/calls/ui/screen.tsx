// The full-size call screen.

import { useEffect } from 'preact/hooks';
import { t } from '../../../i18n/index.ts';
import { dialog } from '../../../store/state.ts';
import { Icon } from '../../../ui/icons.tsx';
import { openSheet } from '../../../ui/sheet.tsx';
import { canSendVideo, dismissCall } from '../actions.ts';
import { canShareScreen, setCamera, shareScreen } from '../devices.ts';
import { deviceProblem, devices, localMedia, type ActiveCall, type EndReason } from '../state.ts';
import { chooseAndCall } from './start.ts';
import { strings } from '../strings.ts';
import { chatStrings } from './chat-strings.ts';
import { CallAvatar, callTitle, isRingingOthers, Status, useModal } from './common.tsx';
import { Control, HangUpButton, MuteButton } from './controls.tsx';
import { DeviceSheet } from './device-sheet.tsx';
import { soundBlocked } from './media.tsx';
import { Tiles } from './tiles.tsx';
import { showSafetyNumber, Verified } from './verified.tsx';
import { minimize } from './view.ts';

export function CallScreen({ call }: { call: ActiveCall }) {
  const { conversation, peers } = call;
  const ended = call.phase === 'ended';
  const alone = ended || !peers.length;
  const modal = useModal(ended ? dismissCall : minimize);
  useEffect(() => modal.ref.current?.focus(), [ended]); // The focused button is gone.
  return (
    <dialog class="call-screen" aria-label={chatStrings.call} {...modal}>
      {!ended && (
        <button class="icon" aria-label={strings.minimize} title={strings.minimize} onClick={minimize}>
          <Icon name="down" />
        </button>
      )}
      <div class={alone ? 'call-summary' : 'call-heading'} data-ringing={isRingingOthers(call) || undefined}>
        {alone && <CallAvatar conversation={conversation} />}
        <h2 class="truncate" dir="auto">
          {callTitle(conversation)}
        </h2>
        <Status call={call} />
        {!alone && peers.every((p) => p.verified) && <Verified users={peers.map((p) => p.user)} />}
        {ended && <Ending call={call} />}
      </div>
      {!ended && (
        <>
          <Tiles call={call} />
          <Notices />
          <Controls starting={call.phase === 'starting'} />
        </>
      )}
    </dialog>
  );
}

function Controls({ starting }: { starting: boolean }) {
  const { camera, screen } = localMedia.value;
  const noVideo = starting || !canSendVideo.value;
  return (
    <div class="call-controls">
      <MuteButton />
      <Control
        icon="camera"
        label={camera ? strings.cameraOff : strings.cameraOn}
        crossed={!camera}
        disabled={noVideo}
        onClick={() => setCamera(!camera)}
      />
      {canShareScreen && (
        <Control
          icon="laptop"
          label={screen ? strings.stopSharing : strings.share}
          tone={screen ? 'active' : undefined}
          disabled={noVideo}
          onClick={() => shareScreen(!screen)}
        />
      )}
      <Control
        icon="settings"
        label={strings.devices}
        disabled={starting || !devices.value.length}
        onClick={() => openSheet(DeviceSheet)}
      />
      <HangUpButton />
    </div>
  );
}

function deviceProblemText() {
  if (!deviceProblem.value) return undefined;
  const { device, cause } = deviceProblem.value;
  return device === 'screen' ? strings.cannotShare : strings.deviceProblems[device][cause];
}

function Notices() {
  const problem = deviceProblemText();
  const allowSound = () => {
    soundBlocked.value = false;
  };
  return (
    <div class="call-notices small" aria-live="polite">
      {problem && <p class="call-problem">{problem}</p>}
      {localMedia.value.screen && <p>{strings.sharing}</p>}
      {!canSendVideo.value && <p>{strings.tooManyForVideo}</p>}
      {soundBlocked.value && (
        <button class="button main" onClick={allowSound}>
          {strings.playSound}
        </button>
      )}
    </div>
  );
}

function endHint({ end, error, verificationFailure }: ActiveCall) {
  if (end === 'no_microphone') return deviceProblemText();
  if (end === 'unverified') return strings.verificationFailures[verificationFailure ?? 'unverifiable'];
  if (end === 'failed') return strings.failedHint;
  if (end === 'unsupported') return strings.unsupportedHint;
  return end === 'refused' ? error : undefined;
}

const retryable: EndReason[] = ['busy', 'no_answer', 'failed', 'no_microphone'];

/** Ending explains why a call ended, and offers the next step. */
function Ending({ call }: { call: ActiveCall }) {
  const peer = dialog(call.conversation)?.peer;
  const hint = endHint(call);
  const review = async () => {
    dismissCall();
    await showSafetyNumber(peer!);
  };
  return (
    <>
      {hint && (
        <p class="soft" role="alert">
          {hint}
        </p>
      )}
      <div class="form-actions">
        <button class="button" onClick={dismissCall}>
          {t.close}
        </button>
        {retryable.includes(call.end!) && (
          <button class="button main" onClick={() => chooseAndCall(call.conversation, call.video)}>
            {chatStrings.callAgain}
          </button>
        )}
        {peer && call.verificationFailure === 'identity_changed' && (
          <button class="button main" onClick={review}>
            {strings.viewSafetyNumber}
          </button>
        )}
      </div>
    </>
  );
}
