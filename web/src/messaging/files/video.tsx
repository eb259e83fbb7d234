// The video player.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { FilePlace } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import type { FileError } from './fetch.ts';
import { play } from './stream.ts';
import { pauseOthers, FileErrorLabel } from './common.tsx';
import { strings } from './strings.ts';

export function VideoPlayer({ place, poster }: { place: FilePlace; poster?: string }) {
  const video = useRef<HTMLVideoElement>(null);
  const problem = useSignal<FileError | undefined>(undefined);
  useEffect(
    () =>
      play(video.current!, place, (why) => {
        problem.value = why;
      }),
    [],
  );
  const why = problem.value;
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
          <span class="file-error">{strings.reconnecting}</span>
        ) : (
          why && <FileErrorLabel trouble={why} />
        )}
      </span>
    </>
  );
}
