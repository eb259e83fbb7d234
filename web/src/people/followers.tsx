// Who follows somebody, and whom they follow. On their own page, people decide who may.

import { useSignal } from '@preact/signals';
import { call } from '../api/socket.ts';
import { inCommon } from '../groups/acquaintances.ts';
import { usePages } from '../groups/pagination.ts';
import { move } from '../ui/keyboard.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Name, Rows } from '../ui/rows.tsx';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { openPerson } from '../profiles/open.tsx';
import { post } from '../store/outbox.ts';
import { me, nameOf, person, type Person } from '../store/state.ts';
import { number, t } from '../i18n/all.ts';
import { noteYes } from './requesters.ts';
import { openOwn, wanting } from './follows.ts';
import { say } from './strings.ts';

type Which = 'Followers' | 'Followed';

/** Follows are the numbers on somebody's card, if the person may see them. They lead to the lists. */
export function Follows({ person: { user_id, followers = 0, followed = 0 } }: { person: Person }) {
  if (!followers && !followed) return null;
  return (
    <p class="both">
      {followers > 0 && (
        <button class="button little" onClick={() => openSheet(listing(user_id, 'Followers'))}>
          {t.followers(followers)}
        </button>
      )}
      {followed > 0 && (
        <button class="button little" onClick={() => openSheet(listing(user_id, 'Followed'))}>
          {say.follows(followed)}
        </button>
      )}
    </p>
  );
}

const listing = (user_id: string, which: Which) => () => {
  const own = user_id === me.value;
  const removed = useSignal<readonly string[]>([]);
  const { items, end, whole } = usePages<string>(
    async (cursor) => {
      const { user_ids = [], cursor: next } = await call(`Pages.${which}`, {
        user_id,
        cursor,
        conversation_id: own ? undefined : inCommon(user_id)[0]?.conversation_id,
      });
      return { items: user_ids, cursor: next };
    },
    (there, more) => [...there, ...more],
  );
  const shown = (items.value ?? []).filter((id) => !removed.value.includes(id));
  const remove = (id: string) => {
    removed.value = [...removed.value, id];
    post('Pages.Remove', { user_id: id }).catch(() => {
      removed.value = removed.value.filter((r) => r !== id);
    }); // The page shows the server's sentence.
  };
  return (
    <Sheet
      title={
        which === 'Followers' ? say.followersTitle : own ? say.followedTitle : say.followedBy(nameOf(person(user_id)))
      }
    >
      <div class="scroll">
        <ul class="rows people" onKeyDown={move}>
          {shown.map((id) => (
            <Somebody key={id} id={id}>
              {own && which === 'Followers' && (
                <button class="button little" onClick={() => remove(id)}>
                  {say.removeFollower}
                  <span class="sr"> {nameOf(person(id))}</span>
                </button>
              )}
            </Somebody>
          ))}
          {whole && !shown.length && <li class="soft">{say.nobodyHere}</li>}
        </ul>
        <div ref={end} />
      </div>
    </Sheet>
  );
};

const Somebody = ({ id, children }: { id: string; children?: preact.ComponentChildren }) => (
  <li>
    <button class="wide" data-item onClick={() => void openPerson(id)}>
      <PersonFace id={id} size={36} />
      <b class="grow cut" dir="auto">
        {nameOf(person(id))}
      </b>
    </button>
    {children}
  </li>
);

export const Wanting = () => (
  <Sheet title={say.wantToFollow}>
    <ul class="rows people scroll" onKeyDown={move}>
      {wanting.value.map(({ user_id = '' }) => (
        <Somebody key={user_id} id={user_id}>
          <button
            class="button little main"
            onClick={() =>
              void wanting.does('Pages.Accept', { user_id }).then(
                () => noteYes(user_id),
                () => {},
              )
            }
          >
            {say.accept}
          </button>
          <button class="button little" onClick={() => void wanting.does('Pages.Decline', { user_id }).catch(() => {})}>
            {t.decline}
          </button>
        </Somebody>
      ))}
      {!wanting.value.length && <li class="soft">{say.nobodyHere}</li>}
    </ul>
  </Sheet>
);

/** Own are the rows with which people decide who follows them. */
export function Own() {
  const { followers = 0, followed = 0 } = person(me.value);
  const row = (name: string, n: number, what: () => preact.JSX.Element) => (
    <li>
      <button class="wide" aria-haspopup="dialog" onClick={() => openSheet(what)}>
        <Name name={name} />
        <span class="value">
          {n > 0 && number(n)}
          <Icon name="next" small />
        </span>
      </button>
    </li>
  );
  return (
    <>
      {wanting.value.length > 0 && row(say.wantToFollow, wanting.value.length, Wanting)}
      {row(say.followersTitle, followers, listing(me.value, 'Followers'))}
      {row(say.followedTitle, followed, listing(me.value, 'Followed'))}
    </>
  );
}

/** OwnPage leads to the person's page, where they write for those who follow them. */
export const OwnPage = () => (
  <>
    <h2>{say.yourPage}</h2>
    <Rows>
      <li>
        <button class="wide" onClick={() => void openOwn()}>
          <Name name={say.writeThere} hint={say.yourPageSays} />
          <span class="value">
            <Icon name="next" small />
          </span>
        </button>
      </li>
      <Own />
    </Rows>
  </>
);
