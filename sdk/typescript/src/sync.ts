// Keeps client state in sync with the server. On startup it shows cached data, fetches the changes since
// the last sync, and then applies live events.

import { batch, signal } from '@preact/signals-core';
import type { Connection, Listener } from './connection.ts';
import type { Context } from './context.ts';
import * as dialog from './dialog.ts';
import { isConversationId } from './encrypted-pins.ts';
import type { KithError } from './errors.ts';
import {
  applyEvent,
  beginsAfter,
  empty,
  expired,
  find,
  fromPage,
  isMessage,
  lastSeq,
  mergeLatest,
  without,
  type Log,
  type Message,
} from './log.ts';
import type { OutboxQueue } from './outbox-queue.ts';
import type { People, Person } from './people.ts';
import { isQuiet, withoutContent, type DetachedLog, type Store, type StoredLog } from './store.ts';
import { retryDelay } from './timers.ts';
import type { Event, SyncedDialog } from './types.ts';

/** SyncEvent is the value passed to onEvent listeners: a server event or a Connected notification. */
export type SyncEvent = (Event & { conversation?: number }) | { type: 'Connected'; conversation?: number };

/** pageSize is the number of messages per history request. */
export const pageSize = 60;

/** Polling interval in ms for large conversations, which push events only while open. */
const pollInterval = 60_000;

/** How often to check for expired messages and mutes, in ms. */
const expiryInterval = 1000;

/** How long to collect sync triggers before syncing, in ms. */
const syncDelay = 150;

/** How long a new connection's sync may wait for the outbox, in ms. */
const maxOutboxWait = 2000;

/** The number of user cards that are persisted. */
const maxStoredPeople = 5000;

/** Event types that trigger a sync of the chat list. */
const syncTriggers = new Set<Event['type']>([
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

/** The dialog setting that each method changes. */
const settings: Record<string, 'hidden' | 'archived' | 'muted_until'> = {
  'Dialogs.SetHidden': 'hidden',
  'Dialogs.SetArchived': 'archived',
  'Dialogs.SetMuted': 'muted_until',
};

/** followsGap reports whether events are missing between `head` and `event`. */
const followsGap = (event: Event, head: number) =>
  ((event.type === 'Hole' && event.body.from) || event.seq!) > head + 1;

/** hasValidId rejects a dialog that would pose as a secret chat, or that could not be pinned as encrypted. */
const hasValidId = (d?: dialog.Dialog) => isConversationId(d?.conversation_id);

/** isAboutOtherMembers matches the events that only the encryption engine may report for its chats. */
const isAboutOtherMembers = ({ type, body }: Event, me: string) =>
  type === 'MembersJoined' ||
  ((type === 'MemberJoined' || type === 'MemberLeft' || type === 'MemberRemoved') && body.user_id !== me);

/** isTrustedInEncryptedChat reports whether listeners may receive a server's event for an encrypted chat. */
const isTrustedInEncryptedChat = (event: Event, me: string) =>
  !/^Messages?(Sent|Edited|Revoked|Expired)$/.test(event.type) && !isAboutOtherMembers(event, me);

/** forUnreadCount reduces an encrypted chat's event to what its dialog needs. */
function forUnreadCount(event: Event): Event {
  const isNew = event.type === 'MessageSent' && !isQuiet(event) && dialog.canBeUnread(event.body);
  return isNew ? withoutContent(event) : ({ type: 'Hole', seq: event.seq, body: {} } as Event);
}

/** lacksContent matches the live events whose content must be fetched. */
const lacksContent = (event: Event) => event.type === 'Stub' || (event.type === 'MessageEdited' && !event.body.message);

/** applyToDialog applies a live event, and advances `appliedThrough` if nothing is missing. */
function applyToDialog(d: dialog.Dialog, event: Event, me: string, people: People): dialog.Dialog {
  const isBlocked =
    event.type === 'MessageSent' &&
    dialog.countsAsMention(event.body, me, true) &&
    Boolean(people.person(event.by ?? '').blocked);
  const next = dialog.applyEvent(d, event, me, isBlocked);
  const { appliedThrough = Infinity } = d;
  const isNext = event.seq! > appliedThrough && !followsGap(event, appliedThrough);
  return isNext && !lacksContent(event) ? { ...next, appliedThrough: event.seq } : next;
}

/** applyInRange is like applyEvent, but skips a message that is older than the cached range. */
const applyInRange = (log: Log, event: Event) =>
  event.type === 'MessageSent' && log.rows.length && beginsAfter(log, event.seq) ? log : applyEvent(log, event);

export type Sync = ReturnType<typeof createSync>;

export function createSync(ctx: Context, connection: Connection, store: Store, people: People, outbox: OutboxQueue) {
  const { autosave, encrypted, hooks, strictOrder, timers } = ctx;
  const { throttled } = ctx.throttle;
  const { call, connected, watch } = connection;
  const { me, dialogs, localDialogs, openChats, updateDialog, dropConversation, withLocal, showLocalDialog } = store;
  const { log, changeLog, replaceLog, trim } = store;
  const { fetchProfiles, knownPeople, replacePeople } = people;
  const apply = strictOrder ? applyInRange : applyEvent;
  const headOf = (conversation: number) => dialogs.value.get(conversation)?.state?.head ?? 0;

  /** hasCiphertext reports whether a conversation's events arrive encrypted. The native engine decrypts them first. */
  const hasCiphertext = (conversation: number) => !hooks.native && encrypted.has(conversation);

  /** The Dialogs.Sync cursor. The client has applied all changes up to it. */
  const token = signal('');

  /** paging is true if the token continues a sync that has more pages. */
  const paging = signal(false);

  /** The seq of the last event that was passed to the listeners, by conversation. */
  const reported = new Map<number, number>();

  /** hasFetchedPage is true once a sync has answered on the current connection. */
  let hasFetchedPage = false;
  connected.subscribe(() => (hasFetchedPage = false));
  const awaitsEpoch = () => !ctx.epoch.peek() && Boolean(token.peek()) && !hasFetchedPage;
  outbox.policy.awaitsEpoch = awaitsEpoch;

  /** The listeners that run when the server has invalidated the whole cache, as after a restore. */
  const resetListeners = new Set<() => void>();

  /** positionOf returns the seq that a conversation's next event must follow. It is 0 for an unknown conversation. */
  function positionOf(conversation: number): number {
    const d = dialogs.value.get(conversation);
    return d ? Math.max(d.appliedThrough ?? headOf(conversation), reported.get(conversation) ?? 0) : 0;
  }

  /** hasSynced reports whether the chat list has been loaded at least once. */
  const hasSynced = () => Boolean(token.value);

  /** load shows the values that autosave has persisted, and starts the periodic work. */
  function load(cache: ReadonlyMap<string, unknown>) {
    batch(() => {
      dialogs.value = new Map(((cache.get('dialogs') as dialog.Dialog[]) ?? []).map((d) => [d.conversation_id!, d]));
      people.updatePeople((cache.get('people') as Person[]) ?? [], true);
      for (const [key, value] of cache)
        if (key.startsWith('log:')) store.loadLog(Number(key.slice(4)), value as StoredLog);
    });
    token.value = (cache.get('token') as string) ?? '';
    paging.value = Boolean(cache.get('paging'));
    ctx.epoch.value = (cache.get('epoch') as string) ?? '';
    autosave('epoch', () => ctx.epoch.value || undefined);
    autosave('token', () => token.value);
    autosave('paging', () => paging.value || undefined);
    autosave('dialogs', () =>
      [...dialogs.value.values()].filter((d) => d.conversation_id! > 0 && !d.former).map((d) => withLocal(d)),
    );
    autosave('people', () => knownPeople().slice(0, maxStoredPeople));
    expire();
    timers.every(expiryInterval, expire);
    timers.every(expiryInterval, endMutes);
    timers.every(pollInterval, () => {
      if (connected.value && [...dialogs.value.values()].some((d) => d.info?.large)) scheduleSync();
    });
  }

  /**
   * expire deletes disappearing messages by the estimated server time while offline. When online, the server
   * sends expiry events.
   */
  function expire() {
    if (connected.value) return;
    const now = ctx.serverNow();
    for (const [id, d] of dialogs.value) {
      const rows = store.logs.get(id)?.value.rows ?? [];
      const preview = { ...empty, rows: d.state?.last ? [d.state.last as Message] : [] };
      const gone = expired([...rows, ...preview.rows, ...(openChats.get(id)?.value?.rows ?? [])], now);
      if (!gone.length) continue;
      changeLog(id, (part) => without(part, gone));
      updateDialog(id, () => ({
        ...d,
        state: { ...d.state, last: without(preview, gone).rows[0] ?? log(id).value.rows.findLast(isMessage) },
      }));
      for (const seq of new Set(gone))
        emit({ type: 'MessagesExpired', seq: 0, at: now, body: { from: seq, through: seq } }, id);
    }
  }

  /** endMutes clears expired mutes, so that the views update. The server sends no event for them. */
  function endMutes() {
    for (const [id, d] of dialogs.value)
      if (d.settings?.muted_until && !dialog.isMuted(d, ctx.serverNow()))
        updateDialog(id, () => ({ ...d, settings: { ...d.settings, muted_until: 0 } }));
  }

  /** listener handles what the connection receives. The native engine's host intercepts `event` and `signal`. */
  const listener: Listener = {
    event: (channel, event) =>
      channel.startsWith('c:') ? onChatEvent(Number(channel.slice(2)), event) : onUserEvent(event),
    signal: onSignal,
    connected() {
      catchingUp.value = true;
      void people.retryFailed();
      emit({ type: 'Connected' });
      if (outbox.policy.sendBeforeSync && outbox.hasSendable() && !awaitsEpoch()) void syncAfterOutbox();
      else syncAfter(0, synchronize);
      hooks.onMissedEvents?.();
    },
    subscribed(conversation) {
      const d = dialogs.value.get(conversation);
      if (!d || d.info?.large) onChannelsChanged(); // The conversation is new, or has become small.
    },
    unsubscribed: onChannelsChanged,
  };

  function onChannelsChanged() {
    scheduleSync();
    hooks.onMissedEvents?.();
  }

  /** connect opens the connection, and syncs after each reconnect. */
  const connect = (accessToken: string) => connection.connect(accessToken, listener);

  const listeners = new Set<(event: SyncEvent) => void>();

  /**
   * onEvent subscribes to all events, signals and reconnects. It returns a function that unsubscribes. A chat's events
   * arrive once and in order, live or from a sync. AccessChanged replaces the events that a sync omits.
   */
  function onEvent(listen: (event: SyncEvent) => void): () => void {
    listeners.add(listen);
    return () => listeners.delete(listen);
  }

  function emit(event: SyncEvent, conversation?: number) {
    for (const listen of listeners) {
      try {
        listen({ ...event, conversation });
      } catch (error) {
        ctx.onError(error);
      }
    }
  }

  /** report passes an event from a conversation's log to the listeners, unless they have received it. */
  function report(conversation: number, event: Event) {
    if (dialogs.value.has(conversation) && event.seq! <= (reported.get(conversation) ?? 0)) return;
    if (event.seq) reported.set(conversation, event.seq);
    if (!hasCiphertext(conversation) || isTrustedInEncryptedChat(event, me.value)) emit(event, conversation);
  }

  /** onChatEvent applies a live event, and notifies listeners. After a gap, the sync notifies them instead. */
  function onChatEvent(conversation: number, event: Event) {
    if (threads.has(conversation)) return onThreadEvent(conversation, event);
    if (event.type === 'MessageSent' && event.body.content?.encrypted) encrypted.add(conversation);
    if (running) eventsDuringSync.push([conversation, event]);
    const isEarly = dialogs.value.has(conversation) && followsGap(event, positionOf(conversation));
    batch(() => {
      if (hasCiphertext(conversation)) applyEncrypted(conversation, event);
      else applyPlain(conversation, event);
      if (isEarly) scheduleSync();
      else report(conversation, event);
    });
  }

  /** applyPlain applies a live event to an unencrypted conversation's log and dialog. */
  function applyPlain(conversation: number, event: Event) {
    // An old seq is either a replay, or was reassigned by a restored server. The sync covers both.
    if (strictOrder && catchingUp.value && event.seq! <= positionOf(conversation)) return;
    if (strictOrder && followsGap(event, positionOf(conversation))) return scheduleSync();
    const current = log(conversation);
    const overtaken =
      event.type === 'MessageSent' && event.seq! <= headOf(conversation) && beginsAfter(current.value, event.seq!); // A sync has already moved the log past this message.
    if (!overtaken) changeLog(conversation, (part) => trim(conversation, apply(part, event)));
    updateDialog(conversation, (d) => applyToDialog(d, event, me.value, people));
    if (event.type === 'MessageEdited' && !event.body.message) refetchEdited(conversation, event.body.seq!);
    if (syncTriggers.has(event.type) || (event.type === 'Stub' && !dialogs.value.get(conversation)?.info?.large))
      scheduleSync(); // A Stub needs a sync to learn whether the user can see the post.
  }

  /** applyEncrypted updates an encrypted conversation's dialog. Only the engine may change its log. */
  function applyEncrypted(conversation: number, event: Event) {
    hooks.onEncryptedEvent?.(event, conversation);
    updateDialog(conversation, (d) =>
      withLocal(applyToDialog(d, forUnreadCount(event), me.value, people), localDialogs.get(conversation)),
    );
    if (syncTriggers.has(event.type)) scheduleSync();
  }

  /** applyDecrypted applies an event from the encryption engine to a log, and notifies listeners. */
  function applyDecrypted(conversation: number, event: Event) {
    changeLog(conversation, (part) => trim(conversation, applyInRange(part, event)));
    emit(event, conversation);
  }

  /** reloadLog reads an encrypted chat's latest messages again if it is open, and otherwise discards them. */
  function reloadLog(id: number) {
    if (!openChats.has(id)) return replaceLog(id, empty);
    const during: Event[] = [];
    const stop = onEvent((event) => event.conversation === id && during.push(event as Event));
    call('Messages.History', { conversation_id: id, limit: pageSize })
      .then((page) => replaceLog(id, during.reduce(applyEvent, fromPage(page))))
      .catch(() => {}) // The engine restarts after a failure, which reloads the log again.
      .finally(stop);
  }

  /** onUserEvent handles an event from the user's personal log. */
  function onUserEvent(event: Event) {
    emit(event);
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
    if (syncTriggers.has(event.type)) scheduleSync();
  }

  function onSignal(event: Event) {
    const conversation = event.channel ? Number(event.channel.slice(2)) : undefined;
    emit(event, conversation);
    if (event.type === 'OwnRightsChanged') scheduleSync();
    if (event.type === 'AccessChanged' && threads.has(conversation ?? 0)) void reloadThread(conversation!);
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

  let cancelScheduled: (() => void) | undefined;

  /** scheduleSync requests a sync. Calls in quick succession are coalesced. */
  function scheduleSync() {
    if (!cancelScheduled) syncAfter(token.value ? syncDelay : 0, () => throttled(synchronize));
  }

  /** syncAfter replaces the scheduled sync. */
  function syncAfter(delay: number, start: () => unknown) {
    cancelScheduled?.();
    cancelScheduled = timers.after(delay, () => {
      cancelScheduled = undefined;
      if (connected.value) start();
      else catchingUp.value = false; // The next connection syncs.
    });
  }

  /** syncAfterOutbox syncs once the outbox has been sent, or after maxOutboxWait. */
  async function syncAfterOutbox() {
    syncAfter(maxOutboxWait, synchronize);
    const scheduled = cancelScheduled;
    await timers.until(() => !outbox.hasSendable(), maxOutboxWait);
    if (cancelScheduled === scheduled) syncAfter(0, synchronize);
  }

  let running: Promise<void> | undefined;
  let syncRequested = false;

  /**
   * catchingUp is true while the client is fetching missed events. It resets when the sync completes or is
   * abandoned.
   */
  const catchingUp = signal(false);

  /** Events received during the running sync. They are reapplied after each page, which may predate them. */
  let eventsDuringSync: [conversation: number, event: Event][] = [];

  /** Retry delay after a transient error, in ms. */
  const retryAfter = Math.min(5000, ctx.backoff?.max ?? Infinity);

  /** hasUnavailableChats is true if the latest sync skipped chats, because a part of the cluster is down. */
  const hasUnavailableChats = signal(false);

  /** inBackground is true while the client connects only to send. It then does not retry a partial sync. */
  const inBackground = signal(false);

  let partialRetries = 0;
  let cancelPartialRetry: (() => void) | undefined;

  outbox.policy.onUnreachable = () => {
    if (!hasUnavailableChats.value) scheduleSync();
  };

  /** setPartial records how a sync ended. After a partial one, it syncs again with backoff. */
  function setPartial(partial: boolean) {
    if (hasUnavailableChats.value && !partial) hooks.onMissedEvents?.(); // The encryption engine has its own token.
    hasUnavailableChats.value = partial;
    cancelPartialRetry?.();
    if (!partial) {
      partialRetries = 0;
      return;
    }
    cancelPartialRetry = timers.after(retryDelay(partialRetries, ctx.backoff), () => {
      partialRetries++;
      if (!inBackground.value) scheduleSync();
    });
  }

  /** synchronize fetches all missed changes. If a sync is already running, it schedules another pass. */
  function synchronize(): Promise<void> {
    syncRequested = true;
    return (running ??= (async () => {
      try {
        while (syncRequested) {
          syncRequested = false;
          if (paging.value) await fetchPages(); // An interrupted sync omits the changes since its first page.
          await fetchPages();
          catchingUp.value = false;
        }
      } catch (error) {
        if ((error as KithError).reason === 'invalid_sync_token' && token.value) {
          token.value = '';
          reset();
          scheduleSync();
        } else if ((error as KithError).retryable && connected.value) timers.after(retryAfter, scheduleSync);
        else catchingUp.value = false; // The next connection resumes from the current token.
      } finally {
        running = undefined;
        eventsDuringSync = [];
      }
    })());
  }

  async function fetchPages() {
    if (!token.value && !dialogs.value.size) await fetchFirstChats();
    let hasPrefetched = false;
    for (let wasReset = false; ;) {
      // `wasReset` is set once the server signals a reset, which invalidates the whole cache.
      const page = await call('Dialogs.Sync', { token: token.value, people: true });
      wasReset ||= Boolean(page.reset);
      for (const d of page.dialogs ?? [])
        if ((d.reset || wasReset) && openChats.has(d.dialog!.conversation_id!) && !d.dialog!.info?.encrypted) {
          await prefetchLatest(d);
          hasPrefetched = true;
        }
      const releasesOutbox = awaitsEpoch();
      hasFetchedPage = true;
      batch(() => {
        if (page.epoch) outbox.adoptEpoch(page.previous_epoch || page.epoch);
        ctx.epoch.value = page.epoch ?? '';
        if (page.reset) reset();
        replacePeople(page.people);
        for (const d of page.dialogs ?? []) applySynced({ ...d, reset: d.reset || wasReset });
        paging.value = Boolean(page.more);
        token.value = page.token ?? '';
      });
      if (releasesOutbox) outbox.resume();
      if (page.more) continue;
      // Pick up the changes made during a prefetch. A partial sync waits for its retry, which may repeat the reset.
      if (hasPrefetched && !page.partial) syncRequested = true;
      return setPartial(Boolean(page.partial));
    }
  }

  /** prefetchLatest prefetches an open chat's latest messages before a reset, so that the chat does not flash empty. */
  async function prefetchLatest(d: SyncedDialog) {
    const newest = await call('Messages.History', {
      conversation_id: d.dialog!.conversation_id!,
      limit: pageSize,
    }).catch((error: KithError) => {
      if (error.retryable) throw error;
    });
    [d.reset, d.events] = [true, newest?.events];
  }

  /**
   * fetchFirstChats fetches the top of the chat list, so that a new device can render before its full sync
   * completes.
   */
  async function fetchFirstChats() {
    const page = await call('Dialogs.List', { pinned_first: true, people: true, limit: 30 });
    batch(() => {
      replacePeople(page.people);
      const listed = (page.dialogs ?? [])
        .filter(hasValidId)
        .map((d) => withLocal(d, localDialogs.get(d.conversation_id!)));
      dialogs.value = new Map([...store.localOnly(), ...listed.map((d) => [d.conversation_id!, d] as const)]);
    });
  }

  function reset() {
    dialogs.value = new Map(store.localOnly());
    reported.clear();
    for (const id of store.logs.keys()) if (!encrypted.has(id)) store.clearLog(id);
    for (const listen of resetListeners) listen();
  }

  function applySynced({ dialog: item, left, reset, more, through = 0, events = [], hidden = [] }: SyncedDialog) {
    if (!hasValidId(item)) return;
    const id = item!.conversation_id!;
    if (left) return dropConversation(id);
    for (const { method, request } of outbox.items.value) {
      // Preserve settings changes that are still in the outbox.
      const name = settings[method];
      if (name && request.conversation_id === id)
        item!.settings = { ...item!.settings, [name]: (dialogs.value.get(id) ?? item!).settings?.[name] };
    }
    const { pendingRead = 0, appliedThrough = 0 } = dialogs.value.get(id) ?? {};
    const position = positionOf(id);
    const newer: Event[] = [];
    for (const [conversation, event] of eventsDuringSync) {
      if (conversation !== id || event.seq! <= through) continue;
      if (!strictOrder || hasCiphertext(id) || !followsGap(event, newer.at(-1)?.seq ?? through)) newer.push(event);
    }
    const skipsEvents = strictOrder && !events.length && through > headOf(id); // As a first sync does.
    // The events that `more` omits may have arrived live.
    const hasGap = reset || skipsEvents || (more && (!events[0] || followsGap(events[0], appliedThrough)));
    let synced: dialog.Dialog = { ...item, appliedThrough: through };
    for (const event of newer)
      synced = applyToDialog(synced, hasCiphertext(id) ? forUnreadCount(event) : event, me.value, people);
    dialogs.value = new Map(dialogs.value).set(id, withLocal(synced, localDialogs.get(id)));
    if (hasCiphertext(id)) {
      if (reset || more || events.length) hooks.onMissedEvents?.(); // In case its live events were missed.
    } else if (item!.info?.type !== 'TRIBE') {
      // Tribes are skipped because their posts are always fetched on demand.
      if (hasGap) replaceLog(id, { ...fromPage({ events }), before: true });
      else changeLog(id, (part) => trim(id, events.reduce(apply, part)));
      changeLog(id, (part) => without(newer.reduce(apply, part), hidden));
    }
    if (pendingRead)
      updateDialog(id, (d) => ({ ...dialog.readTo(d, pendingRead, log(id).value, me.value), pendingRead }));
    if (hasGap && (reset || more)) invalidate(id);
    // After a reset, `events` is a history page.
    for (const event of reset ? [] : events) if (event.seq! > position) report(id, event);
    for (const event of newer) if (!followsGap(event, positionOf(id))) report(id, event);
  }

  /**
   * Seqs of edited messages to refetch, by conversation. Each conversation uses one throttle slot, so it
   * cannot starve other requests.
   */
  const edited = new Map<number, Set<number>>();

  function refetchEdited(conversation: number, seq: number) {
    if (dialogs.value.get(conversation)?.state?.last?.seq === seq) scheduleSync();
    const isCached = (seq: number) =>
      log(conversation).value.rows.some((r) => r.seq === seq || (isMessage(r) && r.body.reply_to === seq));
    const isNeeded = (seq: number) => openChats.has(conversation) || isCached(seq); // An open chat may be showing older history.
    if (!isNeeded(seq)) return;
    const seqs = (edited.get(conversation) ?? new Set()).add(seq);
    edited.set(conversation, seqs);
    throttled(function next() {
      const first = [...seqs].find(isCached) ?? [...seqs][0];
      if (first === undefined) return;
      seqs.delete(first);
      if (isNeeded(first))
        refetchMessage(conversation, first).catch((error: KithError) => {
          if (error.retryable) timers.after(retryAfter, () => refetchEdited(conversation, first));
        });
      if (seqs.size) queueMicrotask(() => throttled(next, seqs));
    }, seqs);
  }

  /** refetchMessage refetches a message whose edit event did not include the new content. */
  async function refetchMessage(conversation: number, seq: number) {
    const { events = [] } = await call('Messages.History', { conversation_id: conversation, around: seq, limit: 1 });
    const message = find(fromPage({ events }), seq)?.body;
    if (!message || find(log(conversation).value, seq)?.body.revoked) return;
    const edit = { type: 'MessageEdited', seq: 0, body: { seq, message } } as Event;
    changeLog(conversation, (part) => applyEvent(part, edit));
    emit(edit, conversation);
  }

  const fetchLatest = (conversation: number) =>
    call('Messages.History', { conversation_id: conversation, limit: pageSize }).then(
      (newest) => {
        log(conversation).value = mergeLatest(log(conversation).value, newest);
      },
      () => {},
    ); // Offline: keep the cached messages.

  /**
   * trackConversation keeps an open conversation's main and detached logs up to date. It returns a function
   * that stops tracking. `refresh` is called when the latest messages need to be fetched.
   */
  function trackConversation(
    conversation: number,
    old?: DetachedLog,
    refresh = () => fetchLatest(conversation),
  ): () => void {
    const current = log(conversation).value;
    if (current.before && current.rows.length < pageSize) void refresh();
    openChats.set(conversation, old);
    const onMissedEvents = () => {
      void refresh();
      if (strictOrder) scheduleSync(); // Only a sync moves the head past the missed events.
    };
    const stop = dialogs.value.get(conversation)?.info?.large
      ? watch(conversation, listener, onMissedEvents)
      : undefined;
    if (stop && connected.value) {
      catchingUp.value = true;
      scheduleSync();
    } // Large conversations push no events while closed, so catch up.
    return () => {
      if (openChats.get(conversation) === old) openChats.delete(conversation);
      stop?.();
    };
  }

  /** The threads that have been tracked, with the number of their latest fetch. A sync does not cover threads. */
  const threads = new Map<number, number>();

  /** The threads that were deleted with their replies. The server can still return the user's own for a moment. */
  const deletedThreads = new Set<number>();
  resetListeners.add(() => deletedThreads.clear());

  /** deleteThread empties a thread's log for good. */
  function deleteThread(thread: number) {
    deletedThreads.add(thread);
    replaceLog(thread, fromPage({}));
  }

  /** onThreadEvent applies a thread's event. The server sends these in order and without gaps. */
  function onThreadEvent(thread: number, event: Event) {
    if (!openChats.has(thread)) return;
    changeLog(thread, (part) => applyInRange(part, event));
    emit(event, thread);
  }

  /** reloadThread replaces an open thread's log with its latest replies. The log becomes empty if access is lost. */
  async function reloadThread(thread: number) {
    if (!openChats.has(thread)) return;
    const turn = threads.get(thread)! + 1;
    threads.set(thread, turn);
    const isCurrent = () => threads.get(thread) === turn && openChats.has(thread) && !deletedThreads.has(thread);
    const during: Event[] = [];
    const stop = onEvent((event) => event.conversation === thread && during.push(event as Event));
    try {
      const page = await call('Messages.History', { conversation_id: thread, limit: pageSize });
      if (isCurrent()) replaceLog(thread, during.reduce(applyInRange, fromPage(page)));
    } catch (error) {
      if (!(error as KithError).retryable) return replaceLog(thread, fromPage({}));
      await timers.until(() => !connected.value, retryAfter);
      await timers.until(() => connected.value || !isCurrent());
      if (isCurrent()) void reloadThread(thread);
    } finally {
      stop();
    }
  }

  /** trackThread is like trackConversation, for a thread of a group or channel. */
  function trackThread(thread: number, old?: DetachedLog): () => void {
    threads.set(thread, threads.get(thread) ?? 0);
    openChats.set(thread, old);
    void reloadThread(thread);
    const stop = watch(thread, listener, () => void reloadThread(thread));
    return () => {
      stop();
      if (openChats.get(thread) !== old) return;
      openChats.delete(thread);
      if (store.storedThreads.has(thread)) log(thread).value = trim(thread, log(thread).value);
      else store.clearLog(thread);
    };
  }

  /** awaitsEvent reports whether the event of an acknowledged message will still arrive. It is reactive. */
  function awaitsEvent(conversation: number, seq: number): boolean {
    if (!threads.has(conversation)) return seq > headOf(conversation);
    return seq > (lastSeq(log(conversation).value) ?? 0) && openChats.has(conversation);
  }

  /** invalidate makes the open views of a conversation refetch their data. */
  const invalidate = (conversation: number) => emit({ type: 'AccessChanged', body: {} } as Event, conversation);

  /**
   * watchConversation subscribes to a large tribe or a comment thread, and returns a function that
   * unsubscribes. It emits AccessChanged when events may have been missed.
   */
  const watchConversation = (conversation: number) => watch(conversation, listener, () => invalidate(conversation));

  return {
    load,
    connect,
    catchingUp,
    hasUnavailableChats,
    inBackground,
    hasSynced,
    headOf,
    onEvent,
    resetListeners,
    scheduleSync,
    trackConversation,
    trackThread,
    deleteThread,
    awaitsEvent,
    watchConversation,
    invalidate,
    listener,
    applyDecrypted,
    reloadLog,
    showLocalDialog,
  };
}
