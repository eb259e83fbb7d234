// Photos in avatars, the audio player and a chat's shared media.

import { banners, chatPanels, dialogWithPanels } from '../../slots/shell.ts';
import { hasPlayed } from '../../store/playback.ts';
import { groupPhotos, personPhotos } from '../../ui/avatar.tsx';
import { Lazy } from '../../ui/lazy.tsx';

const loadPhotos = () => import('./avatar-photo.tsx');

personPhotos.add((user, file) => <Lazy load={loadPhotos} name="AvatarPhoto" props={{ user, file }} quiet />);

groupPhotos.add((conversation_id, file) => (
  <Lazy load={loadPhotos} name="GroupPhoto" props={{ conversation_id, file }} quiet />
));

banners.add(() => hasPlayed.value && <Lazy load={() => import('./player-bar.tsx')} name="PlayerBar" quiet />);

chatPanels.add((at) => {
  const dialog = at.files && !at.thread && dialogWithPanels(at.conversation);
  return (
    dialog &&
    dialog.side !== 'ASKED' && (
      <Lazy key={at.conversation} load={() => import('./shared.tsx')} name="SharedFiles" props={{ dialog }} />
    )
  );
});
