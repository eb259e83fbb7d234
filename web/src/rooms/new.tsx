// A new room, and the way back to those that the person runs: they are in no list of chats.

import { useSignal } from '@preact/signals';
import { call, open, type Refused } from '../api/socket.ts';
import type { GetRoomResponse } from '../api/types.gen.ts';
import { usePages } from '../groups/pagination.ts';
import { Face } from '../ui/avatar.tsx';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { go, toChat } from '../route.ts';
import { post } from '../store/outbox.ts';
import { number, t } from '../i18n/all.ts';
import './rooms.css';
import { say } from './strings.ts';

export function NewRoom() {
  const name = useSignal('');
  const busy = useSignal(false);
  const refused = useSignal('');
  const own = usePages<GetRoomResponse>(
    (cursor) => call('Rooms.Own', { cursor }).then((r) => ({ items: r.rooms ?? [], cursor: r.cursor })),
    (a, b) => [...a, ...b],
  );
  const create = async (e: Event) => {
    e.preventDefault();
    busy.value = true;
    try {
      const { conversation_id = 0 } = await post('Rooms.Create', { name: name.value.trim() });
      closeSheet();
      go(toChat(conversation_id, 'room'));
    } catch (no) {
      refused.value = (no as Refused).message;
      busy.value = false;
    }
  };
  return (
    <Sheet title={say.newRoom}>
      <div class="scroll rooms">
        <form class="form" onSubmit={(e) => void create(e)}>
          <p class="small soft">{say.roomSays}</p>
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
            <p class="small wrong" role="alert">
              {refused.value}
            </p>
          )}
          <footer class="ends">
            <button class="button main" disabled={busy.value || !open.value || !name.value.trim()}>
              {say.open}
            </button>
          </footer>
        </form>
        {own.items.value?.length ? (
          <>
            <h3>{say.yours}</h3>
            <ul class="rows people">
              {own.items.value.map(({ room: { conversation_id: id = 0, name = '' } = {}, people = 0 }) => (
                <li key={id}>
                  <a href={toChat(id, 'room')} onClick={closeSheet}>
                    <Face id={id} name={name} size={36} shape="group" />
                    <b class="grow cut" dir="auto">
                      {name}
                    </b>
                    <span class="small soft">{say.here(number(people))}</span>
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
