// The controls of a voice message. See player.ts.

import { useMemo } from 'preact/hooks';
import { Icon } from '../../ui/icons.tsx';
import { uploading } from '../../store/outbox.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { FileRow } from './document.tsx';
import { attachmentPlace, download, isFinal } from './fetch.ts';
import type { AttachmentProps } from './frame.tsx';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { decodeBase64, ProgressRing, errorIcons } from './common.tsx';
import { cycleSpeed, seek, speed, start, toggle, useProgress } from './player.ts';
import { resampled } from './waveform.ts';
import { strings } from './strings.ts';

const bars = 44;

export function Voice({
  content: { voice = {} },
  conversation,
  message,
  sending,
  stop,
}: AttachmentProps & { stop?: boolean }) {
  const place = message && attachmentPlace(voice.media?.ref, conversation, message);
  const track = message && { place: place!, message, title: t.voice, isVoice: true };
  const { playing, position: at, error } = useProgress(track);
  const levels = useMemo(() => resampled([...decodeBase64(voice.waveform)], bars), [voice.waveform]);
  const whole = voice.duration_ms ?? 0;
  const tabIndex = stop ? 0 : -1;
  if (error === 'unplayable')
    return (
      <FileRow
        icon="take"
        name={t.voice}
        description={strings.download}
        stop={stop}
        act={() => void download(place!)}
      />
    );
  if (error)
    return (
      <FileRow
        icon={errorIcons[error]}
        name={t.voice}
        description={strings.troubles[error]}
        stop={stop}
        act={isFinal(error) ? undefined : () => start(track!)}
      />
    );
  return (
    <div class="line voice" role="group" aria-label={`${t.voice}, ${formatPlayTime(whole)}`}>
      {sending && uploading(sending) && !sending.error ? (
        <ProgressRing sending={sending} />
      ) : (
        <button
          class="sign"
          tabIndex={tabIndex}
          disabled={!message}
          aria-label={playing ? strings.pause : strings.play}
          onClick={() => toggle(track!)}
        >
          <Icon name={playing ? 'pause' : 'play'} />
        </button>
      )}
      <span class="message-stack num">
        {formatPlayTime(playing || at ? at : whole)}
        {(playing || at > 0) && <SpeedButton tabIndex={tabIndex} />}
      </span>
      <Waveform
        levels={levels}
        at={at}
        duration={whole}
        seek={(ms) => seek(track!, ms)}
        tabIndex={tabIndex}
        disabled={!message}
      />
    </div>
  );
}

interface WaveformProps {
  levels: number[]; // From 0 to 1.
  at: number; // In ms.
  duration: number; // In ms.
  seek: (ms: number) => void;
  tabIndex?: number;
  disabled?: boolean;
}

/** Waveform is a slider for the playback position. */
export const Waveform = ({ levels, at, duration, seek, tabIndex, disabled }: WaveformProps) => (
  <span class="wave" dir="ltr">
    {levels.map((level, i) => (
      <i
        key={i}
        class={i < (at / duration) * levels.length ? 'on' : undefined}
        style={{ height: `${3 + level * 19}px` }}
      />
    ))}
    <input
      type="range"
      tabIndex={tabIndex}
      disabled={disabled}
      max={duration}
      step="any"
      value={at}
      aria-label={strings.position}
      aria-valuetext={strings.partOf(formatPlayTime(at), formatPlayTime(duration))}
      onInput={(e) => seek(e.currentTarget.valueAsNumber)}
    />
  </span>
);

export function SpeedButton({ tabIndex }: { tabIndex: number }) {
  const times = `${formatNumber(speed.value)}×`;
  return (
    <button class="speed" tabIndex={tabIndex} aria-label={strings.speed(times)} onClick={cycleSpeed}>
      {times}
    </button>
  );
}
