// Voice message recorder, shown on top of the composer. Leaving the chat pauses the recording, and keeps it.

import { useSignal } from '@preact/signals';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { offerUndo } from '../../ui/undo.tsx';
import { checkOutboxRoom, lastError } from '../../store/outbox.ts';
import { beforeErase } from '../../store/persist.ts';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { pauseOthers, useObjectUrl } from './common.tsx';
import { maxDuration, Recording } from './recording.ts';
import { recordingIn, restoreRecording, storeRecording, type UnsentRecording } from './recordings.ts';
import { sendVoice } from './send.ts';
import { Waveform } from './voice.tsx';
import { resampled } from './waveform.ts';
import { strings } from './strings.ts';

/** The number of waveform samples that are shown while recording, shown in the preview, and sent. */
const bars = { live: 120, preview: 32, sent: 100 };

/** Shorter recordings are discarded as accidental double clicks. In ms. */
const minDuration = 400;

export function startRecording(conversation: number) {
  try {
    recordingIn(conversation).value ??= new Recording((audio) => storeRecording(conversation, audio));
  } catch {
    lastError.value = strings.noRecorder; // Some WebKit builds have a MediaRecorder without codecs.
    return;
  }
  resume(conversation);
}

function resume(conversation: number) {
  pauseOthers();
  for (const [id, other] of recordingIn.all()) if (id !== conversation) other.value?.pause();
  const recording = recordingIn(conversation).value!;
  recording.resume?.().catch((error: Error) => {
    lastError.value = error.name === 'NotAllowedError' ? strings.micRefused : strings.noMic;
    if (!recording.duration.value) void finish(conversation);
  });
}

/** finish removes a chat's recording, and returns its audio. */
function finish(conversation: number) {
  const recording = recordingIn(conversation).value;
  recordingIn(conversation).value = undefined;
  storeRecording(conversation);
  return recording?.finish();
}

/** discardRecording deletes a chat's recording, and offers to undo that. */
export async function discardRecording(conversation: number, { duration, levels }: UnsentRecording) {
  const sound = await finish(conversation);
  if (!sound?.size || duration.value < minDuration) return;
  const audio = { sound, duration: duration.value, levels };
  offerUndo(() => {
    if (!recordingIn(conversation).value) storeRecording(conversation, audio);
    restoreRecording(conversation, audio);
  });
}

beforeErase.add(async () => {
  for (const [conversation] of recordingIn.all()) void finish(conversation);
});

/** sendRecording queues a chat's recording. If the outbox is full, the recording stays in the chat. */
export async function sendRecording(conversation: number, { duration, levels }: UnsentRecording) {
  if (!checkOutboxRoom()) return;
  const sound = await finish(conversation);
  if (!sound?.size || duration.value < minDuration) return;
  const waveform = resampled(levels, bars.sent).map((level) => Math.round(level * 255));
  sendVoice(conversation, sound, duration.value, btoa(String.fromCharCode(...waveform)));
}

export function Recorder({ conversation, recording }: { conversation: number; recording: UnsentRecording }) {
  const box = useRef<HTMLDivElement>(null);
  const paused = recording.paused.value;
  useLayoutEffect(() => {
    const below = [...box.current!.parentElement!.querySelectorAll<HTMLElement>(':scope > :is(button, textarea)')];
    box.current!.querySelector<HTMLElement>('.send')!.focus();
    for (const el of below) el.inert = true;
    return () => {
      for (const el of below) el.inert = false;
      below.at(-1)!.focus();
      if (recordingIn(conversation).peek() === recording) recording.pause();
    };
  }, [recording]);
  return (
    <div
      class="recorder"
      ref={box}
      role="group"
      aria-label={strings.recording}
      onKeyDown={(e) => {
        if (e.key !== 'Escape' || paused) return; // During a pause, Escape leaves the chat and keeps the recording.
        e.preventDefault();
        void discardRecording(conversation, recording);
      }}
    >
      <Control icon="bin" name={strings.discardRecording} act={() => void discardRecording(conversation, recording)} />
      {paused ? <Preview recording={recording} /> : <Progress recording={recording} />}
      {recording.resume && recording.duration.peek() < maxDuration && (
        <Control
          icon={paused ? 'mic' : 'pause'}
          name={paused ? strings.resumeRecording : strings.pauseRecording}
          act={() => (paused ? resume(conversation) : recording.pause())}
        />
      )}
      <button
        key="send"
        type="button"
        class="icon send"
        aria-label={strings.sendRecording}
        onClick={() => void sendRecording(conversation, recording)}
      >
        <Icon name="send" />
      </button>
    </div>
  );
}

const Control = ({ icon, name, act }: { icon: IconName; name: string; act: () => void }) => (
  <button type="button" class="icon" aria-label={name} title={name} onClick={act}>
    <Icon name={icon} />
  </button>
);

const Progress = ({ recording: { duration, levels } }: { recording: UnsentRecording }) => (
  <>
    <i class={duration.value ? 'live on' : 'live'} />
    <span class="num" role="timer">
      {formatPlayTime(Math.floor(duration.value / 1000) * 1000)}
    </span>
    <span class="wave growing grow" dir="ltr">
      {levels.slice(-bars.live).map((level, i) => (
        <i key={i} class="on" style={{ height: `${3 + Math.min(1, level * 2) * 23}px` }} />
      ))}
    </span>
  </>
);

function Preview({ recording: { duration, levels, preview } }: { recording: UnsentRecording }) {
  const url = useObjectUrl(preview.value);
  const audio = useRef<HTMLAudioElement>(null);
  const playing = useSignal(false);
  const position = useSignal(0);
  const shown = useMemo(() => resampled(levels, bars.preview), [levels.length]);
  const follow = ({ currentTarget: { paused, ended, currentTime } }: { currentTarget: HTMLAudioElement }) => {
    playing.value = !paused;
    position.value = ended ? 0 : currentTime * 1000;
  };
  const toggle = () => {
    if (playing.value) return audio.current!.pause();
    pauseOthers(audio.current!);
    audio.current!.play().catch((error: Error) => {
      if (error.name !== 'AbortError') lastError.value = strings.noPreview;
    });
  };
  const seek = (ms: number) => {
    position.value = ms;
    audio.current!.currentTime = ms / 1000;
  };
  return (
    <>
      <audio ref={audio} src={url} onPlay={follow} onPause={follow} onTimeUpdate={follow} />
      <Control
        icon={playing.value ? 'pause' : 'play'}
        name={playing.value ? strings.pause : strings.play}
        act={toggle}
      />
      <Waveform levels={shown} at={position.value} duration={duration.value} seek={seek} />
      <span class="num">{formatPlayTime(playing.value || position.value ? position.value : duration.value)}</span>
    </>
  );
}
