// The list of blocked users. Users are not notified when they are blocked.

import { peoplePickerSheet } from '../../components/people-picker.tsx';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { moveFocus } from '../../ui/keyboard.ts';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { nameOf, person } from '../../store/state.ts';
import { formatShortTime, t } from '../../i18n/index.ts';
import { blocked } from '../../store/blocked.ts';
import { strings } from './strings.ts';
import { VirtualRows } from '../../ui/virtual-rows.tsx';

const block = (ids: readonly string[]) => {
  for (const user_id of ids) void blocked.mutate('Privacy.Block', { user_id }).catch(() => {});
};
const unblock = (user_id: string) => void blocked.mutate('Privacy.Unblock', { user_id }).catch(() => {}); // The outbox reports the error.

export const BlockedUsers = () => (
  <Sheet title={strings.blocked}>
    <ul class="rows people scroll" onKeyDown={moveFocus}>
      <li>
        <button
          class="wide"
          data-item
          onClick={() =>
            openSheet(
              peoplePickerSheet({
                form: 'block',
                title: strings.blockSomebody,
                action: t.block,
                back: BlockedUsers,
                done: (ids) => {
                  block(ids);
                  openSheet(BlockedUsers);
                },
              }),
            )
          }
        >
          <i class="avatar add">
            <Icon name="plus" />
          </i>
          {strings.blockSomebody}
        </button>
      </li>
      <VirtualRows items={blocked.value} keyOf={(b) => b.user_id!}>
        {(b, row) => (
          <li {...row}>
            <PersonAvatar id={b.user_id!} size={36} />
            <span class="grow truncate">
              <b dir="auto">{nameOf(person(b.user_id!))}</b>
              <br />
              <span class="small soft">{strings.since(formatShortTime(b.at!))}</span>
            </span>
            <button class="button little" data-item onClick={() => unblock(b.user_id!)}>
              {t.unblock}
              <span class="sr"> {nameOf(person(b.user_id!))}</span>
            </button>
          </li>
        )}
      </VirtualRows>
      {!blocked.value.length && <li class="soft">{strings.nobodyBlocked}</li>}
    </ul>
  </Sheet>
);
