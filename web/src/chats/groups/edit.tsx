// The sheet for editing the name, photo and description of a group or channel.

import type { GetGroupResponse } from '@kith/sdk/types';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { usePhotoField } from './photo-field.tsx';

export const editGroupSheet = (group: GetGroupResponse) => () => {
  const form = `group ${group.conversation_id}`;
  const name = useDraft(form, 'name', group.name ?? '', true);
  const announcementText = useDraft(form, 'announcement', group.announcement ?? '', true);
  const photo = usePhotoField(form, group);
  const save = (e: Event) => {
    e.preventDefault();
    closeSheet();
    void submitDraft(
      form,
      enqueue('Groups.Change', {
        conversation_id: group.conversation_id!,
        name: name.value.trim(),
        announcement: announcementText.value.trim(),
      }),
    );
    photo.save(group.conversation_id!);
  };
  const title = group.type === 'CHANNEL' ? t.editChannel : t.editGroup;
  if (photo.cropper) return <Sheet title={title}>{photo.cropper}</Sheet>;
  return (
    <Sheet title={title}>
      <form class="form scroll" onSubmit={save}>
        {photo.field}
        <label class="field">
          <input
            autofocus
            placeholder={t.name}
            aria-label={t.name}
            dir="auto"
            value={name.value}
            onInput={(e) => {
              name.value = e.currentTarget.value;
            }}
          />
        </label>
        <label class="field tall">
          <textarea
            rows={4}
            placeholder={t.announcement}
            aria-label={t.announcement}
            dir="auto"
            value={announcementText.value}
            onInput={(e) => {
              announcementText.value = e.currentTarget.value;
            }}
          />
        </label>
        <footer class="form-actions">
          <button class="button main" disabled={!name.value.trim()}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
};
