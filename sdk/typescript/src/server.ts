// The client for an app's backend. See docs/backend.md.

import { importPKCS8, SignJWT } from 'jose';
import { KithError } from './errors.ts';
import { post } from './http.ts';
import type { Method, Reply, Request } from './methods.ts';
import { writeStream, type StreamCalls, type StreamOptions, type StreamResult } from './stream-writer.ts';
import { retryDelay, type Backoff } from './timers.ts';
import { randomId } from './token.ts';
import type { CreateUserRequest, CreateUserResponse } from './types.ts';
import { createWebhookHandler, verifyWebhook } from './webhooks.ts';
import type { Webhook, WebhookHandler, WebhookHandlers, WebhookHeaders } from './webhooks.ts';

export { KithError } from './errors.ts';
export type { StreamOptions, StreamResult } from './stream-writer.ts';
export type { CheckWebhook, EventWebhook, Webhook, WebhookHandler, WebhookHandlers } from './webhooks.ts';

/** ServerOptions configure a KithServerClient. Only `url` is always required. */
export interface ServerOptions {
  /** The server, such as `https://chat.example.com`. */
  url: string;
  /** A server key from `kith key create`, for calls. */
  key?: string;
  /** Signs tokens: the tenant's `keys.hs256` secret or, with `algorithm`, a private key in PKCS #8 PEM format. */
  signingKey?: string;
  /** The default is HS256. */
  algorithm?: 'HS256' | 'EdDSA' | 'ES256' | 'RS256';
  /** The tokens' `kid` header, which selects a key of the tenant's `keys.jwks`. */
  keyId?: string;
  /** The tokens' `tenant` claim. It is required if the server has several tenants. */
  tenant?: string;
  /** The webhook's secret, which starts with `whsec_`. */
  webhookSecret?: string;
  /** How often a failed call is repeated. The default is 5. */
  maxRetries?: number;
  /** The delay between retries in ms, unless the server asks for a longer one. */
  backoff?: Backoff;
  /** Replaces the global fetch. */
  fetch?: typeof fetch;
}

/** TokenOptions configure KithServerClient.createToken. */
export interface TokenOptions {
  /** The token's lifetime in seconds. The default is one hour. */
  expiresIn?: number;
  /** More claims, such as `aud` or `birthdate`. */
  claims?: Record<string, unknown>;
}

/** ServerCallOptions configure one call. */
export interface ServerCallOptions {
  /** The limit for each attempt, in ms. The default is 15 seconds. */
  timeout?: number;
  /** Aborts the call and its retries. The call then fails with `offline`. */
  signal?: AbortSignal;
}

/** ServerRequest is a method's request, in which `request_id` is optional. */
export type ServerRequest<M extends Method> =
  Request<M> extends { request_id: string } ? Omit<Request<M>, 'request_id'> & { request_id?: string } : Request<M>;

type HasCursor<T> = string extends keyof T ? false : 'cursor' extends keyof T ? true : false;

/** PagedMethod is a method whose request and response have a `cursor`. */
export type PagedMethod = {
  [M in Method]: HasCursor<Request<M>> | HasCursor<Reply<M>> extends true ? M : never;
}[Method];

const defaultTokenSeconds = 3600;
const defaultMaxRetries = 5;
const defaultBackoff: Backoff = { min: 250, max: 8000 };

/** A call fails instead of waiting longer than this for a retry, in ms. */
const maxRetryAfter = 60_000;

/** These methods deliver their message again if they are repeated, so they are not retried after an unknown outcome. */
const unrepeatable: ReadonlySet<Method> = new Set(['Rooms.Send', 'Calls.Signal']);

/** How many users upsertUsers creates at once. More would only reach the key's rate limit sooner. */
const maxConcurrentUpserts = 8;

/** KithServerClient signs tokens, calls the API with a server key, and verifies webhooks. Never use it in an app. */
export class KithServerClient {
  readonly #options: ServerOptions;
  #userHeader?: string;

  constructor(options: ServerOptions) {
    if (!/^https?:\/\//.test(options.url)) throw new KithError('invalid', 'url must start with http:// or https://');
    this.#options = options;
  }

  /** createToken signs an access token for a user's device. It makes no request. */
  async createToken(userId: string, deviceId: string, options: TokenOptions = {}): Promise<string> {
    if (!userId || !deviceId) throw new KithError('invalid', 'a token needs a user ID and a device ID');
    const { algorithm = 'HS256', keyId, tenant } = this.#options;
    const signingKey = this.#required('signingKey');
    const key = algorithm === 'HS256' ? new TextEncoder().encode(signingKey) : await importPKCS8(signingKey, algorithm);
    const iat = Math.floor(Date.now() / 1000);
    const exp = iat + (options.expiresIn ?? defaultTokenSeconds);
    return new SignJWT({ ...options.claims, sub: userId, device: deviceId, tenant, iat, exp })
      .setProtectedHeader({ alg: algorithm, typ: 'JWT', kid: keyId })
      .sign(key);
  }

  /** asUser returns a client whose calls act as a user, instead of as the tenant. */
  asUser(userId: string): KithServerClient {
    // An empty header would act as the tenant, and HTTP would trim the spaces, which names another user.
    if (!userId || /^ | $|\p{Cc}/u.test(userId)) throw new KithError('invalid', 'the user ID is empty or malformed');
    const client = new KithServerClient(this.#options);
    client.#userHeader = String.fromCharCode(...new TextEncoder().encode(userId)); // fetch sends one byte per character.
    return client;
  }

  /**
   * call invokes a method, and rejects with a KithError. It retries a `retryable` error with the same request ID, and
   * waits as long as the server asks. Set `request_id` to make your own retries idempotent too.
   */
  async call<M extends Method>(
    method: M,
    request: ServerRequest<M>,
    options: ServerCallOptions = {},
  ): Promise<Reply<M>> {
    const { url, maxRetries = defaultMaxRetries, backoff = defaultBackoff, fetch: send = fetch } = this.#options;
    const token = this.#required('key');
    const headers = {
      ...(this.#userHeader && { 'Kith-User': this.#userHeader }),
      ...(!(request as { request_id?: string }).request_id && { 'Idempotency-Key': randomId() }),
    };
    for (let attempt = 0; ; attempt++) {
      let retryAfter = 0;
      const sendWithHeaders: typeof fetch = async (input, init) => {
        const response = await send(input, { ...init, headers: { ...init?.headers, ...headers } });
        retryAfter = 1000 * Number(response.headers.get('Retry-After')) || 0;
        return response;
      };
      try {
        return await post(url, method, request as Request<M>, { ...options, token, fetch: sendWithHeaders });
      } catch (error) {
        const { code, retryable } = error as KithError;
        const isSafe = !unrepeatable.has(method) || code === 'exhausted' || code === 'overloaded';
        const canRetry = retryable && isSafe && attempt < maxRetries && retryAfter <= maxRetryAfter;
        if (!canRetry || options.signal?.aborted) throw error;
        await sleep(Math.max(retryAfter, retryDelay(attempt, backoff)), options.signal);
      }
    }
  }

  /** pages yields each page of a list, such as `Users.List`. A page can be empty. */
  async *pages<M extends PagedMethod>(
    method: M,
    request: ServerRequest<M>,
    options?: ServerCallOptions,
  ): AsyncGenerator<Reply<M>, void> {
    let { cursor } = request as { cursor?: string };
    do {
      const page = await this.call(method, { ...request, cursor }, options);
      ({ cursor } = page as { cursor?: string });
      yield page;
    } while (cursor);
  }

  /**
   * upsertUsers creates or updates any number of users, and returns the responses in order. It stops at the first
   * failure, whose `params.user_id` names the user. Repeating the call is safe.
   */
  async upsertUsers(users: readonly CreateUserRequest[], options?: ServerCallOptions): Promise<CreateUserResponse[]> {
    const responses: CreateUserResponse[] = [];
    const queue = users.entries();
    let failure: KithError | undefined;
    const work = async (): Promise<void> => {
      for (const [i, user] of queue) {
        if (failure) return;
        try {
          responses[i] = await this.call('Users.Create', user, options);
        } catch (error) {
          const { code, message, reason, params } = error as KithError;
          const details = { reason, params: { ...params, user_id: user.user_id }, cause: error };
          failure ??= new KithError(code, `user ${user.user_id}: ${message}`, details);
        }
      }
    };
    await Promise.all(Array.from({ length: maxConcurrentUpserts }, work));
    if (failure) throw failure;
    return responses;
  }

  /**
   * streamMessage shows Markdown in a chat or thread while `source` yields its pieces, and then sends it as one message.
   * Call it on a client from `asUser`. It stops reading at 32 KiB, or when a reader stops the stream. If `source` throws or
   * the server rejects the text, it sends the text so far with the ending FAILED, and rejects with that error.
   */
  async streamMessage(
    chatId: number,
    source: AsyncIterable<string> | Iterable<string>,
    { replyTo, provider, model }: StreamOptions = {},
  ): Promise<StreamResult> {
    const { stream_id } = await this.call('Streams.Start', {
      conversation_id: chatId,
      reply_to: replyTo,
      provider,
      model,
    });
    const stream = { conversation_id: chatId, stream_id };
    const once = new KithServerClient({ ...this.#options, maxRetries: 0 }); // The next write has newer text.
    once.#userHeader = this.#userHeader;
    const calls: StreamCalls = {
      write: (text) => once.call('Streams.Write', { ...stream, text }),
      finish: (text, ending) => this.call('Streams.Finish', { ...stream, text, ending }),
      sleep,
    };
    return writeStream(calls, source);
  }

  /**
   * verifyWebhook returns the event or check in a webhook request. Pass the body as it arrived, not parsed. It throws a
   * KithError with the code `unauthorized` if the signature is wrong, or is more than five minutes old.
   */
  verifyWebhook(body: string | Uint8Array, headers: WebhookHeaders): Webhook {
    return verifyWebhook(this.#required('webhookSecret'), body, headers);
  }

  /** webhookHandler returns a handler for `node:http` or Express. No middleware may read the body before it. */
  webhookHandler(handlers: WebhookHandlers): WebhookHandler {
    return createWebhookHandler(this.#required('webhookSecret'), handlers);
  }

  #required(name: 'key' | 'signingKey' | 'webhookSecret'): string {
    const value = this.#options[name]?.trim(); // Kith also ignores the line break at the end of a secret's file.
    if (!value) throw new KithError('invalid', `the option ${name} is required`);
    return value;
  }
}

/** sleep waits for `delay` ms, or until the signal aborts. */
function sleep(delay: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = setTimeout(wake, delay);
    signal?.addEventListener('abort', wake);
  });
}
