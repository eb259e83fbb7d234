// The controls of music and other audio files. Nothing is requested until the user presses Play. See player.ts.

import { useSignal } from '@preact/signals';
import type { Content } from '@kith/sdk/types';
import { formatBytes, t } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { Document, Name } from './document.tsx';
import { attachmentPlace, download, isFinal, toFileError, type FileError } from './fetch.ts';
import type { AttachmentProps } from './frame.tsx';
import { seek, toggle, useProgress } from './player.ts';
import { strings } from './strings.ts';

export const isAudioFile = (content: Content) => content.file?.media?.mime?.startsWith('audio/');

export function AudioFile(props: AttachmentProps & { stop?: boolean }) {
  const { name, media, audio: tags } = props.content.file!;
  const title = [tags?.performer, tags?.title || name || t.file].filter(Boolean).join(' – ');
  const place = attachmentPlace(media!.ref, props.conversation, props.message!);
  const track = { place, message: props.message!, title };
  const { playing, position, duration = 0, error: playError } = useProgress(track);
  const downloadError = useSignal<FileError | undefined>(undefined);
  const error = playError ?? downloadError.value;
  if (error === 'unplayable') return <Document {...props} />;

  const save = () =>
    download(place, name).catch((e) => {
      downloadError.value = toFileError(e);
    });
  const summary = `${tags?.duration_ms ? `${formatPlayTime(tags.duration_ms)} · ` : ''}${formatBytes(media!.bytes ?? 0)}`;
  const tabIndex = props.stop ? 0 : -1;
  const [elapsed, total] = [formatPlayTime(position), formatPlayTime(duration)];
  return (
    <div class="line audio" role="group" aria-label={title}>
      <button
        class="sign"
        tabIndex={tabIndex}
        disabled={isFinal(error)}
        aria-label={playing ? strings.pause : strings.play}
        onClick={() => toggle(track)}
      >
        <Icon name={playing ? 'pause' : 'play'} />
      </button>
      <button class="title" tabIndex={tabIndex} onClick={save}>
        <span class="sr">{strings.download}: </span>
        <Name name={title} />
      </button>
      {error || !duration ? (
        <span class="message-stack truncate num">{error ? strings.troubles[error] : summary}</span>
      ) : (
        <span class="message-stack num">
          {elapsed}
          <input
            type="range"
            tabIndex={tabIndex}
            max={duration / 1000}
            step="any"
            value={position / 1000}
            aria-label={strings.position}
            aria-valuetext={strings.partOf(elapsed, total)}
            onInput={(e) => seek(track, e.currentTarget.valueAsNumber * 1000)}
          />
        </span>
      )}
    </div>
  );
}
