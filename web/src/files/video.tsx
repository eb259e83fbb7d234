// Streams a video from a signed URL. If the URL is rejected or the connection drops, the player fetches a
// new URL and resumes at the same position.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { FilePlace } from '../api/types.gen.ts';
import { t } from '../i18n/index.ts';
import { isFinal, signedUrl, retryDelay, toFileError, type FileError } from './fetch.ts';
import { pauseOthers, FileErrorLabel } from './common.tsx';
import { strings } from './strings.ts';

/** Reload a buffering video after this many ms without data. */
const stalled = 5000;
/** A video is considered unplayable after this many failures at one position while the server is reachable. */
const hopeless = 3;

export function VideoPlayer({ place, poster }: { place: FilePlace; poster?: string }) {
  const video = useRef<HTMLVideoElement>(null);
  const trouble = useSignal<FileError | undefined>(undefined);
  useEffect(
    () =>
      play(video.current!, place, (why) => {
        trouble.value = why;
      }),
    [],
  );
  const why = trouble.value;
  return (
    <>
      <video
        ref={video}
        controls={!why || why === 'failed'}
        playsInline
        poster={poster}
        aria-label={t.video}
        controlsList="nodownload"
        onPlay={(e) => pauseOthers(e.currentTarget)}
      />
      <span role="status">
        {why === 'failed' ? (
          <span class="trouble">{strings.reconnecting}</span>
        ) : (
          why && <FileErrorLabel trouble={why} />
        )}
      </span>
    </>
  );
}

/** play starts playback with automatic recovery, and returns a function that stops it. */
function play(video: HTMLVideoElement, place: FilePlace, tell: (why?: FileError) => void): () => void {
  const stop = new AbortController();
  const on = (types: string, act: () => void) => {
    for (const type of types.split(' ')) video.addEventListener(type, act, { signal: stop.signal });
  };
  const unload = () => {
    video.removeAttribute('src');
    video.load();
  };
  let [at, playing, failures, useless, timer] = [0, true, 0, 0, 0];
  const after = (ms: number) => {
    clearTimeout(timer);
    timer = self.setTimeout(load, ms);
  };
  async function load() {
    if (video.readyState) at = video.currentTime;
    try {
      const link = await signedUrl(place);
      if (stop.signal.aborted) return;
      if (
        video.error &&
        video.error.code !== MediaError.MEDIA_ERR_NETWORK &&
        (await fetch(link, { headers: { Range: 'bytes=0-0' }, cache: 'no-store' })).ok &&
        ++useless >= hopeless
      )
        return tell('unplayable');
      Object.assign(video, { src: link, defaultPlaybackRate: video.playbackRate, autoplay: playing });
      video.currentTime = at;
    } catch (error) {
      if (stop.signal.aborted) return;
      tell(toFileError(error));
      if (isFinal(toFileError(error))) unload();
      else after(retryDelay(failures++));
    }
  }
  on('play pause', () => {
    if (!video.error) playing = !video.paused;
  });
  on('error', () => after(retryDelay(failures++) / 2));
  on('waiting seeking loadstart progress', () => {
    if (video.readyState < video.HAVE_FUTURE_DATA && !video.error && video.src) after(stalled);
  });
  on('canplay playing', () => {
    clearTimeout(timer);
    tell();
  });
  on('loadedmetadata', () => {
    if (!video.autoplay) clearTimeout(timer);
  }); // Not a stall: phones stop loading until playback starts.
  on('timeupdate', () => {
    if (Math.abs(video.currentTime - at) > 1) failures = useless = 0;
  });
  void load();
  return () => {
    stop.abort();
    clearTimeout(timer);
    unload();
  };
}
