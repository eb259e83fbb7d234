import { setCamera, shareScreen } from '../devices.ts';
import { localMedia, type ActiveCall } from '../state.ts';
import { strings } from '../strings.ts';
import { chatStrings } from './chat-strings.ts';
import { Icon } from '../../../ui/icons.tsx';
import { callTitle, Status } from './common.tsx';
import { Control, HangUpButton, MuteButton } from './controls.tsx';
import { Video, visibleVideo } from './media.tsx';
import { expand } from './view.ts';

/** MinimizedCall is a bar above the app, with a thumbnail of a peer's video. It shows what the user is sending. */
export function MinimizedCall({ call }: { call: ActiveCall }) {
  const video = call.peers.map(visibleVideo).find(Boolean);
  const { camera, screen } = localMedia.value;
  return (
    <section class="call-minimized" aria-label={chatStrings.call}>
      <button class="call-return" title={strings.returnToCall} onClick={expand}>
        {video ? <Video track={video} /> : <Icon name="call" />}
        <span class="sr">{strings.returnToCall}: </span>
        <b class="truncate" dir="auto">
          {callTitle(call.conversation)}
        </b>
      </button>
      <Status call={call} />
      {!call.end && (
        <>
          {screen && (
            <Control icon="laptop" label={strings.stopSharing} tone="active" onClick={() => shareScreen(false)} />
          )}
          {camera && <Control icon="camera" label={strings.cameraOff} onClick={() => setCamera(false)} />}
          <MuteButton />
          <HangUpButton />
        </>
      )}
    </section>
  );
}
