// The dialogs and message logs of one user, held in signals.

import { signal, type Signal } from '@preact/signals-core';
import type { Context } from './context.ts';
import { readTo, type Dialog } from './dialog.ts';
import { empty, keepNewest, messagesOf, type Log } from './log.ts';
import type { DialogInfo, DialogItem, Draft, Event, MessageReactions } from './types.ts';

/** The number of messages persisted per conversation. */
const maxStoredMessages = 50;

/** The number of messages kept in memory for a conversation that is not open. */
const maxCachedMessages = 240;

/**
 * DetachedLog holds the older history shown after a jump, while there is a gap between it and the main
 * log.
 */
export type DetachedLog = Signal<Log | undefined>;

/** CachedReactions holds one message's reactions. `stale` says what must be fetched again. */
export type CachedReactions = MessageReactions & { stale?: 'counts' | 'all' };

/** StoredLog is a persisted log, with the reactions of its messages. */
export type StoredLog = Log & { reactions?: CachedReactions[] };

/** LocalDialog holds the parts of a dialog that only the encryption engine knows. */
export interface LocalDialog {
  peer?: string;
  members?: string[];
  last?: Event;
  draft?: Draft;
  dialog?: DialogItem; // Set for a secret chat.
  former?: DialogItem; // Shown if the server does not list the chat.
}

/** withoutContent returns a message event without its ciphertext or text. */
export const withoutContent = ({ seq, at, by }: Event) =>
  ({ type: 'MessageSent', seq, at, by, body: { content: { encrypted: {} } } }) as Event;

export const isQuiet = (event?: Event) => event?.type === 'MessageSent' && event.body.content?.encrypted?.quiet;

/** readersOf returns the fields that tell the user who can read an encrypted chat. */
const readersOf = ({ peer, members }: LocalDialog, { info }: Dialog): DialogInfo =>
  peer
    ? { type: 'DIRECT', name: undefined, photo: undefined }
    : { type: 'GROUP', members: members?.length ?? info?.members };

export type Store = ReturnType<typeof createStore>;

export function createStore({ autosave, encrypted }: Context) {
  /** me is the signed-in user's ID. */
  const me = signal('');

  /** dialogs holds the user's dialogs by conversation ID. */
  const dialogs = signal<ReadonlyMap<number, Dialog>>(new Map());
  const logs = new Map<number, Signal<Log>>();
  const reactions = new Map<number, Signal<{ bySeq: Map<number, CachedReactions> }>>();
  const localDialogs = new Map<number, LocalDialog>();

  /** The open conversations and their detached logs. */
  const openChats = new Map<number, DetachedLog | undefined>();

  /** The threads whose logs are persisted. */
  const storedThreads = new Set<number>();

  /** Observers of changes to logs. `change` is undefined if the log was replaced. */
  const logObservers = new Set<(conversation: number, change?: (log: Log) => Log) => void>();

  function updateDialog(conversation: number, change: (dialog: Dialog) => Dialog) {
    const old = dialogs.value.get(conversation);
    if (!old) return;
    const next = change(old);
    if (next !== old) dialogs.value = new Map(dialogs.value).set(conversation, next);
  }

  /** log returns the signal with a conversation's latest cached messages. */
  function log(conversation: number): Signal<Log> {
    let current = logs.get(conversation);
    if (!current) {
      const fresh = (current = signal(empty));
      logs.set(conversation, fresh);
      if (conversation < 0) return fresh; // A secret chat leaves no trace in the cache.
      autosave(`log:${conversation}`, () => {
        const newest = withReactions(conversation, keepNewest(fresh.value, maxStoredMessages));
        // Public chats are stored only after joining, and encrypted chats only by the engine.
        const isStored = dialogs.peek().has(conversation) || storedThreads.has(conversation);
        return isStored && !encrypted.has(conversation) ? newest : empty;
      });
    }
    return current;
  }

  function reactionCache(conversation: number) {
    if (!reactions.has(conversation)) reactions.set(conversation, signal({ bySeq: new Map() }));
    return reactions.get(conversation)!;
  }

  /** reactionsIn returns a conversation's cached reactions by seq. It is reactive. */
  const reactionsIn = (conversation: number): ReadonlyMap<number, CachedReactions> =>
    reactionCache(conversation).value.bySeq;

  /** changeReactions changes a conversation's reactions in place, which avoids a copy for each new message. */
  function changeReactions(conversation: number, change: (bySeq: Map<number, CachedReactions>) => void) {
    const cache = reactionCache(conversation);
    const { bySeq } = cache.peek();
    change(bySeq);
    cache.value = { bySeq };
  }

  function withReactions(conversation: number, part: Log): StoredLog {
    const cache = reactionsIn(conversation);
    const known = messagesOf(part).filter(({ seq, body }) => cache.has(seq) && !body.revoked);
    return known.length ? { ...part, reactions: known.map(({ seq }) => ({ ...cache.get(seq), seq })) } : part;
  }

  /** loadLog shows a persisted log. */
  function loadLog(conversation: number, { reactions: stored = [], ...part }: StoredLog) {
    reactionCache(conversation).value = { bySeq: new Map(stored.map((cached) => [cached.seq!, cached])) };
    log(conversation).value = part;
  }

  /** clearLog removes a conversation's cached messages and reactions. */
  function clearLog(conversation: number) {
    log(conversation).value = empty;
    changeReactions(conversation, (cache) => cache.clear());
  }

  /** changeLog applies a change to a conversation's main log and its detached log. */
  function changeLog(conversation: number, change: (part: Log) => Log) {
    for (const part of [log(conversation), openChats.get(conversation)])
      if (part?.value) part.value = change(part.value);
    for (const observe of logObservers) observe(conversation, change);
  }

  /**
   * replaceLog replaces the main log and discards the detached log. The view refetches any messages that it
   * still needs.
   */
  function replaceLog(conversation: number, newest: Log) {
    const old = openChats.get(conversation);
    if (old) old.value = undefined;
    log(conversation).value = newest;
    for (const observe of logObservers) observe(conversation);
  }

  /** trim limits the size of a conversation's log, unless the conversation is open. */
  const trim = (conversation: number, part: Log) =>
    openChats.has(conversation) ? part : keepNewest(part, maxCachedMessages);

  /** dropConversation removes a conversation's dialog and cached messages, unless the engine keeps them. */
  function dropConversation(conversation: number) {
    const former = formerDialog(localDialogs.get(conversation));
    if (former) {
      dialogs.value = new Map(dialogs.value).set(conversation, former);
      return;
    }
    const rest = new Map(dialogs.value);
    rest.delete(conversation);
    dialogs.value = rest;
    clearLog(conversation);
    for (const observe of logObservers) observe(conversation);
  }

  /**
   * withLocal replaces an encrypted dialog's readers, last message and draft with the engine's. Without `local`, the
   * result has no content.
   */
  function withLocal(d: Dialog, local?: LocalDialog): Dialog {
    encrypted.observe(d, !dialogs.peek().has(d.conversation_id!));
    if (!encrypted.has(d.conversation_id)) return d;
    const last = d.state?.last;
    return {
      ...d,
      ...(!d.info?.encrypted && { unconfirmed: true }),
      peer: local ? local.peer : d.peer,
      info: { ...d.info, ...(local && readersOf(local, d)), encrypted: true },
      settings: { ...d.settings, draft: local?.draft },
      state: { ...d.state, last: local?.last ?? (last && !isQuiet(last) ? withoutContent(last) : undefined) },
    };
  }

  const formerDialog = (local?: LocalDialog) => local?.former && withLocal({ ...local.former, former: true }, local);

  /** localOnly returns the dialogs that do not depend on the server's list: secret chats and former chats. */
  function localOnly(): [number, Dialog][] {
    const former = [...localDialogs.values()].flatMap((local) => formerDialog(local) ?? []);
    const secret = [...dialogs.value.values()].filter((d) => d.conversation_id! < 0);
    return [...former, ...secret].map((d) => [d.conversation_id!, d]);
  }

  /** applyPins updates the dialogs after a pin or a rule was added. */
  function applyPins() {
    dialogs.value = new Map([...dialogs.value].map(([id, d]) => [id, withLocal(d, localDialogs.get(id))]));
  }

  /** showLocalDialog shows the engine's state of a chat in the chat list. A secret chat without one is removed. */
  function showLocalDialog(id: number, local: LocalDialog | undefined) {
    if (local) localDialogs.set(id, local);
    else localDialogs.delete(id);
    const old = dialogs.value.get(id);
    if (local?.dialog) {
      const next = withLocal(local.dialog, local);
      const { pendingRead = 0 } = old ?? {};
      dialogs.value = new Map(dialogs.value).set(id, readTo(next, pendingRead, log(id).value, me.value));
    } else if (old ? id < 0 || old.former : local?.former) dropConversation(id);
    else updateDialog(id, (d) => withLocal(d, local));
  }

  return {
    me,
    dialogs,
    logs,
    localDialogs,
    openChats,
    storedThreads,
    logObservers,
    log,
    loadLog,
    clearLog,
    reactionsIn,
    changeReactions,
    updateDialog,
    changeLog,
    replaceLog,
    trim,
    dropConversation,
    withLocal,
    localOnly,
    applyPins,
    showLocalDialog,
  };
}
