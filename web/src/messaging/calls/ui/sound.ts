// Hooks that play call tones and detect who is speaking.
// Tones are synthesized, so there are no sound files to load or license.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { acquireContext, playTone, releaseContext, type Tone } from '../../../ui/tones.ts';

/** useTone plays a tone while the component is mounted. */
export function useTone(tone?: Tone) {
  useEffect(() => tone && playTone(tone), [tone]);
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
