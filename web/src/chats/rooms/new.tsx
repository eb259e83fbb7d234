// The sheet for creating a room. It also lists the rooms that the user manages, because rooms are not in
// the chat list.

import { useSignal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import { Avatar } from '../../ui/avatar.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { navigate, toChat } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import './rooms.css';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { labels } from './labels.ts';

export function NewRoom() {
  const name = useDraft('room new', 'name', '');
  const busy = useSignal(false);
  const refused = useSignal('');
  const own = usePagedQuery(
    (cursor) => call('Rooms.Own', { cursor }).then((r) => ({ items: r.rooms ?? [], cursor: r.cursor })),
    (page) => page.items,
    undefined,
    (room) => room,
    { showsRefusal: true },
  );
  const create = async (e: Event) => {
    e.preventDefault();
    busy.value = true;
    try {
      const { conversation_id = 0 } = await submitDraft(
        'room new',
        enqueue('Rooms.Create', { name: name.value.trim() }),
      );
      closeSheet();
      navigate(toChat(conversation_id, 'room'));
    } catch (error) {
      refused.value = (error as KithError).message;
      busy.value = false;
    }
  };
  return (
    <Sheet title={labels.newRoom}>
      <div class="scroll rooms">
        <form class="form" onSubmit={(e) => void create(e)}>
          <p class="small soft">{strings.roomDescription}</p>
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
          {refused.value && (
            <p class="small error-text" role="alert">
              {refused.value}
            </p>
          )}
          <footer class="form-actions">
            <button class="button main" disabled={busy.value || !connected.value || !name.value.trim()}>
              {strings.open}
            </button>
          </footer>
        </form>
        {own.items.value?.length ? (
          <>
            <h3>{strings.yours}</h3>
            <ul class="rows people">
              {own.items.value.map(({ room: { conversation_id: id = 0, name = '' } = {}, people = 0 }) => (
                <li key={id}>
                  <a href={toChat(id, 'room')} onClick={closeSheet}>
                    <Avatar id={id} name={name} size={36} shape="group" />
                    <b class="grow truncate" dir="auto">
                      {name}
                    </b>
                    <span class="small soft">{strings.here(formatNumber(people))}</span>
                  </a>
                </li>
              ))}
            </ul>
          </>
        ) : null}
        <div ref={own.end} />
      </div>
    </Sheet>
  );
}
