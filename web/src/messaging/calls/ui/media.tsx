// Plays media tracks.

import { signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { chosenDevices, type LocalMedia } from '../state.ts';

export const visibleVideo = (of: LocalMedia) => (of.camera || of.screen ? of.video : undefined);

function useTrack<E extends HTMLMediaElement>(track: MediaStreamTrack) {
  const ref = useRef<E>(null);
  useLayoutEffect(() => {
    const element = ref.current!;
    element.srcObject = new MediaStream([track]);
    return () => {
      element.srcObject = null;
    };
  }, [track]);
  return ref;
}

export const Video = ({ track }: { track: MediaStreamTrack }) => (
  <video ref={useTrack<HTMLVideoElement>(track)} autoplay muted playsInline />
);

/** soundBlocked is true if the browser refused to autoplay. Clear it in a click handler to try again. */
export const soundBlocked = signal(false);

export function Audio({ track }: { track: MediaStreamTrack }) {
  const ref = useTrack<HTMLAudioElement>(track);
  const speaker = chosenDevices.value.audiooutput ?? '';
  useLayoutEffect(() => {
    if (soundBlocked.value) return;
    ref.current!.play().catch((error: Error) => {
      if (error.name === 'NotAllowedError') soundBlocked.value = true;
    });
  }, [track, soundBlocked.value]);
  useEffect(() => {
    ref.current!.setSinkId?.(speaker).catch(() => {}); // If the speaker is gone, the current one stays.
  }, [speaker]);
  return <audio ref={ref} />;
}
