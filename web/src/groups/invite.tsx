// Brings people into a group or channel, and says who could not be brought.

import { openSheet, closeSheet, Sheet } from '../ui/sheet.tsx';
import { nameOf, person } from '../store/state.ts';
import { list, t } from '../i18n/all.ts';
import { invite, type Absent } from './acquaintances.ts';
import { Link } from './link.tsx';
import { picking } from './people-picker.tsx';

/** inviteTo returns the sheet in which they are chosen. */
export const inviteTo = (conversation: number, there: readonly string[], open: boolean) =>
  picking({
    title: t.invitePeople,
    action: t.add,
    without: there,
    async done(ids) {
      closeSheet();
      try {
        sayWhoNot(conversation, await invite(conversation, ids), open);
      } catch {
        /* The page shows the server's sentence. */
      }
    },
  });

/** sayWhoNot tells calmly who is not in a chat, and why. */
export function sayWhoNot(conversation: number, { invited, refused }: Absent, open: boolean) {
  const absent = invited.length + refused.length;
  if (!absent) return;
  const part = (ids: readonly string[], why: string) =>
    ids.length > 0 && (
      <p>
        <b dir="auto">{list(ids.map((id) => nameOf(person(id))))}</b>
        <br />
        <span class="soft">{why}</span>
      </p>
    );
  openSheet(() => (
    <Sheet title={t.notAdded(absent)}>
      <div class="pad">
        {part(invited, t.invitedWhy)}
        {part(refused, t.refusedWhy)}
      </div>
      {open && (
        <ul class="rows">
          <Link conversation={conversation} />
        </ul>
      )}
      <footer class="ends">
        <button class="button main" autofocus onClick={closeSheet}>
          {t.understood}
        </button>
      </footer>
    </Sheet>
  ));
}
