// Sheets for inviting users to a group or channel.

import { openSheet, closeSheet, Sheet } from '../../ui/sheet.tsx';
import { nameOf, person } from '../../store/state.ts';
import { formatList, t } from '../../i18n/index.ts';
import { invite, type InviteResult } from '../../store/acquaintances.ts';
import { Link } from '../../components/join-link.tsx';
import { peoplePickerSheet } from '../../components/people-picker.tsx';

/** inviteSheet returns a picker for users to invite. `existing` lists the existing members. */
export const inviteSheet = (conversation: number, existing: readonly string[], open: boolean) =>
  peoplePickerSheet({
    form: `invite ${conversation}`,
    title: t.invitePeople,
    action: t.add,
    without: existing,
    async done(ids) {
      closeSheet();
      showInviteResult(conversation, await invite(conversation, ids), open); // The outbox shows an error in a toast.
    },
  });

/** showInviteResult shows which users were not added and why. */
export function showInviteResult(conversation: number, { invited, refused }: InviteResult, open: boolean) {
  const absent = invited.length + refused.length;
  if (!absent) return;
  const part = (ids: readonly string[], why: string) =>
    ids.length > 0 && (
      <p>
        <b dir="auto">{formatList(ids.map((id) => nameOf(person(id))))}</b>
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
      <footer class="form-actions">
        <button class="button main" autofocus onClick={closeSheet}>
          {t.understood}
        </button>
      </footer>
    </Sheet>
  ));
}
