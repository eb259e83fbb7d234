// The sheet in which the owner makes a chat public or private.

import { useSignal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { GetGroupResponse } from '@kith/sdk/types';
import { enqueue } from '../../store/outbox.ts';
import { closeSheet, confirm, Sheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { strings } from './strings.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';

export function UsernameSheet({ group: { conversation_id = 0, username: current } }: { group: GetGroupResponse }) {
  const form = `group username ${conversation_id}`;
  const text = useDraft(form, 'text', current ?? '', true);
  const error = useSignal('');
  const busy = useSignal(false);
  const username = text.value.trim().replace(/^@/, '');
  const save = (e: Event) => {
    e.preventDefault();
    busy.value = true;
    submitDraft(form, call('Groups.SetUsername', { conversation_id, username })).then(closeSheet, (err: KithError) => {
      [error.value, busy.value] = [err.message, false];
    });
  };
  const makePrivate = () =>
    confirm(
      strings.makePrivateAsk,
      strings.makePrivateHint,
      strings.makePrivate,
      () => void enqueue('Groups.SetUsername', { conversation_id }),
    );
  return (
    <Sheet title={strings.link}>
      <form class="form scroll" onSubmit={save}>
        <p class="small soft">{current ? strings.renameHint : strings.makePublicHint}</p>
        <label class="field">
          <b>@</b>
          <input
            autofocus
            autocomplete="off"
            autocapitalize="none"
            spellcheck={false}
            placeholder={t.username}
            aria-label={t.username}
            value={text.value}
            onInput={(e) => {
              [text.value, error.value] = [e.currentTarget.value, ''];
            }}
          />
        </label>
        <p class="small error-text" role="alert">
          {error.value}
        </p>
        <footer class="form-actions">
          <button type="button" class="button" onClick={current ? makePrivate : closeSheet}>
            {current ? strings.makePrivate : t.cancel}
          </button>
          <button class="button main" disabled={busy.value || !connected.value || !username}>
            {current ? t.save : strings.makePublic}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
