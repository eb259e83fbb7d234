// Follows the messages that are being streamed in an open chat or thread. Their text arrives in signals, which can be
// lost, repeated or reordered, so missing text is fetched. Nothing here is stored.

import { batch, effect, signal, untracked, type ReadonlySignal } from '@preact/signals-core';
import type { Core, SyncEvent } from './core.ts';
import type { KithError } from './errors.ts';
import { lastSeq, messagesOf, type Message } from './log.ts';
import { observableList } from './observable.ts';
import { retryDelay } from './timers.ts';
import type { AnswerTextResponse, OpenAnswerItem, TextEntity, ToolCall } from './types.ts';

/** Stream is a message that is still being written. Label it as AI-generated, unless its writer is a bot. */
export interface Stream {
  id: number;
  /** The text of an assistant or a server key is Markdown. A bot's has `entities`. */
  writer: 'assistant' | 'server_key' | 'bot';
  /** The writer's user ID. It is empty in a channel without signatures. */
  author: string;
  /** The seq of the message that is being answered. */
  replyTo?: number;
  /** The ID of the user who asked. Only that user can confirm a tool call. */
  asker?: string;
  /** The text so far. It starts over if the writer does. */
  text: string;
  entities: readonly TextEntity[];
  canStop: boolean;
  toolCalls: readonly ToolCall[];
}

/** StreamList is a live view of the streams of a chat or thread, oldest first. */
export interface StreamList {
  readonly streams: ReadonlySignal<readonly Stream[]>;
  /** stop ends a stream that has `canStop`, and clears that flag on success. It needs a connection. */
  stop(id: number): Promise<void>;
  close(): void;
}

/** Progress is what has arrived of a stream. Offsets and lengths are in UTF-16 code units. */
interface Progress {
  attempt: number;
  text: string;
  entities: readonly TextEntity[];
  /** The length that the server is known to have. If it exceeds that of `text`, the rest must be fetched. */
  length: number;
  /** Set after a reconnect, because a restarted server may have lost the text. */
  isUnconfirmed?: boolean;
}

const noProgress: Progress = { attempt: 0, text: '', entities: [], length: 0 };

const chatTypes: readonly unknown[] = ['DIRECT', 'GROUP', 'CHANNEL'];

const writers: Record<string, Stream['writer']> = { SERVER_KEY: 'server_key', BOT: 'bot' };

/** addPiece applies a chunk or a fetched piece. It returns `old` if the piece has nothing new. */
function addPiece(old: Progress, { attempt = 0, offset = 0, text = '', entities, more }: AnswerTextResponse): Progress {
  const end = offset + text.length;
  const startsOver = old.isUnconfirmed ? attempt !== old.attempt || end < old.text.length : attempt > old.attempt;
  const base = startsOver ? { ...noProgress, attempt } : old;
  if (attempt < base.attempt) return old;
  const length = Math.max(base.length, more ? end + 1 : end);
  if (offset <= base.text.length && end > base.text.length)
    return { attempt, length, text: base.text.slice(0, offset) + text, entities: entities ?? base.entities };
  return base.isUnconfirmed || length > base.length ? { ...base, length, isUnconfirmed: false } : base;
}

/** mayEnd reports whether a message can be the result of a stream. */
const mayEnd = ({ id, writer, author, replyTo }: Stream, { seq, by = '', body }: Message): boolean =>
  seq > id && by === author && (writer === 'bot' || (Boolean(body.generated) && body.reply_to === replyTo));

/** withoutFinished omits each stream whose message has arrived ahead of its AnswerEnded, so that the two never show together. */
function withoutFinished(streams: Stream[], messages: readonly Message[]): Stream[] {
  return messages.reduce((rest, message) => {
    const candidates = rest.filter((stream) => mayEnd(stream, message));
    const text = message.body.content?.text?.text ?? '';
    const finished = candidates.find((s) => s.text && text.startsWith(s.text.slice(0, text.length))) ?? candidates[0];
    return rest.filter((stream) => stream !== finished);
  }, streams);
}

/**
 * watchStreams follows the streams of a chat or thread that `state.track` keeps open. A timeline does this by itself.
 * It has one request in flight at most, and makes none while the client is catching up.
 */
export function watchStreams(core: Core, chat: number, isThread = false): StreamList {
  const { connection, store, sync, timers } = core;
  const log = store.log(chat);
  const items = signal<readonly OpenAnswerItem[]>([]);
  /** It also has the chunks of unlisted streams, while a list that may include them is awaited. */
  const progress = signal<ReadonlyMap<number, Progress>>(new Map());
  /** The messages up to this seq belong to no listed stream. */
  const settled = signal(0);
  /** The streams that this client has stopped. A bot's stays listed for a few seconds. */
  const stopped = signal<readonly number[]>([]);
  const isStale = signal(true);
  const isBusy = signal(false);
  /** While a list is being fetched, the streams that have ended meanwhile, with the seqs of their AnswerEnded. */
  let ended: Map<number, number> | undefined;
  let failures = 0;
  let isClosed = false;

  const isListed = (id: number): boolean => items.value.some((item) => item.question === id);
  const progressOf = (id: number): Progress => progress.value.get(id) ?? noProgress;
  const gaps = (): number[] =>
    [...progress.value].flatMap(([id, { length, text }]) => (length > text.length && isListed(id) ? id : []));

  function setProgress(id: number, next: Progress): void {
    if (next !== progressOf(id)) progress.value = new Map(progress.value).set(id, next);
  }

  function isSupported(): boolean {
    const info = store.dialogs.value.get(chat)?.info;
    return isThread || (chatTypes.includes(info?.type) && !info?.encrypted && !core.encrypted.has(chat));
  }

  function onEvent(event: SyncEvent): void {
    if (event.type === 'Connected') {
      progress.value = new Map([...progress.value].map(([id, old]) => [id, { ...old, isUnconfirmed: true }]));
      isStale.value = true;
    }
    if (event.conversation !== chat) return;
    if (event.type === 'AnswerChanged' || event.type === 'AccessChanged') isStale.value = true;
    if (event.type === 'AnswerPending' && !isListed(event.body.question!)) isStale.value = true;
    if (event.type === 'AnswerChunk') {
      const id = event.body.question!;
      if (isListed(id) || isStale.value || ended) setProgress(id, addPiece(progressOf(id), event.body));
    }
    if (event.type === 'AnswerEnded') {
      const id = event.body.question!;
      ended?.set(id, event.seq!);
      items.value = items.value.filter((item) => item.question !== id);
      progress.value = new Map([...progress.value].filter(([other]) => other !== id));
      settled.value = event.seq!;
    }
  }

  async function fetchList(): Promise<void> {
    const head = lastSeq(log.value) ?? 0;
    const endedMeanwhile = (ended = new Map<number, number>());
    isStale.value = false;
    const response = await connection
      .call('Assistants.OpenAnswers', { conversation_id: chat })
      .catch((error: KithError) => {
        if (!error.retryable) return; // The user has lost access.
        isStale.value = true;
        throw error;
      })
      .finally(() => (ended = undefined));
    const open = (response?.answers ?? []).filter((item) => !endedMeanwhile.has(item.question!));
    const next = new Map(isStale.value ? progress.value : []);
    for (const { question = 0, attempt, length } of open)
      next.set(question, addPiece(progressOf(question), { attempt, offset: length }));
    batch(() => {
      items.value = open;
      progress.value = next;
      settled.value = Math.max(head, ...endedMeanwhile.values());
    });
  }

  async function fetchText(id: number): Promise<void> {
    const before = progressOf(id);
    const piece = await connection
      .call('Assistants.Text', { conversation_id: chat, seq: id, offset: before.text.length })
      .catch((error: KithError) => {
        if (error.retryable) throw error;
      });
    if (!isListed(id)) return;
    const next = piece?.attempt ? addPiece(progressOf(id), piece) : progressOf(id);
    // If the server has nothing more, the next chunk reopens the gap.
    setProgress(id, next === before ? { ...next, length: next.text.length } : next);
  }

  const awaitTurn = (): Promise<void> => new Promise((resolve) => core.throttle.throttled(resolve));

  async function catchUp(): Promise<void> {
    try {
      await awaitTurn();
      if (!isClosed && isStale.value) await fetchList();
      for (const id of gaps()) if (!isClosed && gaps().includes(id)) await fetchText(id);
      failures = 0;
    } catch {
      await timers.until(() => !connection.connected.value, retryDelay(failures++, core.backoff));
    }
    isBusy.value = false;
  }

  function list(): Stream[] {
    if (!items.value.length || !isSupported()) return [];
    const all = items.value.map(({ question: id = 0, ...item }) => ({
      id,
      writer: writers[item.writer ?? ''] ?? 'assistant',
      author: item.author ?? '',
      replyTo: item.reply_to,
      asker: item.asker,
      text: progressOf(id).text,
      entities: progressOf(id).entities,
      canStop: Boolean(item.can_stop) && !stopped.value.includes(id),
      toolCalls: item.tool_calls ?? [],
    }));
    const recent = messagesOf(log.value).filter((message) => message.seq > settled.value);
    return withoutFinished(all, recent);
  }

  // A thread's log is replaced whenever its subscription may have missed events.
  const onLogChange = (id: number, change?: unknown): void => {
    if (isThread && id === chat && !change) isStale.value = true;
  };
  store.logObservers.add(onLogChange);
  const stopListening = sync.onEvent((event) => untracked(() => batch(() => onEvent(event))));
  const stopFetching = effect(() => {
    if (isBusy.value || !(isStale.value || gaps().length)) return;
    if (!connection.connected.value || sync.catchingUp.value || !isSupported()) return;
    isBusy.value = true;
    void untracked(catchUp);
  });
  return {
    streams: observableList(list, core.onError),
    async stop(id) {
      await connection.call('Assistants.Stop', { conversation_id: chat, question: id });
      stopped.value = [...stopped.value, id].filter(isListed);
    },
    close() {
      isClosed = true;
      stopFetching();
      stopListening();
      store.logObservers.delete(onLogChange);
    },
  };
}
