// Brings the server's side and this device together: what was kept is on the screen at once,
// then comes what has changed since, then what happens.

import { batch, signal, type Signal } from '@preact/signals';
import type { Event, MessageSent, SyncedDialog } from '../api/types.gen.ts';
import {
  call,
  connect,
  closeCode,
  disconnect,
  connected,
  codeSignedOut,
  watch,
  type Listener,
  type ApiError,
} from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import { signOuts, type Session } from '../api/session.ts';
import * as dialog from './dialog.ts';
import {
  applyEvent,
  beginsAfter,
  keepNewest,
  empty,
  expired,
  find,
  fromPage,
  isMessage,
  lacks,
  mergeLatest,
  put,
  without,
  type Log,
  type Message,
} from './log.ts';
import { openDatabase, electWriter, autosave, load } from './persist.ts';
import { outbox, restore, droppedCount, type OutboxItem } from './outbox.ts';
import { contentOf } from './pending-messages.ts';
import {
  allLogs,
  updateDialog,
  dialogs,
  knownPeople,
  updatePeople,
  log,
  me,
  replacePeople,
  setPersonLoader,
  type Person,
} from './state.ts';

/** token says up to where this device knows everything. */
const token = signal('');

/** startSync shows what is kept, and connects. */
export async function startSync(session: Session) {
  me.value = session.user;
  openDatabase(session.tenant, session.user);
  electWriter();
  signOuts.onmessage = ({ data }: MessageEvent<Session>) => {
    if (data.user !== session.user || data.tenant !== session.tenant) return;
    closeCode.value = codeSignedOut;
    disconnect();
  };
  const kept = await load<unknown>('');
  batch(() => {
    dialogs.value = new Map(((kept.get('dialogs') as dialog.Dialog[]) ?? []).map((d) => [d.conversation_id!, d]));
    updatePeople((kept.get('people') as Person[] | undefined) ?? [], true);
    for (const [key, value] of kept) if (key.startsWith('log:')) log(Number(key.slice(4))).value = value as Log;
  });
  expire();
  setInterval(expire, 1000);
  droppedCount.value = (kept.get('warned') as number | undefined) ?? 0;
  token.value = (kept.get('token') as string) ?? '';
  autosave('token', () => token.value);
  autosave('dialogs', () => [...dialogs.value.values()]);
  autosave('people', knownPeople);
  setPersonLoader((ids) => void fetchProfiles(ids));
  await restore(settled);
  setInterval(() => {
    if (connected.value && [...dialogs.value.values()].some((d) => d.info?.large)) scheduleSync();
  }, pollInterval);
  connect(session.token, listener);
}

/** expire deletes messages by this device's clock, while the server cannot say that their time is over. */
function expire() {
  if (connected.value) return;
  const now = Date.now();
  for (const [id, d] of dialogs.value) {
    const there = log(id);
    const preview = { ...empty, rows: d.state?.last ? [d.state.last as Message] : [] };
    const gone = expired([...there.value.rows, ...preview.rows, ...(visited.get(id)?.value?.rows ?? [])], now);
    if (!gone.length) continue;
    changeLog(id, (part) => without(part, gone));
    updateDialog(id, () => ({
      ...d,
      state: { ...d.state, last: without(preview, gone).rows[0] ?? there.value.rows.findLast(isMessage) },
    }));
    for (const seq of new Set(gone))
      tell({ type: 'MessagesExpired', seq: 0, at: now, body: { from: seq, through: seq } }, id);
  }
}

/** The events of large conversations do not come by themselves: so often the list asks for them. */
const pollInterval = 60_000;

const listener: Listener = {
  event: (channel, event) => (channel.startsWith('c:') ? happened(Number(channel.slice(2)), event) : own(event)),
  signal: (event) => signalled(event),
  connected() {
    catchingUp.value = true;
    void restore(settled);
    void fetchProfiles(unknown.splice(0));
    for (const hear of hearers) hear({ type: 'Connected' });
  },
  behind: () => scheduleSync(),
};

/** A feature's part of what events change: see hear. */
export type SyncEvent = (Event & { conversation?: number }) | { type: 'Connected'; conversation?: number };
const hearers = new Set<(event: SyncEvent) => void>();

/** onEvent tells a feature of every event and signal, and of each new connection. */
export function onEvent(what: (event: SyncEvent) => void): () => void {
  hearers.add(what);
  return () => hearers.delete(what);
}
const tell = (event: Event, conversation?: number) => {
  for (const hear of hearers) hear({ ...event, conversation });
};

/** happened brings an event of a conversation to its log and to the list. */
function happened(conversation: number, event: Event) {
  if (running) meanwhile.push([conversation, event]);
  batch(() => {
    const there = log(conversation);
    const overtaken =
      event.type === 'MessageSent' &&
      event.seq! <= (dialogs.value.get(conversation)?.state?.head ?? 0) &&
      beginsAfter(there.value, event.seq!); // By a sync.
    if (!overtaken)
      changeLog(conversation, (part) =>
        keepNewest(applyEvent(part, event), visited.has(conversation) ? Infinity : 4 * pageSize),
      );
    updateDialog(conversation, (d) => dialog.applyEvent(d, event, me.value));
    tell(event, conversation);
  });
  if (event.type === 'MessageEdited' && !event.body.message) doubtText(conversation, event.body.seq!);
  if (touchesList.has(event.type) || (event.type === 'Stub' && !dialogs.value.get(conversation)?.info?.large))
    scheduleSync(); // Only the server knows whether a post is for them.
}

/** After these the server is asked how the list is now. */
const touchesList = new Set<Event['type']>([
  'DialogJoined',
  'DialogLeft',
  'DialogChanged',
  'MessagesHidden',
  'Mentioned',
  'MessageRevoked',
  'MessagesExpired',
  'GroupChanged',
  'ChannelChanged',
  'RoleChanged',
  'AdminsChanged',
  'MemberJoined',
  'MembersJoined',
  'MemberLeft',
  'MemberRemoved',
  'SubscriberLeft',
  'GroupDissolved',
  'PostChanged',
  'BecameLarge',
  'AutoDeleteChanged',
  'ProtectionChanged',
  'CustomRolesChanged',
]);

/** own is an event of the person's own log. */
function own(event: Event) {
  tell(event);
  if (event.type === 'MessagesHidden') changeLog(event.body.conversation_id!, (part) => applyEvent(part, event));
  if (event.type === 'DialogLeft') dropConversation(event.body.conversation_id!);
  if (event.type === 'ProfileChanged' || event.type === 'MarkChanged' || event.type === 'StatusChanged')
    void fetchProfiles([me.value]);
  if (
    event.type === 'ContactChanged' ||
    event.type === 'FriendChanged' ||
    event.type === 'PersonBlocked' ||
    event.type === 'PersonUnblocked'
  ) {
    throttled(
      () => fetchProfiles(event.body.user_id ? [event.body.user_id] : knownPeople().map((p) => p.user_id)),
      `card ${event.body.user_id}`,
    ); // Without a name it may be anybody.
  }
  if (touchesList.has(event.type)) scheduleSync();
}

function signalled(event: Event) {
  const conversation = event.channel ? Number(event.channel.slice(2)) : undefined;
  tell(event, conversation);
  if (event.type === 'OwnRightsChanged') scheduleSync();
  if (!conversation || (event.type !== 'ReadMoved' && event.type !== 'DeliveredMoved')) return;
  const { user_id, seq = 0 } = event.body;
  const read = event.type === 'ReadMoved';
  if (user_id === me.value) {
    if (read && seq > (dialogs.value.get(conversation)?.state?.read ?? 0)) scheduleSync(); // On another device: what is left is counted there.
    return;
  }
  const mark = read ? 'peer_read' : 'peer_delivered';
  updateDialog(conversation, (d) => ({ ...d, state: { ...d.state, [mark]: Math.max(seq, d.state?.[mark] ?? 0) } }));
}

// biome-ignore lint/correctness/noUnusedVariables: `||=` reads it
let waiting = 0;

/** scheduleSync synchronizes, once for everything that happens within a moment. */
export const scheduleSync = () => {
  waiting ||= self.setTimeout(
    () => {
      waiting = 0;
      throttled(synchronize);
    },
    token.value ? 150 : 0,
  );
};

let running: Promise<void> | undefined;
let anew = false;

/** catchingUp says that what arrives may have been missed earlier. It ends with the next sync, or with the connection. */
export const catchingUp = signal(false);

/** meanwhile are the events since the running sync began. Its pages may be older, so they are applied again. */
let meanwhile: [conversation: number, event: Event][] = [];

/** askAgain is how long a server that was too busy to answer is left alone, in ms. */
const askAgain = 5000;

/** synchronize gets everything that this device has missed. */
function synchronize(): Promise<void> {
  anew = true;
  return (running ??= (async () => {
    try {
      while (anew) {
        anew = false;
        await pages();
        catchingUp.value = false;
      }
    } catch (no) {
      if ((no as ApiError).passing && connected.value) setTimeout(scheduleSync, askAgain);
      else catchingUp.value = false; // The next connection goes on where this has ended.
    } finally {
      running = undefined;
      meanwhile = [];
    }
  })());
}

async function pages() {
  if (!token.value && !dialogs.value.size) await firstScreen();
  for (let lost = false; ; ) {
    // lost: the server has other data than this device remembers.
    const page = await call('Dialogs.Sync', { token: token.value, people: true });
    lost ||= Boolean(page.reset);
    for (const d of page.dialogs ?? [])
      if ((d.reset || lost) && visited.has(d.dialog!.conversation_id!)) await renew(d);
    batch(() => {
      if (page.reset) reset();
      replacePeople(page.people);
      for (const d of page.dialogs ?? []) synced(d);
      token.value = page.token ?? '';
    });
    if (!page.more) return;
  }
}

/** renew gets the messages that take the place of those on the screen, so that it is not empty for a moment. */
async function renew(d: SyncedDialog) {
  const newest = await call('Messages.History', { conversation_id: d.dialog!.conversation_id!, limit: pageSize }).catch(
    (no: ApiError) => {
      if (no.passing) throw no;
    },
  );
  [d.reset, d.events] = [true, newest?.events];
  anew = true; // What has happened meanwhile comes with the next round.
}

/** firstScreen asks for the top of the list alone, for who has never been here. */
async function firstScreen() {
  const page = await call('Dialogs.List', { pinned_first: true, people: true, limit: 30 });
  batch(() => {
    replacePeople(page.people);
    dialogs.value = new Map((page.dialogs ?? []).map((d) => [d.conversation_id!, d]));
  });
}

function reset() {
  dialogs.value = new Map();
  for (const log of allLogs()) log.value = empty;
}

const settings: Record<string, 'hidden' | 'archived' | 'muted_until'> = {
  'Dialogs.SetHidden': 'hidden',
  'Dialogs.SetArchived': 'archived',
  'Dialogs.SetMuted': 'muted_until',
};

function synced({ dialog: item, left, reset, more, through = 0, events = [], hidden = [] }: SyncedDialog) {
  const id = item!.conversation_id!;
  if (left) return dropConversation(id);
  for (const { method, request } of outbox.value) {
    // What the person has just set stays.
    const name = settings[method];
    if (name && request.conversation_id === id)
      item!.settings = { ...item!.settings, [name]: (dialogs.value.get(id) ?? item!).settings?.[name] };
  }
  const { untold = 0 } = dialogs.value.get(id) ?? {};
  const newer = meanwhile.flatMap(([conversation, event]) =>
    conversation === id && event.seq! > through ? [event] : [],
  );
  dialogs.value = new Map(dialogs.value).set(
    id,
    newer.reduce((d, event) => dialog.applyEvent(d, event, me.value), item!),
  );
  if (item!.info?.type !== 'TRIBE') {
    // Its posts are asked for each time.
    if (reset || more) replaceLog(id, { ...fromPage({ events }), before: true });
    else changeLog(id, (part) => events.reduce(applyEvent, part));
    changeLog(id, (part) => without(newer.reduce(applyEvent, part), hidden));
  }
  if (untold) updateDialog(id, (d) => ({ ...dialog.readTo(d, untold, log(id).value, me.value), untold }));
}

/** dropConversation drops what this device has of a conversation that the person has left. */
export function dropConversation(conversation: number) {
  const rest = new Map(dialogs.value);
  rest.delete(conversation);
  dialogs.value = rest;
  log(conversation).value = empty;
}

/** settled turns what the server has acknowledged into what everybody sees, before its event comes. */
function settled(sent: OutboxItem, reply: unknown) {
  const conversation = sent.request.conversation_id;
  const content = contentOf(sent);
  if (
    !content ||
    !conversation ||
    !dialogs.value.has(conversation) ||
    dialogs.value.get(conversation)!.info?.type === 'TRIBE'
  )
    return; // Comments and the posts of tribes are in no log here.
  const { seq, at } = reply as { seq: number; at: number };
  const { reply: to, auto_delete_seconds } = (sent as OutboxItem<'Messages.Send'>).request;
  const there = log(conversation);
  const body: MessageSent = {
    content,
    ...(auto_delete_seconds && { auto_delete_seconds }),
    ...(to && { reply_to: to.seq, quote_offset: to.quote_offset, quote_length: to.quote_length }),
  };
  if (lacks(there.value, seq) && seq > (dialogs.value.get(conversation)!.state?.head ?? 0)) {
    // An older one may be deleted, or stand before a gap.
    there.value = put(there.value, { type: 'MessageSent', seq, at, by: me.value, body } as Message);
  }
}

/** edited are the messages that have to be asked for. However many a conversation has, it has one turn among the others. */
const edited = new Map<number, Set<number>>();

function doubtText(conversation: number, seq: number) {
  if (dialogs.value.get(conversation)?.state?.last?.seq === seq) scheduleSync();
  const kept = (seq: number) =>
    log(conversation).value.rows.some((r) => r.seq === seq || (isMessage(r) && r.body.reply_to === seq));
  const here = (seq: number) => visited.has(conversation) || kept(seq); // The screen may have an older part.
  if (!here(seq)) return;
  const seqs = (edited.get(conversation) ?? new Set()).add(seq);
  edited.set(conversation, seqs);
  throttled(function next() {
    const first = [...seqs].find(kept) ?? [...seqs][0];
    if (first === undefined) return;
    seqs.delete(first);
    if (here(first))
      again(conversation, first).catch((no: ApiError) => {
        if (no.passing) setTimeout(doubtText, askAgain, conversation, first);
      });
    if (seqs.size) queueMicrotask(() => throttled(next, seqs));
  }, seqs);
}

/** again asks for one message, whose event did not say what it says now. */
async function again(conversation: number, seq: number) {
  const { events = [] } = await call('Messages.History', { conversation_id: conversation, around: seq, limit: 1 });
  const message = find(fromPage({ events }), seq)?.body;
  if (!message || find(log(conversation).value, seq)?.body.revoked) return;
  const edit = { type: 'MessageEdited', seq: 0, body: { seq, message } } as Event;
  changeLog(conversation, (part) => applyEvent(part, edit));
  tell(edit, conversation);
}

/** unknown are the people of whom nobody could be asked without a connection. */
const unknown: string[] = [];

/** fetchProfiles asks how people are now. Who shares a group with them may see more there. */
export async function fetchProfiles(ids: readonly string[], conversation_id?: number) {
  for (let i = 0; i < ids.length; i += 50) {
    const some = ids.slice(i, i + 50);
    try {
      replacePeople((await call('People.Get', { user_ids: some, conversation_id })).people);
    } catch {
      unknown.push(...some);
    }
  }
}

/** DetachedLog part of a log is where a jump has led, if the newest part does not go back to there. */
export type DetachedLog = Signal<Log | undefined>;

/** visited are the conversations on the screen. */
const visited = new Map<number, DetachedLog | undefined>();

/** changeLog changes all that this device has of a log: the newest part, and an old one. */
function changeLog(conversation: number, how: (part: Log) => Log) {
  for (const part of [log(conversation), visited.get(conversation)]) if (part?.value) part.value = how(part.value);
}

/** replaceLog gives up all that this device has of a log for a newest part. The screen asks again for what it shows. */
function replaceLog(conversation: number, newest: Log) {
  const old = visited.get(conversation);
  if (old) old.value = undefined;
  log(conversation).value = newest;
}

/** trackConversation keeps the newest part of a conversation up to date while it is on the screen, and an old one. */
export function trackConversation(conversation: number, old?: DetachedLog): () => void {
  const refresh = () =>
    call('Messages.History', { conversation_id: conversation, limit: pageSize }).then(
      (newest) => {
        log(conversation).value = mergeLatest(log(conversation).value, newest);
      },
      () => {},
    ); // Offline: what is kept is shown.
  const there = log(conversation).value;
  if (there.before && there.rows.length < pageSize) void refresh();
  visited.set(conversation, old);
  const stop = dialogs.value.get(conversation)?.info?.large ? watch(conversation, listener, refresh) : undefined;
  if (stop && connected.value) {
    catchingUp.value = true;
    scheduleSync();
  } // Nobody has told this device what was written and deleted there.
  return () => {
    if (visited.get(conversation) === old) visited.delete(conversation);
    stop?.();
  };
}

/** invalidate makes the screens of a tribe or a page ask again for what they show. */
export const invalidate = (conversation: number) => tell({ type: 'AccessChanged', body: {} } as Event, conversation);

/** watchConversation hears a large tribe, or the comments on a post, until the returned function is called. AccessChanged says that something may have been missed. */
export const watchConversation = (conversation: number) =>
  watch(conversation, listener, () => invalidate(conversation));

/** pageSize is how many messages are loaded at a time. */
export const pageSize = 60;
