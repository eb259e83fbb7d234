// WebSocket transport: typed API calls and server-pushed events over one Centrifuge connection.

import { batch, signal } from '@preact/signals';
import { Centrifuge, type ClientEvents } from 'centrifuge';
import { language, t } from '../i18n/index.ts';
import { backOff, countRequest } from './throttle.ts';
import type { Event, Methods, PersonItem } from './types.gen.ts';

export type Method = keyof Methods;
export type Request<M extends Method> = Methods[M][0];
export type Reply<M extends Method> = Methods[M][1];

/** Problem is an error as the server sends it. See docs/requests.md. */
export interface Problem {
  code?: string;
  reason?: string;
  detail?: string;
  params?: Record<string, string>;
}

/**
 * Retryable error codes. The client sets `lost` when no response arrived, and `blocked` when an encrypted chat
 * cannot send yet.
 */
const passing = new Set(['lost', 'blocked', 'exhausted', 'overloaded', 'unknown']);

/** ApiError is a failed request. Branch on `code` or `reason`; `message` is only for display. */
export class ApiError extends Error {
  readonly code: string;
  reason?: string;
  params?: Problem['params'];
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
  get passing() {
    return passing.has(this.code);
  }
}

const errorTexts: Record<string, () => Promise<{ default: Record<string, string> }>> = {
  ru: () => import('../i18n/errors/ru.json'),
  zh: () => import('../i18n/errors/zh.json'),
};

/** formatParam shows RFC 3339 times in the user's time zone, and other values unchanged. */
const formatParam = (value = '') =>
  /^\d{4}-.*Z$/.test(value) && Date.parse(value) ? new Date(value).toLocaleString(language.value) : value;

/** toApiError translates a server error by its reason. Without a translation, it uses the server's English message. */
export async function toApiError({ code = '', reason = '', detail = '', params }: Problem): Promise<ApiError> {
  const texts = await errorTexts[language.value]?.().catch(() => undefined);
  const message = texts?.default[reason]?.replace(/{(\w+)}/g, (_, name) => formatParam(params?.[name]));
  return Object.assign(new ApiError(code, message ?? detail), { reason, params });
}

/** connected is true while the WebSocket is connected. */
export const connected = signal(false);

/** closeCode is the code of a terminal disconnect, or 0 if there has been none. */
export const closeCode = signal(0);

/** Listener receives server-pushed events and connection changes. */
export interface Listener {
  /** `event` receives durable log events in order. `signal` receives ephemeral events. */
  event(channel: string, event: Event): void;
  signal(event: Event): void;
  /** Called after each connect or reconnect. Signals sent while disconnected are lost. */
  connected(): void;
  /** Called when the client may have missed updates and must sync. */
  behind(): void;
}

/**
 * Call timeouts in ms. The reply timeout is long because sync pages are slow on a poor network, and
 * retrying would only add traffic.
 */
const timeouts = { connection: 5000, reply: 30_000 };

let client: Centrifuge | undefined;

/** socket returns the Centrifuge client, for lazy-loaded screens that manage their own subscriptions. */
export const socket = () => client;

/** connect opens the WebSocket and reconnects automatically until a terminal disconnect. */
export function connect(token: string, listener: Listener) {
  client?.disconnect();
  client = new Centrifuge(address(), {
    token,
    getToken,
    getData: async () => deviceInfo(), // The network can change between connections.
    timeout: timeouts.reply,
    minReconnectDelay: 300,
    maxReconnectDelay: 10_000,
  });
  let joining = false; // True while a new connection reports its initial subscriptions.
  const events: Partial<ClientEvents> = {
    connected: () => {
      connected.value = joining = true;
      setTimeout(() => {
        joining = false;
      });
      listener.connected();
      listener.behind(); // Sync even after a full recovery, because read markers are not in any log.
    },
    // Later subscription changes mean that a conversation was added or crossed the large-conversation
    // threshold, so they trigger a sync.
    subscribed: (s) => {
      if (s.wasRecovering ? !s.recovered : !joining) listener.behind();
    },
    unsubscribed: () => listener.behind(),
    publication: (p) => gather(() => listener.event(p.channel, p.data)),
    message: (m) => gather(() => listener.signal(m.data)),
    connecting: () => {
      connected.value = false;
    },
    disconnected: (d) => {
      deliver();
      connected.value = false;
      if (d.code === tooSlow) client?.connect();
      else closeCode.value ||= d.code;
    },
  };
  for (const [name, hear] of Object.entries(events)) client.on(name as keyof ClientEvents, hear as () => void);
  closeCode.value = 0;
  client.connect();
}

// Events are rendered in batches, because rendering thousands individually freezes the page for minutes.
// The batching delay, in ms, follows the duration of the last render.
const batchDelay = { least: 10, most: 500, now: 10 };
const gathered: (() => void)[] = [];

/** The first event after a reply skips batching, because it usually reflects the user's own action. */
let replied = false;

function gather(tell: () => void) {
  gathered.push(tell);
  if (replied) deliver();
  else if (gathered.length === 1) setTimeout(deliver, batchDelay.now);
  replied = false;
}

/**
 * deliver flushes the batched events. It also runs before each reply, so that replies never overtake
 * events.
 */
function deliver() {
  if (!gathered.length) return;
  const began = performance.now();
  batch(() => {
    for (const tell of gathered.splice(0)) {
      try {
        tell();
      } catch (error) {
        reportError(error);
      } // One failing handler must not drop the rest of the batch.
    }
  });
  // Preact has already queued the render as a microtask, so this callback runs after the render.
  queueMicrotask(() => {
    batchDelay.now = Math.min(batchDelay.most, batchDelay.least + performance.now() - began);
  });
}

/**
 * Disconnect code for a client that authenticated too slowly. The SDK treats it as terminal, but a busy
 * device or a poor network can cause it, so we reconnect.
 */
const tooSlow = 3502;

/** codeSignedOut is the disconnect code for a device that was signed out remotely. */
export const codeSignedOut = 4502;

/** codeExpired is the error code for an expired token. */
export const codeExpired = 109;

/**
 * The SDK calls getToken when the token expires. It retries if getToken throws, and disconnects if the
 * result is empty.
 */
async function getToken(): Promise<string> {
  const { refreshToken, canRefreshToken } = await import('./http.ts');
  const end = (code: number) => {
    closeCode.value = code;
    return '';
  };
  return !canRefreshToken()
    ? end(codeExpired)
    : refreshToken().catch((no: ApiError) => {
        if (no.code !== 'unauthorized') throw no;
        return end(codeSignedOut);
      });
}

/** disconnect closes the connection without reconnecting. */
export function disconnect() {
  client?.disconnect();
  client = undefined;
}

/** localBackend answers the calls that must not reach the server. `route` returns undefined for all others. */
export const localBackend = { route: (_method: Method, _request: object): Promise<unknown> | undefined => undefined };

/** call invokes an API method, normally over the WebSocket. It throws an ApiError on failure. */
export const call = <M extends Method>(method: M, request: Request<M>): Promise<Reply<M>> =>
  (localBackend.route(method, request) as Promise<Reply<M>> | undefined) ?? callServer(method, request);

/** callServer is like call, but bypasses the local backend. Only encryption/ may use it. */
export async function callServer<M extends Method>(method: M, request: Request<M>): Promise<Reply<M>> {
  if (!client) throw new ApiError('lost', t.offline);
  try {
    if (!connected.value) await client.ready(timeouts.connection);
    if (!('request_id' in request)) countRequest();
    return (await inTurn(method + JSON.stringify(request), client.rpc(method, request))).data as Reply<M>;
  } catch (e) {
    const { code = 0, message = '' } = e as { code?: number; message?: string };
    if (code < 100) throw new ApiError('lost', t.offline); // The SDK uses codes below 100 when it gets no response.
    const problem = JSON.parse(message) as Problem;
    if (problem.code === 'exhausted') backOff();
    throw await toApiError(problem);
  } finally {
    deliver();
    replied = true;
  }
}

/** The latest in-flight call, keyed by method and request body. */
const unanswered = new Map<string, Promise<unknown>>();

/**
 * inTurn delays a reply until earlier identical calls have settled. The server runs queries concurrently,
 * so a stale reply could otherwise arrive last and overwrite newer data.
 */
function inTurn<T>(question: string, reply: Promise<T>): Promise<T> {
  const earlier = unanswered.get(question);
  const next = earlier ? Promise.allSettled([earlier, reply]).then(() => reply) : reply;
  const end = () => {
    if (unanswered.get(question) === next) unanswered.delete(question);
  };
  unanswered.set(question, next);
  next.then(end, end);
  return next;
}

/** How long to stay subscribed after a chat is closed, in ms. Users often reopen it. */
const lingering = 30_000;
const watchers = new Map<string, number>();

/** watch subscribes to a large conversation's events and returns a function that unsubscribes. */
export function watch(conversation: number, listener: Listener, began: () => void): () => void {
  const channel = `c:${conversation}`;
  let subscription = client?.getSubscription(channel);
  if (client && !subscription) {
    subscription = client.newSubscription(channel);
    subscription.on('publication', (p) => gather(() => listener.event(channel, p.data)));
    subscription.on('subscribed', (s) => {
      if (!s.recovered) began();
    });
    subscription.on('unsubscribed', (u) => {
      if (u.code) listener.signal({ type: 'AccessChanged', channel, body: {} } as Event);
    }); // Code 0 means that this client unsubscribed.
  }
  if (subscription?.state === 'unsubscribed') subscription.subscribe();
  watchers.set(channel, (watchers.get(channel) ?? 0) + 1);
  const leave = () => {
    const left = watchers.get(channel)! - 1;
    watchers.set(channel, left);
    if (!left && subscription) client?.removeSubscription(subscription);
  };
  return () => setTimeout(leave, lingering);
}

/**
 * watchPerson calls `hear` with a user's card and with each update, or `refused` if the server rejects or
 * ends the subscription. It returns a function that unsubscribes.
 */
export function watchPerson(
  id: string,
  conversation: number | undefined,
  hear: (card: PersonItem) => void,
  refused: () => void,
): () => void {
  const hearer = client;
  if (!hearer) return refused;
  const subscription = hearer.newSubscription(
    `p:${id}`,
    conversation && conversation > 0 ? { data: { conversation_id: conversation } } : {}, // Secret chats have negative IDs.
  );
  subscription.on('subscribed', (s) => hear(s.data));
  subscription.on('publication', (p) => hear(p.data));
  subscription.on('unsubscribed', (u) => {
    if (u.code) refused();
  }); // Code 0 means that this client unsubscribed.
  subscription.subscribe();
  return () => hearer.removeSubscription(subscription);
}

const address = () => `${location.origin.replace('http', 'ws')}/connection/websocket`;

/** deviceInfo describes this browser for the user's device list. */
export function deviceInfo() {
  const agent = navigator.userAgent;
  const first = (names: string[]) => names.find((name) => agent.includes(name));
  const browser = first(['Edg', 'OPR', 'Firefox', 'Chrome', 'Safari']) ?? 'Browser';
  const model = { Edg: 'Edge', OPR: 'Opera' }[browser] ?? browser;
  const os = first(['Android', 'iPhone', 'iPad', 'Windows', 'Mac OS', 'CrOS', 'Linux']) ?? '';
  // Only some mobile browsers report the network type, and none reports the carrier.
  const type = (navigator as { connection?: { type?: string } }).connection?.type;
  const network_type = ['wifi', 'cellular', 'ethernet', 'bluetooth'].find((known) => known === type);
  return { model, os, sdk: 'centrifuge-js', app: 'Kith web', network_type };
}
