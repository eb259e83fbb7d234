// Keeps client state in sync with the server. On startup it shows cached data, fetches the changes since
// the last sync, and then applies live events.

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
  encryption,
  hasEngineStore,
  isEncrypted,
  isQuiet,
  localDialogs,
  markEncrypted,
  withLocal,
  withoutContent,
  type LocalDialog,
} from './encrypted.ts';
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

/** The Dialogs.Sync cursor. The client has applied all changes up to it. */
const token = signal('');

/** hasSynced reports whether the chat list has been loaded at least once. */
export const hasSynced = () => Boolean(token.value);

/** startSync loads the cached state and connects to the server. */
export async function startSync(session: Session) {
  me.value = session.user;
  openDatabase(session.tenant, session.user);
  hasEngineStore();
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
  setInterval(endMutes, 1000);
  droppedCount.value = (kept.get('warned') as number | undefined) ?? 0;
  token.value = (kept.get('token') as string) ?? '';
  autosave('token', () => token.value);
  autosave('dialogs', () => [...dialogs.value.values()].filter((d) => d.conversation_id! > 0).map((d) => withLocal(d)));
  autosave('people', knownPeople);
  setPersonLoader((ids) => void fetchProfiles(ids));
  await restore(settled);
  setInterval(() => {
    if (connected.value && [...dialogs.value.values()].some((d) => d.info?.large)) scheduleSync();
  }, pollInterval);
  connect(session.token, listener);
}

/**
 * expire deletes disappearing messages by the device's clock while offline. When online, the server sends
 * expiry events.
 */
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

/** endMutes clears expired mutes, so that the views update. The server sends no event for them. */
function endMutes() {
  for (const [id, d] of dialogs.value)
    if (d.settings?.muted_until && !dialog.isMuted(d))
      updateDialog(id, () => ({ ...d, settings: { ...d.settings, muted_until: 0 } }));
}

/** Polling interval in ms for large conversations, which push events only while open. */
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
  behind() {
    scheduleSync();
    encryption.behind();
  },
};

/** SyncEvent is the value passed to onEvent listeners: a server event or a Connected notification. */
export type SyncEvent = (Event & { conversation?: number }) | { type: 'Connected'; conversation?: number };
const hearers = new Set<(event: SyncEvent) => void>();

/** onEvent subscribes to all events, signals and reconnects. It returns a function that unsubscribes. */
export function onEvent(what: (event: SyncEvent) => void): () => void {
  hearers.add(what);
  return () => hearers.delete(what);
}
const tell = (event: Event, conversation?: number) => {
  for (const hear of hearers) hear({ ...event, conversation });
};

/** happened applies a conversation event to its log and dialog, and notifies listeners. */
function happened(conversation: number, event: Event) {
  if (event.type === 'MessageSent' && event.body.content?.encrypted) markEncrypted(conversation);
  if (isEncrypted(conversation)) return happenedEncrypted(conversation, event);
  if (running) meanwhile.push([conversation, event]);
  batch(() => {
    const there = log(conversation);
    const overtaken =
      event.type === 'MessageSent' &&
      event.seq! <= (dialogs.value.get(conversation)?.state?.head ?? 0) &&
      beginsAfter(there.value, event.seq!); // A sync has already moved the log past this message.
    if (!overtaken)
      changeLog(conversation, (part) =>
        keepNewest(applyEvent(part, event), visited.has(conversation) ? Infinity : 4 * pageSize),
      );
    updateDialog(conversation, (d) => dialog.applyEvent(d, event, me.value));
    tell(event, conversation);
  });
  if (event.type === 'MessageEdited' && !event.body.message) doubtText(conversation, event.body.seq!);
  if (touchesList.has(event.type) || (event.type === 'Stub' && !dialogs.value.get(conversation)?.info?.large))
    scheduleSync(); // A Stub needs a sync to learn whether the user can see the post.
}

/** happenedEncrypted updates an encrypted conversation's dialog. Only the engine may change its log. */
function happenedEncrypted(conversation: number, event: Event) {
  encryption.hear(event, conversation);
  const changesLog = /^Messages?(Sent|Edited|Revoked|Expired)$/.test(event.type);
  const isNew = event.type === 'MessageSent' && !isQuiet(event);
  const counted = isNew ? withoutContent(event) : ({ type: 'Hole', seq: event.seq, body: {} } as Event);
  if (running) meanwhile.push([conversation, counted]);
  updateDialog(conversation, (d) => withLocal(dialog.applyEvent(d, counted, me.value), localDialogs.get(conversation)));
  if (!changesLog) tell(event, conversation);
  if (touchesList.has(event.type)) scheduleSync();
}

/** applyDecrypted applies an event from the encryption engine to a log, and notifies listeners. */
export function applyDecrypted(conversation: number, event: Event) {
  changeLog(conversation, (part) =>
    event.type === 'MessageSent' && part.rows.length && beginsAfter(part, event.seq)
      ? part
      : keepNewest(applyEvent(part, event), visited.has(conversation) ? Infinity : 4 * pageSize),
  );
  tell(event, conversation);
}

/** showLocalDialog shows the engine's state of a chat in the chat list. A secret chat without one is removed. */
export function showLocalDialog(id: number, local: LocalDialog | undefined) {
  if (local) localDialogs.set(id, local);
  else localDialogs.delete(id);
  const old = dialogs.value.get(id);
  if (local?.dialog) {
    const next = withLocal(local.dialog, local);
    const { untold = 0 } = old ?? {};
    dialogs.value = new Map(dialogs.value).set(id, dialog.readTo(next, untold, log(id).value, me.value));
  } else if (old && id < 0) dropConversation(id);
  else updateDialog(id, (d) => withLocal(d, local));
}

/** reloadLog reads an encrypted chat's latest messages again if it is open, and otherwise discards them. */
export function reloadLog(id: number) {
  if (!visited.has(id)) return replaceLog(id, empty);
  const during: Event[] = [];
  const stop = onEvent((event) => event.conversation === id && during.push(event as Event));
  call('Messages.History', { conversation_id: id, limit: pageSize })
    .then((page) => replaceLog(id, during.reduce(applyEvent, fromPage(page))))
    .catch(() => {}) // The engine restarts after a failure, which reloads the log again.
    .finally(stop);
}

/** Event types that trigger a sync of the chat list. */
const touchesList = new Set<Event['type']>([
  'DialogJoined',
  'DialogLeft',
  'DialogChanged',
  'MessagesHidden',
  'Mentioned',
  'MessageRevoked',
  'MessagesExpired',
  'GroupChanged',
  'GroupPhotoChanged',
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

/** own handles an event from the user's personal log. */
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
    ); // Without a user ID, refetch all cards.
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
    if (read && seq > (dialogs.value.get(conversation)?.state?.read ?? 0)) scheduleSync(); // Read on another device: fetch the new unread count.
    return;
  }
  const mark = read ? 'peer_read' : 'peer_delivered';
  updateDialog(conversation, (d) => ({ ...d, state: { ...d.state, [mark]: Math.max(seq, d.state?.[mark] ?? 0) } }));
}

// biome-ignore lint/correctness/noUnusedVariables: `||=` reads it
let waiting = 0;

/** scheduleSync requests a sync. Calls within 150 ms are coalesced. */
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

/**
 * catchingUp is true while the client is fetching missed events. It resets when the sync completes or is
 * abandoned.
 */
export const catchingUp = signal(false);

/** Events received during the running sync. They are reapplied after each page, which may predate them. */
let meanwhile: [conversation: number, event: Event][] = [];

/** Retry delay after a transient error, in ms. */
const askAgain = 5000;

/** synchronize fetches all missed changes. If a sync is already running, it schedules another pass. */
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
      else catchingUp.value = false; // The next connection resumes from the current token.
    } finally {
      running = undefined;
      meanwhile = [];
    }
  })());
}

async function pages() {
  if (!token.value && !dialogs.value.size) await firstScreen();
  for (let lost = false; ; ) {
    // `lost` is set once the server signals a reset, which invalidates the whole cache.
    const page = await call('Dialogs.Sync', { token: token.value, people: true });
    lost ||= Boolean(page.reset);
    for (const d of page.dialogs ?? [])
      if ((d.reset || lost) && visited.has(d.dialog!.conversation_id!) && !d.dialog!.info?.encrypted) await renew(d);
    batch(() => {
      if (page.reset) reset();
      replacePeople(page.people);
      for (const d of page.dialogs ?? []) synced(d);
      token.value = page.token ?? '';
    });
    if (!page.more) return;
  }
}

/** renew prefetches an open chat's latest messages before a reset, so that the chat does not flash empty. */
async function renew(d: SyncedDialog) {
  const newest = await call('Messages.History', { conversation_id: d.dialog!.conversation_id!, limit: pageSize }).catch(
    (no: ApiError) => {
      if (no.passing) throw no;
    },
  );
  [d.reset, d.events] = [true, newest?.events];
  anew = true; // Sync again to pick up changes made during this fetch.
}

/**
 * firstScreen fetches the top of the chat list, so that a new device can render before its full sync
 * completes.
 */
async function firstScreen() {
  const page = await call('Dialogs.List', { pinned_first: true, people: true, limit: 30 });
  batch(() => {
    replacePeople(page.people);
    const listed = (page.dialogs ?? []).map((d) => withLocal(d, localDialogs.get(d.conversation_id!)));
    dialogs.value = new Map([...secretChats(), ...listed.map((d) => [d.conversation_id!, d] as const)]);
  });
}

const secretChats = () => [...dialogs.value].filter(([id]) => id < 0);

function reset() {
  dialogs.value = new Map(secretChats());
  for (const [id, log] of allLogs()) if (!isEncrypted(id)) log.value = empty;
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
    // Preserve settings changes that are still in the outbox.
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
    withLocal(
      newer.reduce((d, event) => dialog.applyEvent(d, event, me.value), item!),
      localDialogs.get(id),
    ),
  );
  if (isEncrypted(id)) {
    if (reset || more || events.length) encryption.behind(); // In case its live events were missed.
  } else if (item!.info?.type !== 'TRIBE') {
    // Tribes are skipped because their posts are always fetched on demand.
    if (reset || more) replaceLog(id, { ...fromPage({ events }), before: true });
    else changeLog(id, (part) => events.reduce(applyEvent, part));
    changeLog(id, (part) => without(newer.reduce(applyEvent, part), hidden));
  }
  if (untold) updateDialog(id, (d) => ({ ...dialog.readTo(d, untold, log(id).value, me.value), untold }));
}

/** dropConversation removes a conversation's dialog and cached messages. */
export function dropConversation(conversation: number) {
  const rest = new Map(dialogs.value);
  rest.delete(conversation);
  dialogs.value = rest;
  log(conversation).value = empty;
}

/** settled adds an acknowledged message to the log without waiting for its event. */
function settled(sent: OutboxItem, reply: unknown) {
  const conversation = sent.request.conversation_id;
  const content = contentOf(sent);
  if (
    !content ||
    !conversation ||
    !dialogs.value.has(conversation) ||
    isEncrypted(conversation) ||
    dialogs.value.get(conversation)!.info?.type === 'TRIBE'
  )
    return; // Comments and tribe posts are not cached in logs.
  const { seq, at } = reply as { seq: number; at: number };
  const { reply: to, auto_delete_seconds, via } = (sent as OutboxItem<'Messages.Send'>).request;
  const there = log(conversation);
  const body: MessageSent = {
    content,
    ...(auto_delete_seconds && { auto_delete_seconds }),
    ...(via && { via_bot: via.bot_id, markup: { ...via.markup, bot_id: via.bot_id } }),
    ...(to && { reply_to: to.seq, quote_offset: to.quote_offset, quote_length: to.quote_length }),
  };
  if (lacks(there.value, seq) && seq > (dialogs.value.get(conversation)!.state?.head ?? 0)) {
    // Insert only past the head. An older message could be deleted already, or leave a gap in the log.
    there.value = put(there.value, { type: 'MessageSent', seq, at, by: me.value, body } as Message);
  }
}

/**
 * Seqs of edited messages to refetch, by conversation. Each conversation uses one throttle slot, so it
 * cannot starve other requests.
 */
const edited = new Map<number, Set<number>>();

function doubtText(conversation: number, seq: number) {
  if (dialogs.value.get(conversation)?.state?.last?.seq === seq) scheduleSync();
  const kept = (seq: number) =>
    log(conversation).value.rows.some((r) => r.seq === seq || (isMessage(r) && r.body.reply_to === seq));
  const here = (seq: number) => visited.has(conversation) || kept(seq); // An open chat may be showing older history.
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

/** again refetches a message whose edit event did not include the new content. */
async function again(conversation: number, seq: number) {
  const { events = [] } = await call('Messages.History', { conversation_id: conversation, around: seq, limit: 1 });
  const message = find(fromPage({ events }), seq)?.body;
  if (!message || find(log(conversation).value, seq)?.body.revoked) return;
  const edit = { type: 'MessageEdited', seq: 0, body: { seq, message } } as Event;
  changeLog(conversation, (part) => applyEvent(part, edit));
  tell(edit, conversation);
}

/** IDs of users whose cards failed to load. They are retried on reconnect. */
const unknown: string[] = [];

/** fetchProfiles refetches users' cards. Passing a shared conversation may grant access to more fields. */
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

/**
 * DetachedLog holds the older history shown after a jump, while there is a gap between it and the main
 * log.
 */
export type DetachedLog = Signal<Log | undefined>;

/** The open conversations and their detached logs. */
const visited = new Map<number, DetachedLog | undefined>();

/** changeLog applies a change to a conversation's main log and its detached log. */
function changeLog(conversation: number, how: (part: Log) => Log) {
  for (const part of [log(conversation), visited.get(conversation)]) if (part?.value) part.value = how(part.value);
}

/**
 * replaceLog replaces the main log and discards the detached log. The view refetches any messages that it
 * still needs.
 */
function replaceLog(conversation: number, newest: Log) {
  const old = visited.get(conversation);
  if (old) old.value = undefined;
  log(conversation).value = newest;
}

/**
 * trackConversation keeps an open conversation's main and detached logs up to date. It returns a function
 * that stops tracking.
 */
export function trackConversation(conversation: number, old?: DetachedLog): () => void {
  const refresh = () =>
    call('Messages.History', { conversation_id: conversation, limit: pageSize }).then(
      (newest) => {
        log(conversation).value = mergeLatest(log(conversation).value, newest);
      },
      () => {},
    ); // Offline: keep the cached messages.
  const there = log(conversation).value;
  if (there.before && there.rows.length < pageSize) void refresh();
  visited.set(conversation, old);
  const stop = dialogs.value.get(conversation)?.info?.large ? watch(conversation, listener, refresh) : undefined;
  if (stop && connected.value) {
    catchingUp.value = true;
    scheduleSync();
  } // Large conversations push no events while closed, so catch up.
  return () => {
    if (visited.get(conversation) === old) visited.delete(conversation);
    stop?.();
  };
}

/** invalidate makes the open views of a tribe or page refetch their data. */
export const invalidate = (conversation: number) => tell({ type: 'AccessChanged', body: {} } as Event, conversation);

/**
 * watchConversation subscribes to a large tribe or a comment thread, and returns a function that
 * unsubscribes. It emits AccessChanged when events may have been missed.
 */
export const watchConversation = (conversation: number) =>
  watch(conversation, listener, () => invalidate(conversation));

/** pageSize is the number of messages per history request. */
export const pageSize = 60;
