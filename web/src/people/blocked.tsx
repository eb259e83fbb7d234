// Whom the person has blocked. The others are not told.

import type { BlockedPerson } from '../api/types.gen.ts';
import { picking } from '../groups/people-picker.tsx';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { move } from '../ui/keyboard.ts';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { everyPage, mine, type Deed } from '../store/resource.ts';
import { nameOf, person } from '../store/state.ts';
import { brief } from '../i18n/all.ts';
import { t } from '../i18n/all.ts';
import { say } from './strings.ts';

/** after is who is blocked when the person has done something, the latest first. */
export function after(blocked: readonly BlockedPerson[], { method, request }: Deed): readonly BlockedPerson[] {
  if (method !== 'Privacy.Block' && method !== 'Privacy.Unblock') return blocked;
  const others = blocked.filter((b) => b.user_id !== request.user_id);
  return method === 'Privacy.Block' ? [{ user_id: request.user_id, at: Date.now() }, ...others] : others;
}

export const blocked = mine<readonly BlockedPerson[]>({
  key: 'blocked',
  first: [],
  after,
  events: ['PersonBlocked', 'PersonUnblocked'],
  ask: async (call) =>
    [
      ...(await everyPage(async (cursor) => {
        const { people: items = [], cursor: next } = await call('Privacy.Blocked', { cursor });
        return { items, cursor: next };
      })),
    ].sort((a, b) => b.at! - a.at!),
});

const block = (ids: readonly string[]) => {
  for (const user_id of ids) void blocked.does('Privacy.Block', { user_id }).catch(() => {});
};
const unblock = (user_id: string) => void blocked.does('Privacy.Unblock', { user_id }).catch(() => {}); // The page shows the server's sentence.

export const Blocked = () => (
  <Sheet title={say.blocked}>
    <ul class="rows people scroll" onKeyDown={move}>
      <li>
        <button
          class="wide"
          data-item
          onClick={() =>
            openSheet(
              picking({
                title: say.blockSomebody,
                action: t.block,
                back: Blocked,
                done: (ids) => {
                  block(ids);
                  openSheet(Blocked);
                },
              }),
            )
          }
        >
          <i class="face add">
            <Icon name="plus" />
          </i>
          {say.blockSomebody}
        </button>
      </li>
      {blocked.value.map((b) => (
        <li key={b.user_id}>
          <PersonFace id={b.user_id!} size={36} />
          <span class="grow cut">
            <b dir="auto">{nameOf(person(b.user_id!))}</b>
            <br />
            <span class="small soft">{say.since(brief(b.at!))}</span>
          </span>
          <button class="button little" data-item onClick={() => unblock(b.user_id!)}>
            {t.unblock}
            <span class="sr"> {nameOf(person(b.user_id!))}</span>
          </button>
        </li>
      ))}
      {!blocked.value.length && <li class="soft">{say.nobodyBlocked}</li>}
    </ul>
  </Sheet>
);
