// Voice message player. It downloads the whole file on first play, because browser recordings have no
// index and do not support seeking while streamed.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { Icon } from '../../ui/icons.tsx';
import { uploading } from '../../store/outbox.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { FileRow } from './document.tsx';
import { attachmentPlace, download, isFinal, useFile } from './fetch.ts';
import type { AttachmentProps } from './frame.tsx';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { pauseOthers, decodeBase64, ProgressRing, errorIcons } from './common.tsx';
import { resampled } from './waveform.ts';
import { strings } from './strings.ts';

const bars = 44;
const speeds = [1, 1.5, 2];
/** Playback speed, shared by all voice messages until the page reloads. */
const speed = signal(1);

export function Voice({
  content: { voice = {} },
  conversation,
  message,
  sending,
  stop,
}: AttachmentProps & { stop?: boolean }) {
  const place = message && attachmentPlace(voice.media?.ref, conversation, message);
  const wanted = useSignal(false);
  const { url, trouble, again } = useFile(place, wanted.value ? '' : undefined);
  const { at, broken, seek } = usePlayer(url, wanted);
  const levels = useMemo(() => resampled([...decodeBase64(voice.waveform)], bars), [voice.waveform]);
  const whole = voice.duration_ms ?? 0;
  const tabIndex = stop ? 0 : -1;
  if (broken)
    return (
      <FileRow
        icon="take"
        name={t.voice}
        description={strings.download}
        stop={stop}
        act={() => void download(place!)}
      />
    );
  if (trouble && !url)
    return (
      <FileRow
        icon={errorIcons[trouble]}
        name={t.voice}
        description={strings.troubles[trouble]}
        stop={stop}
        act={isFinal(trouble) ? undefined : again}
      />
    );
  const times = `${formatNumber(speed.value)}×`;
  return (
    <div class="line voice" role="group" aria-label={`${t.voice}, ${formatPlayTime(whole)}`}>
      {sending && uploading(sending) && !sending.error ? (
        <ProgressRing sending={sending} />
      ) : (
        <button
          class="sign"
          tabIndex={tabIndex}
          disabled={!message}
          aria-label={wanted.value ? strings.pause : strings.play}
          onClick={() => {
            wanted.value = !wanted.value;
          }}
        >
          <Icon name={wanted.value ? 'pause' : 'play'} />
        </button>
      )}
      <span class="message-stack num">
        {formatPlayTime(wanted.value || at ? at : whole)}
        {(wanted.value || at > 0) && (
          <button
            class="speed"
            tabIndex={tabIndex}
            aria-label={strings.speed(times)}
            onClick={() => {
              speed.value = speeds[speeds.indexOf(speed.value) + 1] ?? 1;
            }}
          >
            {times}
          </button>
        )}
      </span>
      <span class="wave" dir="ltr">
        {levels.map((level, i) => (
          <i key={i} class={i < (at / whole) * bars ? 'on' : undefined} style={{ height: `${3 + level * 19}px` }} />
        ))}
        <input
          type="range"
          tabIndex={tabIndex}
          disabled={!message}
          max={whole}
          step="any"
          value={at}
          aria-label={strings.position}
          aria-valuetext={strings.partOf(formatPlayTime(at), formatPlayTime(whole))}
          onInput={(e) => seek(e.currentTarget.valueAsNumber)}
        />
      </span>
    </div>
  );
}

/**
 * usePlayer plays audio while `wanted` is true. `at` is the position in ms. Seeking works even before the
 * audio has loaded.
 */
function usePlayer(url: string | undefined, wanted: { value: boolean }) {
  const audio = useRef<HTMLAudioElement>(undefined);
  const at = useSignal(0);
  const broken = useSignal(false);
  useEffect(() => {
    if (!url || !wanted.value) return;
    const sound = (audio.current = new Audio(url));
    let frame = 0;
    const follow = () => {
      at.value = sound.currentTime * 1000;
      frame = requestAnimationFrame(follow);
    };
    Object.assign(sound, {
      currentTime: at.value / 1000,
      playbackRate: speed.value,
      onplaying: () => {
        cancelAnimationFrame(frame);
        follow();
      },
      onpause: () => {
        cancelAnimationFrame(frame);
        wanted.value = false;
        at.value = sound.ended ? 0 : sound.currentTime * 1000;
      },
      onerror: () => {
        broken.value = true;
      },
    });
    pauseOthers(sound);
    sound.play().catch(() => {
      if (audio.current === sound) wanted.value = false;
    }); // The browser's autoplay policy may require another click.
    return () => {
      cancelAnimationFrame(frame);
      audio.current = undefined;
      sound.onpause = sound.onplaying = null;
      sound.pause();
    };
  }, [url, wanted.value]);
  useEffect(() => {
    if (audio.current) audio.current.playbackRate = speed.value;
  }, [speed.value]);
  const seek = (ms: number) => {
    at.value = ms;
    if (audio.current) audio.current.currentTime = ms / 1000;
  };
  return { at: at.value, broken: broken.value, seek };
}
