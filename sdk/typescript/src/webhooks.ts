// Verifies and answers the requests that Kith sends to an app's webhook.

import { Webhook as Verifier } from 'standardwebhooks';
import { KithError } from './errors.ts';
import type { Event, Events, MessageCheckData, MessageCheckResult, Signal, WebhookEventData } from './types.ts';

/** Dotted converts an event's name to its webhook type, such as MessageSent to message.sent. */
type Dotted<Name extends string, Done extends string = ''> = Name extends `${infer First}${infer Rest}`
  ? Dotted<Rest, `${Done}${Done extends '' ? '' : First extends Lowercase<First> ? '' : '.'}${Lowercase<First>}`>
  : Done;

type StoredEvent = Exclude<keyof Events, Signal>;

interface Delivery {
  /** The `webhook-id` header. An event can arrive more than once, with the same ID. */
  id: string;
  /** In RFC 3339 format. */
  timestamp: string;
}

/** EventWebhook is an event. Its `type` determines the type of `data.event`. docs/backend.md lists those that are sent. */
export type EventWebhook = {
  [Name in StoredEvent]: Delivery & {
    type: Dotted<Name>;
    data: Omit<WebhookEventData, 'event'> & { event: Event<Name> };
  };
}[StoredEvent];

/** CheckWebhook asks whether to accept, refuse or rewrite what a user wrote. */
export interface CheckWebhook extends Delivery {
  type: 'message.check';
  data: MessageCheckData & { texts: { field: string; text: string }[] };
}

/** Webhook is a verified request. */
export type Webhook = EventWebhook | CheckWebhook;

/** WebhookHeaders are a request's headers, from the Fetch API or from Node. */
export type WebhookHeaders = Headers | Record<string, string | string[] | undefined>;

/** WebhookHandlers receive verified requests. If one throws, the response has the status 500. */
export interface WebhookHandlers {
  /** Kith sends the event again if this throws, or takes more than 8 seconds. */
  onEvent?(event: EventWebhook): unknown;
  /** Must answer within a second. Returning nothing accepts the text. Without this handler, a check gets the status 500. */
  onCheck?(check: CheckWebhook): MessageCheckResult | void | Promise<MessageCheckResult | void>;
  /** Receives what the other handlers throw, and why a request was rejected. The default logs it. */
  onError?(error: unknown): void;
}

/** WebhookHandler takes Node's IncomingMessage and ServerResponse. */
export type WebhookHandler = (
  request: AsyncIterable<Uint8Array> & { headers: WebhookHeaders },
  response: { writeHead(status: number, headers: Record<string, string>): unknown; end(body?: string): unknown },
) => Promise<void>;

/** Limits what an unauthenticated request can make the handler buffer. Kith's requests are far smaller. */
const maxBodyBytes = 4 << 20;

export function verifyWebhook(secret: string, body: string | Uint8Array, headers: WebhookHeaders): Webhook {
  const isText = typeof body === 'string';
  if (!isText && !ArrayBuffer.isView(body)) throw new KithError('invalid', 'pass the raw body, not the parsed JSON');
  const fields = (headers instanceof Headers ? Object.fromEntries(headers) : headers) as Record<string, string>;
  const verifier = new Verifier(secret);
  let webhook: Webhook;
  try {
    webhook = verifier.verify(isText ? body : new TextDecoder().decode(body), fields) as Webhook;
  } catch (cause) {
    throw new KithError('unauthorized', `the webhook request is not from Kith: ${(cause as Error).message}`, { cause });
  }
  if (webhook.type === 'message.check') webhook.data.texts ??= [];
  const [, id] = Object.entries(fields).find(([name]) => name.toLowerCase() === 'webhook-id')!;
  return { ...webhook, id };
}

export function createWebhookHandler(secret: string, handlers: WebhookHandlers): WebhookHandler {
  const { onEvent, onCheck, onError = console.error } = handlers;

  async function answer(webhook: Webhook): Promise<MessageCheckResult> {
    if (webhook.type !== 'message.check') {
      await onEvent?.(webhook);
      return {};
    }
    if (!onCheck) throw new KithError('invalid', "the webhook's check is on, but there is no onCheck handler");
    return (await onCheck(webhook)) ?? {};
  }

  return async (request, response) => {
    let failureStatus = 401;
    try {
      const webhook = verifyWebhook(secret, await readBody(request), request.headers);
      failureStatus = 500;
      const body = JSON.stringify(await answer(webhook));
      response.writeHead(200, { 'Content-Type': 'application/json' });
      response.end(body);
    } catch (error) {
      response.writeHead(failureStatus, {});
      response.end();
      onError(error);
    }
  };
}

async function readBody(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > maxBodyBytes) throw new KithError('too_large', 'the webhook request is too large');
    text += decoder.decode(chunk, { stream: true });
  }
  if (!bytes) throw new KithError('invalid', 'the webhook request has no body; a middleware may have read it');
  return text + decoder.decode();
}
