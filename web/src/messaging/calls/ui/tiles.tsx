// The participants of a call.

import { t } from '../../../i18n/index.ts';
import { me, nameOf, person } from '../../../store/state.ts';
import { PersonAvatar } from '../../../ui/avatar.tsx';
import { Icon } from '../../../ui/icons.tsx';
import { localMedia, type ActiveCall, type LocalMedia, type Peer } from '../state.ts';
import { strings } from '../strings.ts';
import { isGroup } from './common.tsx';
import { Video, visibleVideo } from './media.tsx';
import { useSpeaking } from './sound.ts';
import { showSafetyNumber } from './verified.tsx';

/**
 * Tiles lays out the participants. A direct call shows the user's own video in a corner. A group call is a
 * grid, unless a peer shares a screen.
 */
export function Tiles({ call: { peers, conversation } }: { call: ActiveCall }) {
  const grid = isGroup(conversation) && peers.length > 0;
  const presenter = peers.find((p) => p.screen);
  const count = peers.length + 1;
  const columns = Math.ceil(Math.sqrt(count));
  return (
    <ul
      class="call-tiles"
      aria-label={strings.participants}
      data-layout={grid ? (presenter ? 'presentation' : 'grid') : 'pair'}
      style={{ '--long': columns, '--short': Math.ceil(count / columns), '--peers': peers.length }}
    >
      {peers.map((p) => (
        <Tile key={p.id} media={p} peer={p} grid={grid} presenting={p === presenter} />
      ))}
      {(grid || visibleVideo(localMedia.value)) && <Tile media={localMedia.value} grid={grid} />}
    </ul>
  );
}

interface TileProps {
  media: LocalMedia;
  peer?: Peer; // Absent for the user's own tile.
  grid: boolean;
  presenting?: boolean;
}

function Tile({ media, peer, grid, presenting }: TileProps) {
  const name = peer ? nameOf(person(peer.user)) : t.you_;
  const video = visibleVideo(media);
  const speaking = useSpeaking(grid && !media.muted ? media.audio : undefined);
  return (
    <li
      class="call-tile"
      aria-label={name}
      data-self={!peer || undefined}
      data-screen={media.screen || undefined}
      data-presenting={presenting || undefined}
      data-speaking={speaking || undefined}
    >
      {video ? <Video track={video} /> : <PersonAvatar id={peer?.user ?? me.value} />}
      {grid && peer && peer.connection !== 'connected' && (
        <p class="call-tile-state small" aria-live="polite">
          <b>{strings.phases[peer.connection]}</b>
          {peer.verificationFailure && strings.verificationFailures[peer.verificationFailure]}
          {peer.verificationFailure === 'identity_changed' && (
            <button class="button plain" onClick={() => showSafetyNumber(peer.user)}>
              {strings.viewSafetyNumber}
            </button>
          )}
        </p>
      )}
      {(grid || (peer && media.muted)) && (
        <p class="call-name small">
          {media.muted && (
            <span class="call-crossed" role="img" aria-label={strings.muted}>
              <Icon name="mic" small />
            </span>
          )}
          <span class="truncate" dir="auto">
            {name}
          </span>
        </p>
      )}
    </li>
  );
}
