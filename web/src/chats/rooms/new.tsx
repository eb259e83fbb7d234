// The sheet for creating a room. It also lists the rooms that the user manages, because rooms are not in
// the chat list.

import { call, connected } from '../../api/socket.ts';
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
import { useAction } from '../../store/action.ts';

export function NewRoom() {
  const name = useDraft('room new', 'name', '');
  const { busy, error, handler } = useAction();
  const own = usePagedQuery(
    (cursor) => call('Rooms.Own', { cursor }).then((r) => ({ items: r.rooms ?? [], cursor: r.cursor })),
    (page) => page.items,
    undefined,
    (room) => room,
    { showsRefusal: true },
  );
  const create = handler(async () => {
    const { conversation_id = 0 } = await submitDraft('room new', enqueue('Rooms.Create', { name: name.value.trim() }));
    closeSheet();
    navigate(toChat(conversation_id, 'room'));
  });
  return (
    <Sheet title={labels.newRoom}>
      <div class="scroll rooms">
        <form class="form" onSubmit={create}>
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
          {error && (
            <p class="small error-text" role="alert">
              {error}
            </p>
          )}
          <footer class="form-actions">
            <button class="button main" disabled={busy || !connected.value || !name.value.trim()}>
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
