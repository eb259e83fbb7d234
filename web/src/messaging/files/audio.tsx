// The player for music and other audio files. It requests nothing until the user presses Play.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { Content } from '@kith/sdk/types';
import { formatBytes, t } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { pauseOthers } from './common.tsx';
import { Document, Name } from './document.tsx';
import { attachmentPlace, download, isFinal, toFileError, type FileError } from './fetch.ts';
import type { AttachmentProps } from './frame.tsx';
import { play } from './stream.ts';
import { strings } from './strings.ts';

export const isAudioFile = (content: Content) => content.file?.media?.mime?.startsWith('audio/');

export function AudioFile(props: AttachmentProps & { stop?: boolean }) {
  const { name, media, audio: tags } = props.content.file!;
  const title = [tags?.performer, tags?.title || name || t.file].filter(Boolean).join(' – ');
  const place = attachmentPlace(media!.ref, props.conversation, props.message!);
  const audio = useRef<HTMLAudioElement>(null);
  const stopStreaming = useRef<() => void>(undefined);
  const error = useSignal<FileError | undefined>(undefined);
  const state = useSignal({ paused: true, currentTime: 0, duration: NaN });
  useEffect(() => () => stopStreaming.current?.(), []);
  if (error.value === 'unplayable') return <Document {...props} />;

  const { paused, currentTime, duration } = state.value;
  const setError = (why?: FileError) => {
    error.value = why;
  };
  const update = ({ currentTarget: { paused, currentTime, duration } }: { currentTarget: HTMLAudioElement }) => {
    state.value = { paused, currentTime, duration };
  };
  const toggle = () => {
    if (!paused) return audio.current!.pause();
    stopStreaming.current ??= play(audio.current!, place, setError);
    pauseOthers(audio.current!);
    audio.current!.play().catch(() => {}); // Rejects when the source is set. Playback then starts by itself.
  };
  const summary = `${tags?.duration_ms ? `${formatPlayTime(tags.duration_ms)} · ` : ''}${formatBytes(media!.bytes ?? 0)}`;
  const tabIndex = props.stop ? 0 : -1;
  const [elapsed, total] = [formatPlayTime(currentTime * 1000), formatPlayTime(duration * 1000)];
  return (
    <div class="line audio" role="group" aria-label={title}>
      <audio ref={audio} onPlay={update} onPause={update} onTimeUpdate={update} onDurationChange={update} />
      <button
        class="sign"
        tabIndex={tabIndex}
        disabled={isFinal(error.value)}
        aria-label={paused ? strings.play : strings.pause}
        onClick={toggle}
      >
        <Icon name={paused ? 'play' : 'pause'} />
      </button>
      <button
        class="title"
        tabIndex={tabIndex}
        onClick={() => download(place, name).catch((e) => setError(toFileError(e)))}
      >
        <span class="sr">{strings.download}: </span>
        <Name name={title} />
      </button>
      {error.value || !Number.isFinite(duration) ? (
        <span class="message-stack truncate num">{error.value ? strings.troubles[error.value] : summary}</span>
      ) : (
        <span class="message-stack num">
          {elapsed}
          <input
            type="range"
            tabIndex={tabIndex}
            max={duration}
            step="any"
            value={currentTime}
            aria-label={strings.position}
            aria-valuetext={strings.partOf(elapsed, total)}
            onInput={(e) => {
              audio.current!.currentTime = e.currentTarget.valueAsNumber;
            }}
          />
        </span>
      )}
    </div>
  );
}
