import { effect, signal, type ReadonlySignal } from '@preact/signals-core';
import type { Core } from './core.ts';
import { KithError } from './errors.ts';
import { lastSeq } from './log.ts';
import type { Method, Reply, Request } from './methods.ts';
import { observable } from './observable.ts';
import {
  isTargetDeleted,
  laneOf,
  makesMessage,
  mayBeSent,
  type EnqueueOptions,
  type OutboxItem,
} from './outbox-item.ts';
import type { QueuedBlobs } from './queued-blobs.ts';
import type { Tabs } from './tabs.ts';
import type { Command } from './types.ts';

/** The default limit on pending and failed items. */
const defaultMaxItems = 1000;

/** The limit on a stored request's JSON, in characters. */
const maxRequestLength = 256 * 1024;

/** The number of recently sent messages that keep their outbox ID as their message ID. */
const maxRecentMessages = 1000;

/** Items older than this, in ms, may have been sent by another tab. It must stay below the queue's 1-hour retry margin. */
const maxFreshAge = 60_000;

/** OutboxRules change how the outbox treats commands. */
export interface OutboxRules {
  /** Returns the item to queue in place of a new or retried one. */
  prepare?(item: OutboxItem): OutboxItem;
  /** Reports whether an item may be sent before an earlier one in its chat has finished uploading. By default, none may. */
  mayOvertakeUpload?(item: OutboxItem): boolean;
  /** Runs before an item is first sent, and can replace its request. A retryable error delays the item. */
  beforeSend?(item: OutboxItem): Promise<object> | undefined;
  /** Reports whether to retry an item even though the server may have forgotten its request ID. */
  retryExpired?(item: OutboxItem): boolean | undefined;
  /** Called with the reply, just before the item leaves the outbox. */
  onSuccess?(item: OutboxItem, reply: unknown): void;
  /** Returns a changed item to send after a permanent error, or undefined to let the item fail. */
  amend?(item: OutboxItem, error: KithError): OutboxItem | undefined;
  /**
   * Returns what stays in the outbox of a failed item, or undefined to drop it. `isAwaited` is true if the promise of
   * `submit` will reject. By default, items stay, except a reaction to a deleted message.
   */
  onFailure?(item: OutboxItem, error: KithError, isAwaited: boolean): OutboxItem | undefined;
}

/** Outbox is a durable queue of commands. Each takes effect once, and those of one chat run in order. */
export interface Outbox {
  /** The pending and failed items, oldest first. A failed item has an `error`. */
  readonly items: ReadonlySignal<readonly OutboxItem[]>;
  /**
   * enqueue queues a command, and returns its ID once it is stored. If it rejects, as with `storage` or
   * `outbox_full`, nothing was queued.
   */
  enqueue<M extends Command>(
    method: M,
    request: Omit<Request<M>, 'request_id'>,
    options?: EnqueueOptions,
  ): Promise<string>;
  /**
   * submit is like enqueue, but shows the item at once, and resolves with the server's reply. It rejects if the item
   * fails for good. Do not change `request` afterward. After the session has ended, the item waits for the next one.
   */
  submit<M extends Method>(
    method: M,
    request: Omit<Request<M>, 'request_id'>,
    options?: EnqueueOptions,
  ): Promise<Reply<M>>;
  /** retry sends a failed item again. If it failed as `expired`, it may take effect twice. */
  retry(id: string): Promise<void>;
  /** discard removes an item, in all tabs. An item that was already sent may still take effect. */
  discard(id: string): Promise<void>;
  /** restore puts a discarded item back in its place, with the result of `queuedFiles` if it has files. */
  restore(item: OutboxItem, files?: Blob[]): Promise<void>;
  /** flush waits until every item has been sent or has failed. It rejects if the client closes or signs out first. */
  flush(): Promise<void>;
}

interface OutboxOptions {
  /** Holds an error once the client can no longer send. */
  stopped: ReadonlySignal<KithError | undefined>;
  sent: SentMessages;
  blobs: QueuedBlobs;
  tabs: Tabs;
  rules(): OutboxRules;
  /** Reports whether other tabs use the same storage. */
  isShared(): boolean;
  /** Called when the app wants something sent. */
  onWork(): void;
  /** Called when the user has written a message, which ends their typing. */
  onMessage(chat: number): void;
  isStorageOptional?: boolean;
  maxItems?: number;
}

const dropObsolete: OutboxRules['onFailure'] = (item, error) =>
  item.method === 'Reactions.React' && isTargetDeleted(error) ? undefined : item;

/** applyRules combines the client's own rules for the queue with the app's. */
function applyRules(core: Core, { sent, tabs, rules, isShared, isStorageOptional }: OutboxOptions) {
  const { policy, remove, replace, waiters } = core.outbox;
  policy.storeBeforeSend = !isStorageOptional;
  policy.sendBeforeSync = true;
  policy.mayOvertakeUpload = (item) => rules().mayOvertakeUpload?.(item) ?? false;
  policy.retryExpired = (item) => rules().retryExpired?.(item);
  policy.amend = (item, error) => rules().amend?.(item, error);
  policy.beforeSend = (item) => {
    const position = sent.positionOf(item);
    const firstAttempt = isShared() && core.now() - item.at >= maxFreshAge ? firstAttemptOf(core, item) : undefined;
    const changed = rules().beforeSend?.(item);
    if (!firstAttempt && !changed) return position;
    return Promise.all([firstAttempt, changed]).then(
      ([attempt, request = item.request]) => ({ ...position, ...attempt, request }) as Partial<OutboxItem>,
    );
  };
  policy.onSuccess = (item, reply) => {
    sent.record(item, reply);
    rules().onSuccess?.(item, reply);
    tabs.post('removed', { id: item.id, canRepeat: !item.parts }); // Also stops a tab that waits for the upload's lock.
  };
  policy.onFailure = (item, error) => {
    const kept = (rules().onFailure ?? dropObsolete!)(item, error, waiters.has(item.id));
    void (kept ? replace(kept) : remove(item.id));
  };
  // A tab that awaits the reply keeps the item, and gets the reply by sending it again.
  tabs.on('removed', ({ id, canRepeat }) => {
    if (!canRepeat || !waiters.has(id)) void remove(id);
  });
}

/** firstAttemptOf returns when any tab first sent an item. If it is no longer stored, its queue time is a lower bound. */
async function firstAttemptOf({ storage, now, serverNow }: Core, { id, at }: OutboxItem): Promise<Partial<OutboxItem>> {
  const stored = (await storage.read(`outbox:${id}`)).get(`outbox:${id}`) as OutboxItem | undefined;
  return { sentAt: stored ? (stored.sentAt ?? serverNow()) : serverNow() - (now() - at) };
}

/** createOutbox returns the public outbox. */
export function createOutbox(core: Core, outboxOptions: OutboxOptions): Outbox {
  const { stopped, blobs, tabs, rules, isShared, onWork, onMessage, maxItems = defaultMaxItems } = outboxOptions;
  const queue = core.outbox;
  const storing = signal(0);
  let lastEnqueue: Promise<unknown> = Promise.resolve();
  applyRules(core, outboxOptions);
  core.sync.onEvent(({ type }) => type === 'Connected' && resume().catch(core.onError));

  /** resume first adds the items that other tabs have queued, because those tabs may have closed. */
  async function resume() {
    // The read can be slow. An item that is sent or discarded meanwhile must not be queued again.
    const queued = new Set(queue.items.peek().map((item) => item.id));
    const stored = isShared() ? await loadOutbox(core).catch(core.onError) : [];
    if (!stopped.peek()) queue.add((stored ?? []).filter((item) => !queued.has(item.id)));
  }

  function prepare(item: OutboxItem): OutboxItem {
    if (makesMessage(item)) onMessage(laneOf(item)!);
    return rules().prepare?.(item) ?? item;
  }

  const store = (item: OutboxItem) => core.storage.write([[`outbox:${item.id}`, item]]);

  function requireRoom() {
    if (queue.items.peek().length + storing.peek() >= maxItems)
      throw new KithError('outbox_full', `the outbox is limited to ${maxItems} items`, {
        params: { limit: `${maxItems}` },
      });
  }

  function submit<M extends Method>(method: M, request: object, options?: EnqueueOptions): Promise<Reply<M>> {
    const reply = new Promise<Reply<M>>((resolve, reject) => {
      requireRoom();
      const item = prepare(queue.create(method, request, options));
      queue.waiters.set(item.id, { resolve, reject });
      const { storeBeforeSend } = queue.policy;
      if (storeBeforeSend) store(item).catch(core.onError);
      queue.add([item]);
      // If the item has left at once, a newer copy is already stored.
      if (!storeBeforeSend && queue.get(item.id) === item) store(item).catch(core.onError);
      onWork();
    });
    reply.catch(() => {}); // The caller may ignore the promise, and watch `items` instead.
    return reply;
  }

  async function enqueue(method: Method, request: object, options?: EnqueueOptions) {
    if (stopped.peek()) throw stopped.peek();
    requireRoom();
    const json = JSON.stringify(request);
    if (json.length > maxRequestLength) throw new KithError('too_large', 'the request is too large');
    const item = prepare(queue.create(method, JSON.parse(json), options)); // A copy, because a retry must not differ.
    storing.value = storing.peek() + 1;
    try {
      const written = store(item);
      await (lastEnqueue = Promise.allSettled([lastEnqueue, written]).then(() => written)); // Keep the order of calls.
      try {
        queue.add([item]);
      } catch (error) {
        core.onError(error); // An app's effect threw, but the item is queued.
        queue.resume();
      }
    } finally {
      storing.value = storing.peek() - 1;
    }
    onWork();
    return item.id;
  }

  function flush() {
    if (queue.items.peek().some((item) => !item.error)) onWork();
    let stop: () => void;
    return new Promise<void>((resolve, reject) => {
      stop = effect(() => {
        if (!storing.value && queue.items.value.every((item) => item.error)) resolve();
        else if (stopped.value) reject(stopped.value);
      });
    }).finally(() => stop());
  }

  async function retry(id: string) {
    const item = queue.get(id);
    if (!item?.error) return;
    await queue.retry({ ...prepare(item), sentAt: undefined, afterSeq: mayBeSent(item) ? item.afterSeq : undefined });
    onWork();
  }

  function discard(id: string) {
    tabs.post('removed', { id, canRepeat: false });
    return queue.remove(id);
  }

  async function restore(item: OutboxItem, files?: Blob[]) {
    const written = Promise.all([files && blobs.put(item.id, files), store(item)]);
    queue.add([item]);
    onWork();
    await written;
  }

  const items = observable(() => queue.items.value, core.onError);
  return { items, enqueue, submit, retry, discard, restore, flush };
}

/** loadOutbox returns the stored items. It moves unreadable ones to keys that start with `corrupt:`. */
export async function loadOutbox({ storage, onError }: Core): Promise<OutboxItem[]> {
  const items: OutboxItem[] = [];
  for (const [key, value] of await storage.read('outbox:')) {
    const item = value as OutboxItem | null;
    if (item?.request && key === `outbox:${item.id}` && typeof item.method === 'string' && Number.isFinite(item.at)) {
      items.push(item);
      continue;
    }
    onError(new KithError('storage', 'an outbox item is unreadable and was set aside'));
    await storage
      .write([
        [key, undefined],
        [`corrupt:${key}`, value],
      ])
      .catch(onError);
  }
  return items;
}

export type SentMessages = ReturnType<typeof trackSentMessages>;

/** trackSentMessages records what timelines need to match outbox items to their events, which have no request ID. */
export function trackSentMessages({ connection, reactions, serverNow, store, sync }: Core) {
  /** Messages, edits and deletions that the server has acknowledged, but whose events have not been applied. */
  const acknowledged = signal<readonly { item: OutboxItem; chat: number; seq: number; connectionId: number }[]>([]);
  /** Outbox IDs by "chat:seq". */
  const ids = new Map<string, string>();
  /** The chats that have an open timeline. */
  const openChats = signal<readonly number[]>([]);
  let connectionId = 0;
  sync.onEvent(({ type }) => type === 'Connected' && connectionId++);

  /** positionOf returns the `afterSeq` of a message that is about to be sent. */
  function positionOf(item: OutboxItem): Pick<OutboxItem, 'afterSeq'> {
    if (item.method !== 'Messages.Send') return {};
    const chat = laneOf(item)!;
    const seqs = acknowledged.value.filter((sent) => sent.chat === chat).map((sent) => sent.seq);
    return { afterSeq: item.afterSeq ?? Math.max(sync.headOf(chat), lastSeq(store.log(chat).value) ?? 0, ...seqs) };
  }

  /** record notes the server's reply to an item. */
  function record(item: OutboxItem, reply: unknown) {
    reactions.confirm(item);
    const chat = laneOf(item)!;
    if (store.dialogs.value.get(chat)?.info?.large && !store.openChats.has(chat)) sync.scheduleSync(); // No event will arrive.
    if (item.root && makesMessage(item)) startSlowMode(item.root.chat, reply as { at?: number });
    if (!['Messages.Send', 'Messages.Edit', 'Messages.Revoke'].includes(item.method)) return;
    const { seq } = reply as { seq?: number };
    if (!seq) return; // Nothing has changed.
    if (item.method === 'Messages.Send') ids.set(`${chat}:${seq}`, item.id);
    if (ids.size > maxRecentMessages) ids.delete(ids.keys().next().value!);
    acknowledged.value = [...acknowledged.value, { item, chat, seq, connectionId }].slice(-maxRecentMessages);
  }

  /** startSlowMode starts a group's interval after a reply in one of its threads, which share it. */
  function startSlowMode(chat: number, { at = serverNow() }) {
    store.updateDialog(chat, (d) => {
      const seconds = d.info?.slow_mode_seconds;
      return seconds ? { ...d, state: { ...d.state, slow_mode_until: at + seconds * 1000 } } : d;
    });
  }

  /** awaitsHistory reports whether an open timeline has not loaded its first page. A sync omits a new chat's messages. */
  function awaitsHistory(chat: number): boolean {
    if (!openChats.value.includes(chat)) return false;
    const log = store.log(chat).value;
    return log.before && log.rows.length === 0;
  }

  effect(() => {
    // If a later connection has synced without the message, the server was restored from a backup.
    const synced = connection.connected.value && !sync.catchingUp.value && !sync.hasUnavailableChats.value;
    const waiting = acknowledged.value.filter((sent) => {
      if (synced && sent.connectionId < connectionId) return false;
      return sync.awaitsEvent(sent.chat, sent.seq) || awaitsHistory(sent.chat);
    });
    if (waiting.length < acknowledged.value.length) acknowledged.value = waiting;
  });

  return { acknowledged, ids, openChats, positionOf, record };
}
