// Follower and following lists, and follow requests.

import { useSignal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import { commonGroups } from '../../store/acquaintances.ts';
import { moveFocus } from '../../ui/keyboard.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue } from '../../store/outbox.ts';
import { me, nameOf, person, type Person } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { recordAccepted } from '../../store/requesters.ts';
import { openOwnPage, followRequests } from '../../store/follows.ts';
import { openPerson } from '../../slots/people.ts';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { VirtualRows, type RowProps } from '../../ui/virtual-rows.tsx';
import { usersMay } from '../../store/message-limits.ts';

type ListKind = 'Followers' | 'Followed';

/** FollowCounts shows a user's follower and following counts, if visible, as buttons that open the lists. */
export function FollowCounts({ person: { user_id, followers = 0, followed = 0 } }: { person: Person }) {
  if (!followers && !followed) return null;
  return (
    <p class="button-pair">
      {followers > 0 && (
        <button class="button little" onClick={() => openSheet(listing(user_id, 'Followers'))}>
          {t.followers(followers)}
        </button>
      )}
      {followed > 0 && (
        <button class="button little" onClick={() => openSheet(listing(user_id, 'Followed'))}>
          {strings.follows(followed)}
        </button>
      )}
    </p>
  );
}

const listing = (user_id: string, which: ListKind) => () => {
  const own = user_id === me.value;
  const removed = useSignal<readonly string[]>([]);
  const { items, end, whole } = usePagedQuery(
    async (cursor) => {
      const { user_ids = [], cursor: next } = await call(`Pages.${which}`, {
        user_id,
        cursor,
        conversation_id: own ? undefined : commonGroups(user_id)[0]?.conversation_id,
      });
      return { items: user_ids, cursor: next };
    },
    (page) => page.items,
    undefined,
    (item) => item,
    { showsRefusal: true },
  );
  const shown = (items.value ?? []).filter((id) => !removed.value.includes(id));
  const remove = (id: string) => {
    removed.value = [...removed.value, id];
    enqueue('Pages.Remove', { user_id: id }).catch(() => {
      removed.value = removed.value.filter((r) => r !== id);
    }); // The outbox reports the error.
  };
  return (
    <Sheet
      title={
        which === 'Followers'
          ? strings.followersTitle
          : own
            ? strings.followedTitle
            : strings.followedBy(nameOf(person(user_id)))
      }
    >
      <div class="scroll">
        <ul class="rows people" onKeyDown={moveFocus}>
          <VirtualRows items={shown} keyOf={(id) => id}>
            {(id, row) => (
              <PersonRow row={row} id={id}>
                {own && which === 'Followers' && usersMay('change_members') && (
                  <button class="button little" onClick={() => remove(id)}>
                    {strings.removeFollower}
                    <span class="sr"> {nameOf(person(id))}</span>
                  </button>
                )}
              </PersonRow>
            )}
          </VirtualRows>
          {whole && !shown.length && <li class="soft">{strings.nobodyHere}</li>}
        </ul>
        <div ref={end} />
      </div>
    </Sheet>
  );
};

const PersonRow = ({ id, row, children }: { id: string; row?: RowProps; children?: preact.ComponentChildren }) => (
  <li {...row}>
    <button class="wide" data-item onClick={() => void openPerson(id)}>
      <PersonAvatar id={id} size={36} />
      <b class="grow truncate" dir="auto">
        {nameOf(person(id))}
      </b>
    </button>
    {children}
  </li>
);

export const FollowRequests = () => (
  <Sheet title={strings.wantToFollow}>
    <ul class="rows people scroll" onKeyDown={moveFocus}>
      {followRequests.value.map(({ user_id = '' }) => (
        <PersonRow key={user_id} id={user_id}>
          {usersMay('change_members') && (
            <button
              class="button little main"
              onClick={() =>
                void followRequests.mutate('Pages.Accept', { user_id }).then(
                  () => recordAccepted(user_id),
                  () => {},
                )
              }
            >
              {strings.accept}
            </button>
          )}
          <button
            class="button little"
            onClick={() => void followRequests.mutate('Pages.Decline', { user_id }).catch(() => {})}
          >
            {t.decline}
          </button>
        </PersonRow>
      ))}
      {!followRequests.value.length && <li class="soft">{strings.nobodyHere}</li>}
    </ul>
  </Sheet>
);

/** FollowerSettings renders the rows that open the user's follow requests, followers and following list. */
export function FollowerSettings() {
  const { followers = 0, followed = 0 } = person(me.value);
  const row = (name: string, n: number, what: () => preact.JSX.Element) => (
    <li>
      <button class="wide" aria-haspopup="dialog" onClick={() => openSheet(what)}>
        <RowLabel name={name} />
        <span class="value">
          {n > 0 && formatNumber(n)}
          <Icon name="next" small />
        </span>
      </button>
    </li>
  );
  return (
    <>
      {followRequests.value.length > 0 && row(strings.wantToFollow, followRequests.value.length, FollowRequests)}
      {row(strings.followersTitle, followers, listing(me.value, 'Followers'))}
      {row(strings.followedTitle, followed, listing(me.value, 'Followed'))}
    </>
  );
}

/** OwnPage is the settings section for the user's own page and followers. */
export const OwnPage = () => (
  <>
    <h2>{t.yourPage}</h2>
    <Rows>
      <li>
        <button class="wide" onClick={() => void openOwnPage()}>
          <RowLabel name={strings.writeThere} hint={strings.yourPageDescription} />
          <span class="value">
            <Icon name="next" small />
          </span>
        </button>
      </li>
      <FollowerSettings />
    </Rows>
  </>
);
