// Synthesized tones for calls and new messages.

type Note = [hertz: number, startSeconds: number, lengthSeconds: number];

const tones = {
  message: { seconds: 0.5, loop: false, notes: [784, 1175].map((hertz, i): Note => [hertz, i * 0.09, 0.25]) },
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
function resume() {
  if (users) shared?.resume().catch(() => {});
}

/** acquireContext returns the shared AudioContext. Release it, because a running context keeps the speaker powered. */
export function acquireContext() {
  users++;
  shared ??= new AudioContext();
  resume();
  addEventListener('click', resume);
  return shared;
}

export function releaseContext() {
  users--;
  if (!users) shared!.suspend().catch(() => {});
}

/**
 * unlockAudio lets tones play later without a gesture. WebKit requires each AudioContext to be started by one,
 * while other engines accept any earlier gesture on the page.
 */
export function unlockAudio() {
  if (!navigator.vendor.startsWith('Apple')) return;
  const unlock = () => {
    acquireContext();
    releaseContext();
  };
  for (const type of ['click', 'keydown']) addEventListener(type, unlock, { once: true, capture: true });
}

/**
 * playTone starts a tone, and returns a function that stops it. A repeating tone loops a buffer, because timers
 * are throttled in a background tab.
 */
export function playTone(tone: Tone): () => void {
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
}
