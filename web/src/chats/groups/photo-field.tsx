// The photo field of the forms that create and edit a group or channel.

import { useSignal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import type { GetGroupResponse } from '@kith/sdk/types';
import { useObjectUrl } from '../../messaging/files/common.tsx';
import { CropForm, decodeImage } from '../../messaging/files/crop.tsx';
import { openFilePicker } from '../../components/file-picker.ts';
import { enqueueWithFiles } from '../../messaging/files/send.ts';
import { strings as fileStrings } from '../../messaging/files/strings.ts';
import { enqueue } from '../../store/outbox.ts';
import { GroupAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';

/**
 * usePhotoField returns the `field`, a `cropper` that replaces the form while it is defined, and `save`,
 * which uploads the chosen photo in the background.
 */
export function usePhotoField(form: string, group?: GetGroupResponse) {
  const picked = useSignal<{ file: File; image: HTMLImageElement } | undefined>(undefined);
  const chosen = useDraft<Blob | null | undefined>(form, 'photo', undefined); // null removes the current photo.
  const unreadable = useSignal(false);
  // Switching between the form and the cropper removes the focused element.
  useLayoutEffect(() => document.querySelector<HTMLElement>('dialog[open] [autofocus]')?.focus(), [picked.value]);
  const pick = () =>
    openFilePicker('image/*', false, async ([file]) => {
      const image = await decodeImage(file!);
      unreadable.value = !image;
      picked.value = image && { file: file!, image };
    });
  const choose = (photo: Blob | null | undefined) => {
    chosen.value = photo;
    picked.value = undefined;
  };
  const photo = chosen.value;
  const preview = photo ? (
    <Preview photo={photo} />
  ) : (
    photo !== null && group?.photo && <GroupAvatar group={group} size={64} />
  );
  return {
    cropper: picked.value && <CropForm {...picked.value} shape="group" done={choose} back={() => choose(photo)} />,
    field: (
      <div class="photo-field">
        <button type="button" onClick={pick}>
          {preview || (
            <i class="avatar group add">
              <Icon name="photo" />
            </i>
          )}
          {preview ? strings.changePhoto : strings.addPhoto}
        </button>
        {preview && (
          <button type="button" class="icon" aria-label={strings.removePhoto} onClick={() => choose(null)}>
            <Icon name="bin" />
          </button>
        )}
        {unreadable.value && (
          <p class="small error-text" role="alert">
            {fileStrings.noImage}
          </p>
        )}
      </div>
    ),
    save(conversation_id: number) {
      const order = { batch: `photo ${conversation_id}` }; // Photos upload in order.
      if (photo)
        enqueueWithFiles('Groups.Change', (add) => ({ conversation_id, photo: add(photo, 'photo.jpg').ref }), order);
      else if (photo === null) void enqueue('Groups.Change', { conversation_id, photo: '' });
    },
  };
}

const Preview = ({ photo }: { photo: Blob }) => (
  <span class="avatar group">
    <img src={useObjectUrl(photo)} alt="" />
  </span>
);
