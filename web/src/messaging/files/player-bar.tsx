// The bar that controls a voice message or audio file after the user has left its chat.

import { useEffect } from 'preact/hooks';
import { formatPlayTime } from '../../i18n/play-time.ts';
import { toChat } from '../../route.ts';
import { dialog } from '../../store/state.ts';
import { authorOf } from '../../store/titles.ts';
import { Icon } from '../../ui/icons.tsx';
import { loaded, stateOf, stop, toggle } from './player.ts';
import { strings } from './strings.ts';
import { SpeedButton } from './voice.tsx';

export function PlayerBar() {
  useEffect(() => stop, []); // The bar unmounts at sign-out.
  const track = loaded.value?.track;
  if (!track || stateOf(track).views.value) return null;
  const { playing, position, error } = stateOf(track).progress.value;
  if (!playing && !position) return null;
  const { conversation_id = 0, seq } = track.place;
  const chat = dialog(conversation_id);
  return (
    <section class="player-bar" aria-label={strings.player}>
      <button class="icon" aria-label={playing ? strings.pause : strings.play} onClick={() => toggle(track)}>
        <Icon name={playing ? 'pause' : 'play'} />
      </button>
      <a class="grow truncate" href={toChat(conversation_id, seq)} title={strings.toMessage}>
        <b>
          <bdi>{track.isVoice && chat ? authorOf(chat, track.message) : track.title}</bdi>
        </b>{' '}
        <span class="soft">{error ? strings.troubles[error] : track.isVoice && track.title}</span>
      </a>
      <span class="small soft num">{formatPlayTime(position)}</span>
      {track.isVoice && <SpeedButton tabIndex={0} />}
      <button class="icon" aria-label={strings.closePlayer} onClick={stop}>
        <Icon name="x" />
      </button>
    </section>
  );
}
