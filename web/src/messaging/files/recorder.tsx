// Voice message recorder, shown on top of the composer.

import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { titleOf } from '../../store/titles.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { lastError } from '../../store/outbox.ts';
import { dialog } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { pauseOthers } from './common.tsx';
import { sendVoice } from './send.ts';
import { resampled } from './waveform.ts';
import { strings } from './strings.ts';

/** Waveform settings: the sampling interval in ms, the number of samples displayed, and the number sent. */
const [pace, shown, sent] = [60, 120, 100];
/**
 * Recording length limits in ms. Shorter clips are discarded as accidental double clicks. Recording stops
 * at the maximum, in case it was left running.
 */
const [shortest, longest] = [400, 30 * 60_000];

interface AudioClip {
  sound: Blob;
  ms: number;
  levels: number[];
}
interface ActiveRecording {
  stop(): Promise<AudioClip>;
}

async function record(heard: (levels: number[], ms: number) => void): Promise<ActiveRecording> {
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true });
  const mimeType = ['audio/webm;codecs=opus', 'audio/mp4'].find((type) => MediaRecorder.isTypeSupported(type));
  const recorder = new MediaRecorder(stream, { mimeType, audioBitsPerSecond: 48_000 });
  const context = new AudioContext();
  const ear = new AnalyserNode(context, { fftSize: 4096 });
  context.createMediaStreamSource(stream).connect(ear);
  const [samples, levels, pieces, began] = [
    new Float32Array(ear.fftSize),
    [] as number[],
    [] as Blob[],
    performance.now(),
  ];
  const timer = setInterval(() => {
    ear.getFloatTimeDomainData(samples);
    levels.push((samples.reduce((sum, s) => sum + s * s, 0) / samples.length) ** 0.25); // The square root of RMS approximates perceived loudness.
    heard(levels, performance.now() - began);
    if (performance.now() - began > longest) recorder.stop();
  }, pace);
  recorder.ondataavailable = (e) => pieces.push(e.data);
  const stopped = new Promise<AudioClip>((resolve) => {
    recorder.onstop = () => {
      // This also fires when the microphone is unplugged.
      clearInterval(timer);
      for (const track of stream.getTracks()) track.stop();
      void context.close();
      resolve({
        sound: new Blob(pieces, { type: pieces[0]?.type }),
        ms: Math.round(performance.now() - began),
        levels,
      });
    };
  });
  recorder.start();
  return {
    stop: () => {
      if (recorder.state !== 'inactive') recorder.stop();
      return stopped;
    },
  };
}

const send = (conversation: number, { sound, ms, levels }: AudioClip) =>
  sendVoice(
    conversation,
    sound,
    ms,
    btoa(String.fromCharCode(...resampled(levels, sent).map((l) => Math.round(l * 255)))),
  );

/** askAbout asks whether to send or discard a recording after the user navigates away from it. */
function askAbout(conversation: number, recorded: AudioClip) {
  const d = dialog(conversation);
  if (!d) return;
  openSheet(() => (
    <Sheet title={strings.sendRecording}>
      <p class="soft pad">
        <bdi>{titleOf(d)}</bdi> · {t.voice}, {formatPlayTime(recorded.ms)}
      </p>
      <footer class="form-actions">
        <button class="button" onClick={closeSheet}>
          {strings.discardRecording}
        </button>
        <button
          class="button main"
          onClick={() => {
            closeSheet();
            send(conversation, recorded);
          }}
        >
          {t.send}
        </button>
      </footer>
    </Sheet>
  ));
}

export function Recorder({ conversation, end }: { conversation: number; end: () => void }) {
  const now = useSignal({ levels: [] as number[], ms: 0 });
  const recording = useRef<Promise<ActiveRecording | void>>(undefined);
  const box = useRef<HTMLDivElement>(null);
  const decided = useRef(false);
  const stop = async (then?: typeof send) => {
    if (decided.current || !recording.current) return;
    decided.current = true;
    const recorded = await (await recording.current)?.stop();
    if (recorded?.sound.size && recorded.ms >= shortest) then?.(conversation, recorded);
  };
  const finish = (then?: typeof send) => {
    void stop(then);
    end();
  };
  useEffect(() => {
    pauseOthers();
    recording.current = record((levels, ms) => {
      now.value = { levels: levels.slice(-shown), ms };
    }).catch((error: Error) => {
      lastError.value = error.name === 'NotAllowedError' ? strings.micRefused : strings.noMic;
      end();
    });
    return () => void stop(askAbout);
  }, []);
  useLayoutEffect(() => {
    const below = [...box.current!.parentElement!.querySelectorAll<HTMLElement>(':scope > :is(button, textarea)')];
    box.current!.querySelector<HTMLElement>('.send')!.focus();
    for (const el of below) el.inert = true;
    return () => {
      for (const el of below) el.inert = false;
      below.at(-1)!.focus();
    };
  }, []);
  return (
    <div
      class="recorder"
      ref={box}
      role="group"
      aria-label={strings.recording}
      onKeyDown={(e) => {
        if (e.key === 'Escape') {
          e.preventDefault();
          finish();
        }
      }}
    >
      <button
        type="button"
        class="icon"
        aria-label={strings.discardRecording}
        title={strings.discardRecording}
        onClick={() => finish()}
      >
        <Icon name="bin" />
      </button>
      <i class={now.value.ms ? 'live on' : 'live'} />
      <span class="num" role="timer">
        {formatPlayTime(Math.floor(now.value.ms / 1000) * 1000)}
      </span>
      <span class="wave grow" dir="ltr">
        {now.value.levels.map((level, i) => (
          <i key={i} class="on" style={{ height: `${3 + Math.min(1, level * 2) * 23}px` }} />
        ))}
      </span>
      <button type="button" class="icon send" aria-label={strings.sendRecording} onClick={() => finish(send)}>
        <Icon name="send" />
      </button>
    </div>
  );
}
