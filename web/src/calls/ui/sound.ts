// Synthesized call tones, and the detection of who is speaking.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

type Note = [hertz: number, startSeconds: number, lengthSeconds: number];

const tones = {
  ringtone: {
    seconds: 3,
    loop: true,
    notes: [659, 831, 988, 831, 659, 831, 988, 1319].map((hertz, i): Note => [hertz, i * 0.17, 0.3]),
  },
  ringback: { seconds: 4, loop: true, notes: [[425, 0.2, 1]] },
  reconnecting: { seconds: 3, loop: true, notes: [1, 1.2].map((start): Note => [520, start, 0.1]) },
  ended: { seconds: 0.5, loop: false, notes: [520, 390].map((hertz, i): Note => [hertz, i * 0.2, 0.2]) },
} satisfies Record<string, { seconds: number; loop: boolean; notes: Note[] }>;

export type Tone = keyof typeof tones;

const volume = 0.15;

let shared: AudioContext | undefined;
let users = 0;

/** Browsers play no sound until the user has interacted with the page. */
const resume = () => void shared?.resume().catch(() => {});

/** acquireContext returns the shared AudioContext. Release it, because an open context keeps the speaker powered. */
function acquireContext() {
  users++;
  addEventListener('click', resume);
  return (shared ??= new AudioContext());
}

function releaseContext() {
  if (--users) return;
  void shared!.close();
  shared = undefined;
}

/** useTone plays a tone. It loops a buffer, because timers are throttled in a background tab. */
export function useTone(tone?: Tone) {
  useEffect(() => {
    if (!tone) return;
    const context = acquireContext();
    const { seconds, loop, notes } = tones[tone];
    const rate = context.sampleRate;
    const buffer = context.createBuffer(1, seconds * rate, rate);
    const samples = buffer.getChannelData(0);
    for (const [hertz, start, length] of notes)
      for (let i = 0; i < length * rate; i++) {
        const at = i / rate;
        const fade = Math.min(1, at / 0.01, (length - at) / 0.15);
        samples[Math.round(start * rate) + i]! += volume * fade * Math.sin(2 * Math.PI * hertz * at);
      }
    const source = new AudioBufferSourceNode(context, { buffer, loop });
    source.connect(context.destination);
    source.start();
    return () => {
      source.stop();
      releaseContext();
    };
  }, [tone]);
}

/** A track counts as speech for `speechHoldMs` after a sample exceeds `speechLevel`, on a scale of 0 to 1. */
const speechLevel = 0.04;
const speechHoldMs = 700;
const speechPollMs = 150;

export function useSpeaking(track?: MediaStreamTrack) {
  const speaking = useSignal(false);
  useEffect(() => {
    if (!track) return;
    const context = acquireContext();
    const source = context.createMediaStreamSource(new MediaStream([track]));
    const analyser = context.createAnalyser();
    source.connect(analyser);
    const samples = new Float32Array(analyser.fftSize);
    let heardAt = 0;
    const timer = setInterval(() => {
      analyser.getFloatTimeDomainData(samples);
      if (samples.some((s) => s > speechLevel)) heardAt = Date.now();
      speaking.value = Date.now() - heardAt < speechHoldMs;
    }, speechPollMs);
    return () => {
      clearInterval(timer);
      source.disconnect();
      releaseContext();
    };
  }, [track]);
  return Boolean(track) && speaking.value;
}
