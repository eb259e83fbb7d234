import { effect, signal, type ReadonlySignal } from '@preact/signals-core';
import type { Core } from './core.ts';
import { KithError } from './errors.ts';
import { lastSeq } from './log.ts';
import type { Method, Request } from './methods.ts';
import { observable } from './observable.ts';
import { isTargetDeleted, laneOf, mayBeSent, type EnqueueOptions, type OutboxItem } from './outbox-item.ts';
import type { Command } from './types.ts';

/** The default limit on pending and failed items. */
const defaultMaxItems = 1000;

/** The limit on a stored request's JSON, in characters. */
const maxRequestLength = 256 * 1024;

/** The number of recently sent messages that keep their outbox ID as their message ID. */
const maxRecentMessages = 1000;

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
  /** retry sends a failed item again. If it failed as `expired`, it may take effect twice. */
  retry(id: string): Promise<void>;
  /** discard removes an item. An item that was already sent may still take effect. */
  discard(id: string): Promise<void>;
  /** flush waits until every item has been sent or has failed. It rejects if the client closes or signs out first. */
  flush(): Promise<void>;
}

/**
 * createOutbox returns the public outbox. `stopped` holds an error once the client can no longer send. `onWork` is
 * called when the app wants something sent.
 */
export function createOutbox(
  core: Core,
  stopped: ReadonlySignal<KithError | undefined>,
  sharedStorage: boolean,
  onWork: () => void,
  maxItems = defaultMaxItems,
): Outbox {
  const queue = core.outbox;
  const storing = signal(0);
  let lastEnqueue: Promise<unknown> = Promise.resolve();
  queue.policy.storeBeforeSend = queue.policy.sendBeforeSync = true;
  queue.policy.onFailure = (item, error) => {
    const isObsolete = item.method === 'Reactions.React' && isTargetDeleted(error);
    void (isObsolete ? queue.remove(item.id) : queue.replace(item));
  };
  core.sync.onEvent(({ type }) => type === 'Connected' && resume().catch(core.onError));

  /** resume first adds the items that other tabs have queued, because those tabs may have closed. */
  async function resume() {
    const stored = sharedStorage ? await loadOutbox(core).catch(core.onError) : [];
    if (!stopped.peek()) queue.add((stored ?? []).filter((item) => !item.error));
  }

  async function enqueue(method: Method, request: object, options?: EnqueueOptions) {
    if (stopped.peek()) throw stopped.peek();
    if (queue.items.peek().length + storing.peek() >= maxItems)
      throw new KithError('outbox_full', `the outbox is limited to ${maxItems} items`, {
        params: { limit: `${maxItems}` },
      });
    const json = JSON.stringify(request);
    if (json.length > maxRequestLength) throw new KithError('too_large', 'the request is too large');
    const item = queue.create(method, JSON.parse(json), options); // A copy, because a retry must not differ.
    storing.value = storing.peek() + 1;
    try {
      const written = core.storage.write([[`outbox:${item.id}`, item]]);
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
    await queue.retry({ ...item, sentAt: undefined, afterSeq: mayBeSent(item) ? item.afterSeq : undefined });
    onWork();
  }

  return { items: observable(() => queue.items.value, core.onError), enqueue, retry, discard: queue.remove, flush };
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
export function trackSentMessages({ connection, outbox, reactions, store, sync }: Core) {
  /** Messages, edits and deletions that the server has acknowledged, but whose events have not been applied. */
  const acknowledged = signal<readonly { item: OutboxItem; chat: number; seq: number; connectionId: number }[]>([]);
  /** Outbox IDs by "chat:seq". */
  const ids = new Map<string, string>();
  /** The chats that have an open timeline. */
  const openChats = signal<readonly number[]>([]);
  let connectionId = 0;
  sync.onEvent(({ type }) => type === 'Connected' && connectionId++);

  outbox.policy.beforeSend = async (item) => {
    if (item.method !== 'Messages.Send') return {};
    const chat = laneOf(item)!;
    const seqs = acknowledged.value.filter((sent) => sent.chat === chat).map((sent) => sent.seq);
    return { afterSeq: item.afterSeq ?? Math.max(sync.headOf(chat), lastSeq(store.log(chat).value) ?? 0, ...seqs) };
  };

  outbox.policy.onSuccess = (item, reply) => {
    reactions.confirm(item);
    const chat = laneOf(item)!;
    if (store.dialogs.value.get(chat)?.info?.large && !store.openChats.has(chat)) sync.scheduleSync(); // No event will arrive.
    if (!['Messages.Send', 'Messages.Edit', 'Messages.Revoke'].includes(item.method)) return;
    const { seq } = reply as { seq?: number };
    if (!seq) return; // Nothing has changed.
    if (item.method === 'Messages.Send') ids.set(`${chat}:${seq}`, item.id);
    if (ids.size > maxRecentMessages) ids.delete(ids.keys().next().value!);
    acknowledged.value = [...acknowledged.value, { item, chat, seq, connectionId }].slice(-maxRecentMessages);
  };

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

  return { acknowledged, ids, openChats };
}
