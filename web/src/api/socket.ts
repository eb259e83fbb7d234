// The way to the server: one socket, typed calls, and what the server says by itself.

import { batch, signal } from '@preact/signals';
import { Centrifuge, type ClientEvents } from 'centrifuge';
import { language, t } from '../i18n/index.ts';
import { backOff, countRequest } from './throttle.ts';
import type { Event, Methods, PersonItem } from './types.gen.ts';

export type Method = keyof Methods;
export type Request<M extends Method> = Methods[M][0];
export type Reply<M extends Method> = Methods[M][1];

/** The server's codes (docs/requests.md), by their numbers on the socket. */
const codes: Record<number, string> = {
  100: 'internal',
  101: 'unauthorized',
  103: 'denied',
  104: 'unsupported',
  107: 'invalid',
  109: 'unauthorized',
  111: 'exhausted',
  404: 'not_found',
  409: 'conflict',
  410: 'expired',
  413: 'too_large',
  500: 'damaged',
  503: 'overloaded',
  504: 'unknown',
};

/** After these it helps to ask again; `lost` says that there was no answer at all. */
const passing = new Set(['lost', 'exhausted', 'overloaded', 'unknown']);

/** ApiError is an answer that says no: a code for programs, and the server's sentence. */
export class ApiError extends Error {
  readonly code: string;
  readonly english: string; // As the server has said it, for screens that take a value out of it.
  constructor(code: string, sentence: string, english = sentence) {
    super(sentence);
    this.code = code;
    this.english = english;
  }
  get passing() {
    return passing.has(this.code);
  }
}

/** toApiError is what the server has said, in the person's language if that can be loaded. What it calls a meetup is an event on the screen. */
export async function toApiError(code: string, sentence: string): Promise<ApiError> {
  const to = language.value;
  return new ApiError(
    code,
    to === 'en'
      ? sentence.replace(/(\ba )?meetup/g, (_, a) => (a ? 'an event' : 'event'))
      : await import('../i18n/refusals.ts').then(
          (m) => m.translateRefusal(sentence, to),
          () => sentence,
        ),
    sentence,
  );
}

/** connected says whether the server hears us now. */
export const connected = signal(false);

/** closeCode is the code with which the server has closed the connection for good, or 0. */
export const closeCode = signal(0);

/** What the server says by itself. */
export interface Listener {
  /** An event of a log, in order; and a signal, which is in none. */
  event(channel: string, event: Event): void;
  signal(event: Event): void;
  /** The connection stands again: signals may have been lost. */
  connected(): void;
  /** More has happened than comes by itself: ask for it. */
  behind(): void;
}

/** timeouts is how long a call waits, in ms. A page of a sync takes long on a slow network, and asking again only adds to it. */
const timeouts = { connection: 5000, reply: 30_000 };

let client: Centrifuge | undefined;

/** socket is for screens that are loaded later, and subscribe by themselves. */
export const socket = () => client;

/** connect opens the connection, and keeps opening it until the server ends it for good. */
export function connect(token: string, listener: Listener) {
  client?.disconnect();
  client = new Centrifuge(address(), {
    token,
    getToken,
    data: deviceInfo(),
    timeout: timeouts.reply,
    minReconnectDelay: 300,
    maxReconnectDelay: 10_000,
  });
  let joining = false; // The channels of a new connection are being named.
  const events: Partial<ClientEvents> = {
    connected: () => {
      connected.value = joining = true;
      setTimeout(() => {
        joining = false;
      });
      listener.connected();
      listener.behind(); // Even if all events are recovered: how far people have read is in no log.
    },
    // A conversation that comes or goes later is new, or has become small or large.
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

// Events that arrive close together are drawn together: one by one, thousands froze the page for
// minutes. They are gathered for as long as the last drawing took, within these bounds, in ms.
const batchDelay = { least: 10, most: 500, now: 10 };
const gathered: (() => void)[] = [];

/** The event after a reply is not held back: it is usually what the person has just done. */
let replied = false;

function gather(tell: () => void) {
  gathered.push(tell);
  if (replied) deliver();
  else if (gathered.length === 1) setTimeout(deliver, batchDelay.now);
  replied = false;
}

/** deliver passes on what was gathered. It also runs before each reply, which must not overtake an event. */
function deliver() {
  if (!gathered.length) return;
  const began = performance.now();
  batch(() => {
    for (const tell of gathered.splice(0)) {
      try {
        tell();
      } catch (error) {
        reportError(error);
      } // One event that fails must not take the others with it.
    }
  });
  // Preact has queued the drawing as a microtask, so this one runs after it.
  queueMicrotask(() => {
    batchDelay.now = Math.min(batchDelay.most, batchDelay.least + performance.now() - began);
  });
}

/** tooSlow is the code for a token that came too late. The SDK gives up, but a busy device or a bad network is enough for it. */
const tooSlow = 3502;

/** codeSignedOut is the code for a device that was signed out on another one. */
export const codeSignedOut = 4502;

/** codeExpired is the code for a token whose time is over. */
export const codeExpired = 109;

/** getToken is called when a token ends. After an error the SDK tries again; without a token it stops. */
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

/** disconnect closes the connection for good. */
export function disconnect() {
  client?.disconnect();
  client = undefined;
}

/** call asks the server for something. It throws an ApiError. */
export async function call<M extends Method>(method: M, request: Request<M>): Promise<Reply<M>> {
  if (!client) throw new ApiError('lost', t.offline);
  try {
    if (!connected.value) await client.ready(timeouts.connection);
    if (!('request_id' in request)) countRequest();
    return (await inTurn(method + JSON.stringify(request), client.rpc(method, request))).data as Reply<M>;
  } catch (e) {
    const { code = 0, message = '' } = e as { code?: number; message?: string };
    if (codes[code] === 'exhausted') backOff();
    throw code < 100 ? new ApiError('lost', t.offline) : await toApiError(codes[code] ?? `${code}`, message); // Below 100 are the SDK's own: it had no answer.
  } finally {
    deliver();
    replied = true;
  }
}

/** unanswered has the last call of each question that is on its way. */
const unanswered = new Map<string, Promise<unknown>>();

/**
 * inTurn holds a reply back until the same question from before has its own. The server answers queries side by side, so
 * otherwise an old answer could come last, and would stay on the screen.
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

/** Who has left a conversation often comes back: it is heard for a while longer. */
const lingering = 30_000;
const watchers = new Map<string, number>();

/** watch hears the log of a large conversation until the returned function is called. */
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
    }); // 0: it was ended here.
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

/** watchPerson hears the card of a person, and each later one, until the returned function is called or the server refuses. */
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
    conversation ? { data: { conversation_id: conversation } } : {},
  );
  subscription.on('subscribed', (s) => hear(s.data));
  subscription.on('publication', (p) => hear(p.data));
  subscription.on('unsubscribed', (u) => {
    if (u.code) refused();
  }); // 0: it was ended here.
  subscription.subscribe();
  return () => hearer.removeSubscription(subscription);
}

/** address is where the socket is: where the page came from. */
const address = () => `${location.origin.replace('http', 'ws')}/connection/websocket`;

/** deviceInfo says what people see of this browser in their list of devices. */
export function deviceInfo() {
  const agent = navigator.userAgent;
  const first = (names: string[]) => names.find((name) => agent.includes(name));
  const browser = first(['Edg', 'OPR', 'Firefox', 'Chrome', 'Safari']) ?? 'Browser';
  const model = { Edg: 'Edge', OPR: 'Opera' }[browser] ?? browser;
  const os = first(['Android', 'iPhone', 'iPad', 'Windows', 'Mac OS', 'CrOS', 'Linux']) ?? '';
  return { model, os, sdk: 'centrifuge-js', app: 'Kith web' };
}
