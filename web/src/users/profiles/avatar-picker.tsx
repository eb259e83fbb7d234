// The sheet for uploading a profile photo or choosing a built-in illustration.

import { openFilePicker } from '../../components/file-picker.ts';
import { Avatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { me, nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { updateProfile } from './update.ts';
import './profiles.css';

const drawings = [
  'maya',
  'lev',
  'priya',
  'tomas',
  'chen',
  'wang',
  'sam',
  'ann',
  'bob',
  'cat',
  'ines',
  'zhou',
  'dana',
  'lin',
  'nikos',
  'mama',
  'galya',
  'bay',
  'cove',
  'dawn',
  'dusk',
  'night',
  'ridge',
  'harbour',
  'library',
].map((name) => `/art/${name}.svg`);

export function AvatarPicker() {
  const now = person(me.value);
  const choose = (avatar: string) => {
    closeSheet();
    void updateProfile({ avatar }).catch(() => {}); // The outbox already shows the error in a toast.
  };
  const upload = () =>
    openFilePicker('image/*', false, async ([photo]) =>
      (await import('../../messaging/files/crop.tsx')).cropAvatar(photo!),
    );
  return (
    <Sheet title={t.chooseAvatar}>
      <p class="pad">
        <button class="button" onClick={upload}>
          <Icon name="photo" small />
          {t.uploadPhoto}
        </button>
      </p>
      <div class="avatar-grid scroll">
        <button aria-pressed={!now.avatar} aria-label={t.noImage} onClick={() => choose('')}>
          <Avatar id={me.value} name={nameOf(now)} size={64} />
        </button>
        {drawings.map((d, i) => (
          <button key={d} aria-pressed={now.avatar === d} aria-label={t.avatarNumber(i + 1)} onClick={() => choose(d)}>
            <Avatar id={d} name="" image={d} size={64} />
          </button>
        ))}
      </div>
    </Sheet>
  );
}
