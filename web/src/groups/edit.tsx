// The sheet for editing the name and description of a group or channel.

import { useSignal } from '@preact/signals';
import type { GetGroupResponse } from '../api/types.gen.ts';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { enqueue } from '../store/outbox.ts';
import { t } from '../i18n/all.ts';

export const editGroupSheet = (group: GetGroupResponse) => () => {
  const name = useSignal(group.name ?? '');
  const says = useSignal(group.announcement ?? '');
  const save = (e: Event) => {
    e.preventDefault();
    closeSheet();
    void enqueue('Groups.Change', {
      conversation_id: group.conversation_id!,
      name: name.value.trim(),
      announcement: says.value.trim(),
    });
  };
  return (
    <Sheet title={group.type === 'CHANNEL' ? t.editChannel : t.editGroup}>
      <form class="form scroll" onSubmit={save}>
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
            value={says.value}
            onInput={(e) => {
              says.value = e.currentTarget.value;
            }}
          />
        </label>
        <footer class="ends">
          <button class="button main" disabled={!name.value.trim()}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
};
