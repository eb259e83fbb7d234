// Who is in a room, what admins can do about them, and the room's settings.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call } from '../api/socket.ts';
import type { RoomStatus } from '../api/types.gen.ts';
import { Copy, linkTo } from '../groups/link.tsx';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon, type IconName } from '../ui/icons.tsx';
import { openMenu } from '../ui/menu.tsx';
import { Switch } from '../ui/rows.tsx';
import { confirm, Sheet } from '../ui/sheet.tsx';
import { openPerson } from '../profiles/open.tsx';
import { go } from '../route.ts';
import { post } from '../store/outbox.ts';
import { me, nameOf, person } from '../store/state.ts';
import { lasting, number, t } from '../i18n/all.ts';
import { runs, type Visit } from './session.ts';
import { say } from './strings.ts';

/** The times of a mute, in seconds. */
const mutes = [600, 24 * 3600];

/** actsOn is what the person may do about somebody. */
function actsOn(visit: Visit, { user_id = '', kind, offered }: RoomStatus) {
  const owns = visit.about.value?.status === 'OWNER';
  const set = (to?: RoomStatus['kind'], seconds?: number) => () => {
    post('Rooms.SetStatus', { conversation_id: visit.conversation_id, user_id, kind: to, seconds }).then(
      () => {
        visit.stirred.value++;
      },
      () => {},
    );
  };
  const item = (icon: IconName, name: string, act: () => void, bad?: boolean) => ({ icon, name, act, bad });
  if (!runs(visit) || kind === 'OWNER' || (kind === 'ADMIN' && !owns && user_id !== me.value)) return [];
  const lift = kind && kind !== 'KIND_UNSPECIFIED' ? [item('retry', say.lift[kind], set())] : [];
  const ask =
    kind === 'ADMIN'
      ? item('star', say.makeOwner, () =>
          confirm(`${say.makeOwner}: ${nameOf(person(user_id))}`, say.makeOwnerSays, say.makeOwner, set('OWNER')),
        )
      : item('staff', say.makeAdmin, set('ADMIN'));
  const role = owns ? [offered && kind !== 'MUTED' ? item('retry', say.takeOfferBack, set(kind)) : ask] : [];
  if (kind === 'ADMIN') return [...role, ...lift];
  if (kind === 'BANNED') return lift;
  return [
    ...lift,
    ...mutes.map((seconds) => item('quiet', say.mute(lasting(seconds)), set('MUTED', seconds))),
    ...(kind === 'ALLOWED' ? [] : [item('megaphone', say.allow, set('ALLOWED'))]),
    ...role,
    item('block', say.ban, set('BANNED'), true),
  ];
}

export const personMenu = (e: Event, visit: Visit, who: RoomStatus) =>
  openMenu(e, nameOf(person(who.user_id!)), [
    { icon: 'people', name: say.profile, act: () => void openPerson(who.user_id!) },
    ...actsOn(visit, who),
  ]);

/** A list is asked for again at most this often while people come and go, in ms. */
const calm = 1000;

/** People has the first pages of a list. What can be done about somebody opens in their row: a menu would be behind the sheet. */
function People({ visit, method }: { visit: Visit; method: 'Rooms.People' | 'Rooms.Statuses' }) {
  const list = useSignal<{ people: RoomStatus[]; more: boolean }>({ people: [], more: false });
  const pages = useSignal(1);
  const opened = useSignal('');
  const asked = useRef({ at: 0, times: 0 });
  useEffect(() => {
    const load = async () => {
      const { times } = (asked.current = { at: Date.now(), times: asked.current.times + 1 });
      const people: RoomStatus[] = [];
      let cursor: string | undefined = '';
      for (let i = 0; i < pages.value && cursor !== undefined; i++) {
        const page: { people?: RoomStatus[]; cursor?: string } = await call(method, {
          conversation_id: visit.conversation_id,
          cursor,
        });
        people.push(...(page.people ?? []));
        cursor = page.cursor;
      }
      if (times === asked.current.times) list.value = { people, more: Boolean(cursor) };
    };
    const timer = setTimeout(
      () => void load().catch(() => {}),
      Math.max(0, asked.current.at + calm * pages.value - Date.now()),
    ); // The next connection stirs it.
    return () => clearTimeout(timer);
  }, [visit.stirred.value, pages.value]);
  return (
    <ul class="rows people">
      {list.value.people.map((who) => {
        const id = who.user_id!;
        const acts = actsOn(visit, who);
        return (
          <li key={id}>
            <PersonFace id={id} size={36} />
            <button class="grow cut name" dir="auto" onClick={() => void openPerson(id)}>
              {nameOf(person(id))}
            </button>
            {who.kind && who.kind !== 'KIND_UNSPECIFIED' && (
              <span class={`chip ${who.kind === 'MUTED' || who.kind === 'BANNED' ? 'warn' : 'on'}`}>
                {say.kinds[who.kind]}
              </span>
            )}
            {who.offered && <span class="chip">{say.asked}</span>}
            {acts.length > 0 && (
              <button
                class="icon"
                aria-label={`${t.more}: ${nameOf(person(id))}`}
                aria-expanded={opened.value === id}
                onClick={() => {
                  opened.value = opened.value === id ? '' : id;
                }}
              >
                <Icon name="more" />
              </button>
            )}
            {opened.value === id && (
              <div class="acts">
                {acts.map((a) => (
                  <button
                    key={a.name}
                    class={`button little${a.bad ? ' bad' : ''}`}
                    onClick={() => {
                      opened.value = '';
                      a.act();
                    }}
                  >
                    {a.name}
                  </button>
                ))}
              </div>
            )}
          </li>
        );
      })}
      {list.value.more && (
        <li>
          <button
            class="button plain"
            onClick={() => {
              pages.value++;
            }}
          >
            {t.more}
          </button>
        </li>
      )}
    </ul>
  );
}

export function Who({ visit }: { visit: Visit }) {
  return (
    <Sheet title={say.who}>
      <div class="scroll rooms">
        <p class="small soft pad">
          {say.here(number(visit.about.value?.people ?? 1))}. {say.hidden}
        </p>
        <People visit={visit} method="Rooms.People" />
      </div>
    </Sheet>
  );
}

export function Settings({ visit }: { visit: Visit }) {
  const { conversation_id } = visit;
  const { room = {}, status } = visit.about.value!;
  const link = `${linkTo(conversation_id)}/room`;
  const name = useSignal(room.name ?? '');
  const announcement = useSignal(room.announcement ?? '');
  const changed =
    name.value.trim() && (name.value.trim() !== room.name || announcement.value.trim() !== (room.announcement ?? ''));
  const save = (e: Event) => {
    e.preventDefault();
    void post('Rooms.Change', { conversation_id, name: name.value.trim(), announcement: announcement.value.trim() });
  };
  const dissolve = () =>
    confirm(
      say.dissolve,
      say.dissolveSays,
      say.dissolve,
      () =>
        void post('Rooms.Dissolve', { conversation_id }).then(
          () => go('#/'),
          () => {},
        ),
    );
  return (
    <Sheet title={say.manage}>
      <div class="scroll rooms">
        <ul class="rows">
          <li>
            <span class="grow">
              <b>{say.link}</b>
              <br />
              <span class="small soft link">{link}</span>
            </span>
            <Copy text={link} />
          </li>
          {runs(visit) && (
            <Switch
              name={say.muteAll}
              hint={say.muteAllSays}
              on={Boolean(room.muted_all)}
              set={(muted_all) => void post('Rooms.Change', { conversation_id, muted_all })}
            />
          )}
        </ul>
        {runs(visit) && (
          <>
            <form class="form" onSubmit={save}>
              <label class="field">
                <input
                  placeholder={t.name}
                  aria-label={t.name}
                  dir="auto"
                  value={name.value}
                  onInput={(e) => {
                    name.value = e.currentTarget.value;
                  }}
                />
              </label>
              <textarea
                class="field"
                rows={2}
                placeholder={say.announcement}
                aria-label={say.announcement}
                dir="auto"
                value={announcement.value}
                onInput={(e) => {
                  announcement.value = e.currentTarget.value;
                }}
              />
              <footer class="ends">
                <button class="button main" disabled={!changed}>
                  {t.save}
                </button>
              </footer>
            </form>
            <h3>{say.standings}</h3>
            <People visit={visit} method="Rooms.Statuses" />
          </>
        )}
        {status === 'OWNER' && (
          <p class="pad">
            <button class="button bad" onClick={dissolve}>
              {say.dissolve}
            </button>
          </p>
        )}
      </div>
    </Sheet>
  );
}
