// Plays one voice message or audio file at a time. The audio element belongs to no screen, so playback continues when
// the user leaves the chat.

import { signal, type Signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { isExpired, type Message } from '@kith/sdk/log';
import type { FilePlace } from '@kith/sdk/types';
import { state as encryption } from '../../store/encryption.ts';
import { hasPlayed } from '../../store/playback.ts';
import { serverNow } from '../../store/time.ts';
import { pauseOthers } from './common.tsx';
import { isFinal, onFileGone, type FileError } from './fetch.ts';
import { play, playWhole } from './stream.ts';

export interface Track {
  place: FilePlace;
  message: Message;
  title: string;
  isVoice?: boolean;
}

interface Progress {
  playing?: boolean;
  position: number; // In ms.
  duration?: number; // In ms. Unknown until the file loads, and for browser recordings.
  error?: FileError;
}

interface TrackState {
  progress: Signal<Progress>;
  views: Signal<number>; // The number of mounted players.
}

const states = new Map<string, TrackState>();

export function stateOf({ place }: Track): TrackState {
  const key = JSON.stringify(place);
  if (!states.has(key)) states.set(key, { progress: signal({ position: 0 }), views: signal(0) });
  return states.get(key)!;
}

/** loaded is the track in the audio element. It may be paused. */
export const loaded = signal<{ track: Track; audio: HTMLAudioElement; release: () => void } | undefined>(undefined);

const audioOf = (track: Track) => {
  const current = loaded.peek();
  return current && stateOf(current.track) === stateOf(track) ? current.audio : undefined;
};

function update(track: Track, change: Partial<Progress>) {
  const { progress } = stateOf(track);
  progress.value = { ...progress.peek(), ...change };
}

/** useProgress returns the state of a message's player. While that player is mounted, the player bar is hidden. */
export function useProgress(track: Track | undefined): Progress {
  const state = track && stateOf(track);
  useLayoutEffect(() => {
    if (!state) return;
    state.views.value++;
    return () => {
      state.views.value--;
      if (track.place.case_id && audioOf(track)) stop(); // Evidence plays only on its case's screen.
    };
  }, [state]);
  return state?.progress.value ?? { position: 0 };
}

export function toggle(track: Track) {
  const audio = audioOf(track);
  if (!audio) start(track);
  else if (stateOf(track).progress.peek().playing) pause(audio);
  else resume(track, audio);
}

/** seek also works before the track has loaded. */
export function seek(track: Track, position: number) {
  const audio = audioOf(track);
  update(track, { position });
  if (audio?.readyState) audio.currentTime = position / 1000;
}

/** stop unloads the current track, and keeps its position. */
export function stop() {
  const current = loaded.peek();
  if (!current) return;
  loaded.value = undefined;
  current.release();
  update(current.track, { playing: false });
}

const speeds = [1, 1.5, 2];

/** speed applies to all voice messages until the page reloads. */
export const speed = signal(1);

export function cycleSpeed() {
  speed.value = speeds[speeds.indexOf(speed.value) + 1] ?? 1;
  if (loaded.value?.track.isVoice) loaded.value.audio.playbackRate = speed.value;
}

/** start loads a track and plays it from its last position. */
export function start(track: Track) {
  stop();
  const audio = new Audio();
  const listeners = new AbortController();
  follow(track, audio, listeners.signal);
  // Browser recordings have no index, so they cannot seek while streamed.
  const unload = (track.isVoice ? playWhole : play)(audio, track.place, (error) => {
    update(track, { error });
    if (isFinal(error) || error === 'unplayable') stop();
  });
  const release = () => {
    listeners.abort();
    unload();
  };
  loaded.value = { track, audio, release };
  hasPlayed.value = true;
  update(track, { error: undefined });
  resume(track, audio);
}

function resume(track: Track, audio: HTMLAudioElement) {
  pauseOthers(audio);
  update(track, { playing: true });
  audio.play().catch((error: Error) => {
    // Setting the source also rejects, but playback then starts by itself.
    if (error.name === 'NotAllowedError') update(track, { playing: false });
  });
}

/** pause unloads a track that is still loading, because it would start by itself. */
function pause(audio: HTMLAudioElement) {
  if (audio.readyState) audio.pause();
  else stop();
}

/** follow copies the state of the audio element to the track's progress. */
function follow(track: Track, audio: HTMLAudioElement, signal: AbortSignal) {
  const on = (type: string, listener: () => void, once = false) =>
    audio.addEventListener(type, listener, { signal, once });
  const showPosition = () => {
    if (audio.readyState && !audio.ended) update(track, { position: audio.currentTime * 1000 });
  };
  let frame = 0;
  const animate = () => {
    cancelAnimationFrame(frame);
    if (signal.aborted || audio.paused) return;
    showPosition();
    frame = requestAnimationFrame(animate);
  };
  const restorePosition = () => {
    const { position } = stateOf(track).progress.peek();
    if (position) audio.currentTime = position / 1000;
    if (track.isVoice) audio.playbackRate = speed.value;
  };
  on('loadedmetadata', restorePosition, true);
  on('durationchange', () => {
    if (Number.isFinite(audio.duration)) update(track, { duration: audio.duration * 1000 });
  });
  on('play', () => update(track, { playing: true }));
  on('pause', () => {
    if (audio.readyState) update(track, { playing: false });
    else if (!audio.error) stop();
  });
  on('ended', () => update(track, { playing: false, position: 0 }));
  on('timeupdate', () => (isExpired(track.message, serverNow()) ? stop() : showPosition()));
  if (track.isVoice) on('playing', animate); // The waveform needs more updates than `timeupdate` gives.
}

onFileGone((isGone) => {
  if (loaded.value && isGone(loaded.value.track.place)) stop();
});

// A transfer or a backup can bring a file that the server no longer has.
encryption.storedFiles.subscribe((refs) => {
  for (const [key, { progress }] of states) {
    const { ref }: FilePlace = JSON.parse(key);
    if (ref && refs.includes(ref)) progress.value = { ...progress.peek(), error: undefined };
  }
});
