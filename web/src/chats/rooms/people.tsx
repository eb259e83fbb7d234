// A room's participant list, moderation actions and settings.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { Content, RoomStatus } from '@kith/sdk/types';
import { linkTo } from '../../components/join-link.tsx';
import { Copy } from '../../ui/copy.tsx';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { report } from '../../slots/reports.ts';
import { ReportRow } from '../../components/report-row.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { openMenu } from '../../ui/menu.tsx';
import { Switch } from '../../ui/rows.tsx';
import { confirm, Sheet } from '../../ui/sheet.tsx';
import { navigate } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { formatDuration, formatNumber, t } from '../../i18n/index.ts';
import { isRoomAdmin, type RoomSession } from './session.ts';
import { strings } from './strings.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { openPerson } from '../../slots/people.ts';
import { usersMay } from '../../store/message-limits.ts';

/** The available mute durations, in seconds. */
const mutes = [600, 24 * 3600];

/** actsOn returns the moderation actions that the current user may take on a participant. */
function actsOn(visit: RoomSession, { user_id = '', kind, offered }: RoomStatus) {
  const owns = visit.about.value?.status === 'OWNER';
  const set = (to?: RoomStatus['kind'], seconds?: number) => () => {
    enqueue('Rooms.SetStatus', { conversation_id: visit.conversation_id, user_id, kind: to, seconds }).then(
      () => {
        visit.stirred.value++;
      },
      () => {},
    );
  };
  const item = (icon: IconName, name: string, act: () => void, bad?: boolean) => ({ icon, name, act, bad });
  if (!usersMay('change_members')) return [];
  if (!isRoomAdmin(visit) || kind === 'OWNER' || (kind === 'ADMIN' && !owns && user_id !== me.value)) return [];
  const lift = kind && kind !== 'KIND_UNSPECIFIED' ? [item('retry', strings.lift[kind], set())] : [];
  const ask =
    kind === 'ADMIN'
      ? item('star', strings.makeOwner, () =>
          confirm(
            `${strings.makeOwner}: ${nameOf(person(user_id))}`,
            strings.makeOwnerDescription,
            strings.makeOwner,
            set('OWNER'),
          ),
        )
      : item('staff', strings.makeAdmin, set('ADMIN'));
  const role = owns ? [offered && kind !== 'MUTED' ? item('retry', strings.takeOfferBack, set(kind)) : ask] : [];
  if (kind === 'ADMIN') return [...role, ...lift];
  if (kind === 'BANNED') return lift;
  return [
    ...lift,
    ...mutes.map((seconds) => item('quiet', strings.mute(formatDuration(seconds)), set('MUTED', seconds))),
    ...(kind === 'ALLOWED' ? [] : [item('megaphone', strings.allow, set('ALLOWED'))]),
    ...role,
    item('block', strings.ban, set('BANNED'), true),
  ];
}

/** messageMenu opens the actions for a message and its author. */
export const messageMenu = (e: Event, visit: RoomSession, who: RoomStatus, room_message?: Content) =>
  openMenu(e, nameOf(person(who.user_id!)), [
    { icon: 'people', name: strings.profile, act: () => void openPerson(who.user_id!) },
    {
      icon: 'flag',
      name: t.report,
      act: () => report({ conversation_id: visit.conversation_id, user_id: who.user_id, room_message }),
    },
    ...actsOn(visit, who),
  ]);

/** The minimum time between list refreshes, in milliseconds per loaded page. */
const calm = 1000;

/**
 * People renders a paginated participant list. Actions expand inline, because a menu would open behind the
 * sheet.
 */
function People({ visit, method }: { visit: RoomSession; method: 'Rooms.People' | 'Rooms.Statuses' }) {
  const list = useSignal<{ people: RoomStatus[]; more: boolean }>({ people: [], more: false });
  const pages = useSignal(1);
  const opened = useSignal('');
  const fetches = useRef({ at: 0, times: 0 });
  useEffect(() => {
    const load = async () => {
      const { times } = (fetches.current = { at: Date.now(), times: fetches.current.times + 1 });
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
      if (times === fetches.current.times) list.value = { people, more: Boolean(cursor) };
    };
    const timer = setTimeout(
      () => void load().catch(() => {}),
      Math.max(0, fetches.current.at + calm * pages.value - Date.now()),
    ); // A failed load is retried on reconnect.
    return () => clearTimeout(timer);
  }, [visit.stirred.value, pages.value]);
  return (
    <ul class="rows people">
      {list.value.people.map((who) => {
        const id = who.user_id!;
        const acts = actsOn(visit, who);
        return (
          <li key={id}>
            <PersonAvatar id={id} size={36} />
            <button class="grow truncate name" dir="auto" onClick={() => void openPerson(id)}>
              {nameOf(person(id))}
            </button>
            {who.kind && who.kind !== 'KIND_UNSPECIFIED' && (
              <span class={`chip ${who.kind === 'MUTED' || who.kind === 'BANNED' ? 'warn' : 'on'}`}>
                {strings.kinds[who.kind]}
              </span>
            )}
            {who.offered && <span class="chip">{strings.asked}</span>}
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
              <div class="actions">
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

export function ParticipantsSheet({ visit }: { visit: RoomSession }) {
  return (
    <Sheet title={strings.who}>
      <div class="scroll rooms">
        <p class="small soft pad">
          {strings.here(formatNumber(visit.about.value?.people ?? 1))}. {strings.hidden}
        </p>
        <People visit={visit} method="Rooms.People" />
      </div>
    </Sheet>
  );
}

export function Settings({ visit }: { visit: RoomSession }) {
  const { conversation_id } = visit;
  const { room = {}, status } = visit.about.value!;
  const link = `${linkTo(conversation_id)}/room`;
  const form = `room settings ${conversation_id}`;
  const name = useDraft(form, 'name', room.name ?? '', true);
  const announcement = useDraft(form, 'announcement', room.announcement ?? '', true);
  const changed =
    name.value.trim() && (name.value.trim() !== room.name || announcement.value.trim() !== (room.announcement ?? ''));
  const save = (e: Event) => {
    e.preventDefault();
    void submitDraft(
      form,
      enqueue('Rooms.Change', { conversation_id, name: name.value.trim(), announcement: announcement.value.trim() }),
    );
  };
  const dissolve = () =>
    confirm(
      strings.dissolve,
      strings.dissolveDescription,
      strings.dissolve,
      () =>
        void enqueue('Rooms.Dissolve', { conversation_id }).then(
          () => navigate('#/'),
          () => {},
        ),
    );
  return (
    <Sheet title={strings.manage}>
      <div class="scroll rooms">
        <ul class="rows">
          <li>
            <span class="grow">
              <b>{strings.link}</b>
              <br />
              <span class="small soft link">{link}</span>
            </span>
            <Copy text={link} />
          </li>
          {isRoomAdmin(visit) && usersMay('change_profiles') && (
            <Switch
              name={strings.muteAll}
              hint={strings.muteAllDescription}
              on={Boolean(room.muted_all)}
              set={(muted_all) => void enqueue('Rooms.Change', { conversation_id, muted_all })}
            />
          )}
          {status !== 'OWNER' && <ReportRow conversation_id={conversation_id} />}
        </ul>
        {isRoomAdmin(visit) && (
          <>
            {usersMay('change_profiles') && (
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
                  placeholder={strings.announcement}
                  aria-label={strings.announcement}
                  dir="auto"
                  value={announcement.value}
                  onInput={(e) => {
                    announcement.value = e.currentTarget.value;
                  }}
                />
                <footer class="form-actions">
                  <button class="button main" disabled={!changed}>
                    {t.save}
                  </button>
                </footer>
              </form>
            )}
            <h3>{strings.standings}</h3>
            <People visit={visit} method="Rooms.Statuses" />
          </>
        )}
        {status === 'OWNER' && usersMay('change_members') && (
          <p class="pad">
            <button class="button bad" onClick={dissolve}>
              {strings.dissolve}
            </button>
          </p>
        )}
      </div>
    </Sheet>
  );
}
