// WebSocket transport: typed API calls and server-pushed events over one Centrifuge connection.

import { batch, signal, untracked } from '@preact/signals-core';
import { Centrifuge, type ClientEvents } from 'centrifuge';
import type { Context } from './context.ts';
import type { Problem } from './errors.ts';
import { withEpoch, withoutLocalTargets } from './epoch.ts';
import type { Method, Reply, Request } from './methods.ts';
import { platform } from './platform.ts';
import { createStallDetector, observeSockets, stallTimeout } from './socket.ts';
import type { Event, PersonItem } from './types.ts';

/** Listener receives server-pushed events and connection changes. */
export interface Listener {
  /** `event` receives durable log events in order. `signal` receives ephemeral events. */
  event(channel: string, event: Event): void;
  signal(event: Event): void;
  /** Called after each connect or reconnect. Only the user's own log is replayed, so the client must sync. */
  connected(): void;
  /** Called before a conversation's first event on this connection. */
  subscribed(conversation: number): void;
  /** Called when the server stops sending a conversation's events. */
  unsubscribed(): void;
}

/** How long a call waits for a connection, in ms. */
const connectionTimeout = 5000;

/** How long a call waits for its reply, in ms. Stall detection finds a dead socket sooner. */
const replyTimeout = stallTimeout.max + stallTimeout.min;

/** The bounds of how long `probe` waits for data, in ms. Within them, it waits for two round trips. */
const probeTimeout = { min: 800, max: 4000 };

/** The round trip is estimated as the fastest of this many recent calls. */
const roundTripSamples = 3;

/** The minimum time between the requests of `checkForStall`, in ms. */
const stallCheckInterval = 2000;

/** A cheap query that tests the socket. */
const probeMethod = 'Messages.Limits';

/** The limit on a request's JSON, in bytes. A much larger request would make the server end the connection. */
const maxRequestBytes = 64 * 1024;

/** How long to stay subscribed after a chat is closed, in ms. Users often reopen it. */
const unsubscribeDelay = 30_000;

/** codeSignedOut is the disconnect code for a device that was signed out remotely. */
export const codeSignedOut = 4502;

/** The reasons of a failed refresh that erase the user's data. See "Signing out" in docs/sdks.md. */
export const revokedReasons = ['device_signed_out', 'own_account_deleted', 'refresh_token_reused'];

/** codeExpired is the error code for an expired token. */
export const codeExpired = 109;

const offline: Problem = { code: 'offline', detail: 'no connection to the server' };

const tooLarge: Problem = { code: 'too_large', detail: 'the request is too large' };

function parseProblem(message: string): Problem {
  try {
    return JSON.parse(message);
  } catch {
    return { code: 'unknown', detail: message };
  }
}

export type Connection = ReturnType<typeof createConnection>;

export function createConnection(ctx: Context) {
  const { timers, throttle } = ctx;

  /** connected is true while the WebSocket is connected. */
  const connected = signal(false);

  /** closeCode is the code of a terminal disconnect, or 0 if there has been none. */
  const closeCode = signal(0);

  /** paused is true between `pause` and `resume`. */
  const paused = signal(false);

  /** started is true between `connect` and `disconnect`. */
  const started = signal(false);

  /** pongs counts the answers to the server's pings. */
  const pongs = signal(0);

  /** activeCalls is the number of calls that are waiting for the socket or for a reply. */
  const activeCalls = signal(0);

  /** replacements counts the sockets that `reconnect` has replaced. */
  const replacements = signal(0);

  /** progress increases with each connection, successful call and `reportProgress`. */
  const progress = signal(0);

  function reportProgress() {
    progress.value = progress.peek() + 1;
  }

  const shouldConnect = () => started.value && !paused.value && !closeCode.value;
  const stalls = createStallDetector(timers, reconnect);
  let client: Centrifuge | undefined;
  let cancelProbe: (() => void) | undefined;
  let checkingForStall = false;

  /** The durations of the latest successful calls, in ms. */
  let roundTrips: number[] = [];

  /** When the current socket was created, in Unix ms, or 0 if there is none. */
  let socketCreatedAt = 0;

  /** Set if an expired token should be replaced without backoff. It applies to one attempt. */
  let skipTokenBackoff = false;

  /** socket returns the Centrifuge client, for features that manage their own subscriptions. */
  const socket = () => client;

  /** connect opens the WebSocket and reconnects automatically until a terminal disconnect. */
  function connect(token: string, listener: Listener) {
    client?.disconnect();
    client = new Centrifuge(`${ctx.url.replace('http', 'ws')}/connection/websocket`, {
      token,
      getToken: ctx.getToken,
      websocket: observeSockets((ctx.websocket ?? WebSocket) as typeof WebSocket, {
        onCreate() {
          socketCreatedAt = Date.now();
          stalls.start();
        },
        onClose() {
          socketCreatedAt = 0;
          stalls.stop();
          endProbe();
        },
        onData() {
          stalls.onData();
          endProbe();
        },
        onPong: () => pongs.value++,
      }),
      getData: async () => ({ ...ctx.device(), lazy_channels: true }),
      timeout: replyTimeout,
      minReconnectDelay: ctx.backoff?.min ?? 300,
      maxReconnectDelay: ctx.backoff?.max ?? 10_000,
    });
    let joining = false; // True while Centrifuge drops the previous connection's channels.
    const events: Partial<ClientEvents> = {
      connected: () => {
        stalls.stop();
        reportProgress();
        joining = true;
        timers.after(0, () => {
          joining = false;
        });
        batch(() => {
          connected.value = true;
          listener.connected();
        });
      },
      subscribed: ({ channel }) => {
        if (channel.startsWith('c:')) listener.subscribed(Number(channel.slice(2)));
      },
      unsubscribed: () => {
        if (!joining) listener.unsubscribed();
      },
      error: ({ type, error }) => {
        if (type !== 'connect' || error.code !== codeExpired || !skipTokenBackoff) return;
        reconnect();
        skipTokenBackoff = false;
      },
      publication: (p) => queueEvent(() => listener.event(p.channel, p.data)),
      message: (m) => queueEvent(() => listener.signal(m.data)),
      connecting: () => {
        connected.value = false;
      },
      disconnected: (d) => {
        deliver();
        connected.value = false;
        closeCode.value ||= d.code;
      },
    };
    for (const [name, handler] of Object.entries(events)) client.on(name as keyof ClientEvents, handler as () => void);
    closeCode.value = 0;
    started.value = true;
    if (!paused.value) client.connect();
  }

  /** reconnect replaces the socket at once. Calls in flight fail with `offline`. It does nothing while paused. */
  function reconnect() {
    untracked(() => {
      client?.disconnect();
      skipTokenBackoff = true;
      if (!shouldConnect()) return;
      platform.closeIdleConnections?.();
      client?.connect();
      replacements.value++;
    });
  }

  /** pause closes the socket until `resume`. Subscriptions are kept. */
  function pause() {
    paused.value = true;
    client?.disconnect();
  }

  /** resume ends a pause, and connects with a new socket. */
  function resume() {
    paused.value = false;
    reconnect();
  }

  /** probe replaces the socket unless it is new or delivers data promptly. Call it when the app may have been suspended. */
  function probe(minTimeout = probeTimeout.min) {
    const roundTrip = roundTrips.length ? Math.min(...roundTrips) : 0;
    const timeout = Math.max(minTimeout, Math.min(2 * roundTrip, probeTimeout.max));
    if (!connected.peek()) {
      if (Date.now() - socketCreatedAt > timeout) reconnect();
      return;
    }
    cancelProbe ??= timers.after(timeout, reconnect);
    client?.rpc(probeMethod, {}).catch(() => {}); // An error is data, too.
  }

  function endProbe() {
    cancelProbe?.();
    cancelProbe = undefined;
  }

  /** checkForStall makes a request, so that stall detection covers an idle socket. It is rate-limited. */
  async function checkForStall() {
    if (checkingForStall || !connected.peek()) return;
    checkingForStall = true;
    await Promise.allSettled([callServer(probeMethod, {}), timers.sleep(stallCheckInterval)]);
    checkingForStall = false;
  }

  // Events are rendered in batches, because rendering thousands individually freezes the page for minutes.
  // The batching delay, in ms, follows the duration of the last render.
  const batchDelay = { min: 10, max: 500, current: 10 };
  const queued: (() => void)[] = [];

  /** The first event after a reply skips batching, because it usually reflects the user's own action. */
  let replied = false;

  function queueEvent(handle: () => void) {
    queued.push(handle);
    if (replied) deliver();
    else if (queued.length === 1) timers.after(batchDelay.current, deliver);
    replied = false;
  }

  /**
   * deliver flushes the batched events. It also runs before each reply, so that replies never overtake
   * events.
   */
  function deliver() {
    if (!queued.length) return;
    const start = performance.now();
    batch(() => {
      for (const handle of queued.splice(0)) {
        try {
          handle();
        } catch (error) {
          ctx.onError(error);
        } // One failing handler must not drop the rest of the batch.
      }
    });
    // UI frameworks queue their render as a microtask, so this callback runs after it.
    queueMicrotask(() => {
      batchDelay.current = Math.min(batchDelay.max, batchDelay.min + performance.now() - start);
    });
  }

  /** disconnect closes the connection without reconnecting. */
  function disconnect() {
    client?.disconnect();
    client = undefined;
    started.value = false;
  }

  /** call invokes an API method, normally over the WebSocket. It throws a KithError on failure. */
  const call = <M extends Method>(method: M, request: Request<M>): Promise<Reply<M>> =>
    (ctx.hooks.route?.(method, request) as Promise<Reply<M>> | undefined) ?? callServer(method, request);

  /** callServer is like call, but bypasses the route hook. Only encryption may use it. */
  async function callServer<M extends Method>(method: M, given: Request<M>): Promise<Reply<M>> {
    const request = withEpoch(method, withoutLocalTargets(given), ctx.epoch.peek());
    const overHttp = ctx.callHttp?.(method, request);
    if (overHttp) return overHttp as Promise<Reply<M>>;
    const json = JSON.stringify(request);
    if (new TextEncoder().encode(json).length > maxRequestBytes) throw await ctx.toError(tooLarge);
    activeCalls.value = activeCalls.peek() + 1;
    try {
      if (!connected.peek()) await timers.until(() => connected.value || !shouldConnect(), connectionTimeout);
      if (!client || !connected.peek()) throw new Error('not connected');
      if (!('request_id' in request)) throttle.countRequest();
      const sentAt = Date.now();
      const response = client.rpc(method, request);
      stalls.watch(response);
      const { data } = await inOrder(method + json, response);
      roundTrips = [...roundTrips, Date.now() - sentAt].slice(-roundTripSamples);
      reportProgress();
      return data as Reply<M>;
    } catch (e) {
      const { code = 0, message = '' } = e as { code?: number; message?: string };
      if (code < 100) throw await ctx.toError(offline); // Centrifuge uses codes below 100 when it gets no response.
      const problem = parseProblem(message);
      if (problem.code === 'exhausted') throttle.backOff();
      throw await ctx.toError(problem);
    } finally {
      deliver();
      replied = true;
      activeCalls.value = activeCalls.peek() - 1;
    }
  }

  /** The latest in-flight call, keyed by method and request body. */
  const inFlight = new Map<string, Promise<unknown>>();

  /**
   * inOrder delays a reply until earlier identical calls have settled. The server runs queries concurrently,
   * so a stale reply could otherwise arrive last and overwrite newer data.
   */
  function inOrder<T>(key: string, reply: Promise<T>): Promise<T> {
    const earlier = inFlight.get(key);
    const next = earlier ? Promise.allSettled([earlier, reply]).then(() => reply) : reply;
    const end = () => {
      if (inFlight.get(key) === next) inFlight.delete(key);
    };
    inFlight.set(key, next);
    next.then(end, end);
    return next;
  }

  const watchers = new Map<string, number>();

  /** watch subscribes to a large conversation's events and returns a function that unsubscribes. */
  function watch(conversation: number, listener: Listener, onMissedEvents: () => void): () => void {
    const channel = `c:${conversation}`;
    let subscription = client?.getSubscription(channel);
    if (client && !subscription) {
      subscription = client.newSubscription(channel);
      subscription.on('publication', (p) => queueEvent(() => listener.event(channel, p.data)));
      subscription.on('subscribed', (s) => {
        if (!s.recovered) onMissedEvents();
      });
      subscription.on('unsubscribed', (u) => {
        if (u.code) listener.signal({ type: 'AccessChanged', channel, body: {} } as Event);
      }); // Code 0 means that this client unsubscribed.
    }
    if (subscription?.state === 'unsubscribed') subscription.subscribe();
    watchers.set(channel, (watchers.get(channel) ?? 0) + 1);
    const leave = () => {
      const left = watchers.get(channel)! - 1;
      if (left) watchers.set(channel, left);
      else watchers.delete(channel);
      if (!left && subscription) client?.removeSubscription(subscription);
    };
    return () => timers.after(unsubscribeDelay, leave);
  }

  /**
   * watchPerson calls `onCard` with a user's card and with each update, or `onRejected` if the server rejects or
   * ends the subscription. It returns a function that unsubscribes.
   */
  function watchPerson(
    id: string,
    conversation: number | undefined,
    onCard: (card: PersonItem) => void,
    onRejected: () => void,
  ): () => void {
    const owner = client;
    if (!owner) return onRejected;
    const subscription = owner.newSubscription(
      `p:${id}`,
      conversation && conversation > 0 ? { data: { conversation_id: conversation } } : {}, // Secret chats have negative IDs.
    );
    subscription.on('subscribed', (s) => onCard(s.data));
    subscription.on('publication', (p) => onCard(p.data));
    subscription.on('unsubscribed', (u) => {
      if (u.code) onRejected();
    }); // Code 0 means that this client unsubscribed.
    subscription.subscribe();
    return () => owner.removeSubscription(subscription);
  }

  return {
    connected,
    closeCode,
    started,
    paused,
    pongs,
    activeCalls,
    replacements,
    progress,
    reportProgress,
    socket,
    connect,
    reconnect,
    pause,
    resume,
    probe,
    checkForStall,
    disconnect,
    call,
    callServer,
    watch,
    watchPerson,
  };
}
