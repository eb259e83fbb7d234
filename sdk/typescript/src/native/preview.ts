// Decrypts the message of a push notification without a client.

import { KithError } from '../errors.ts';
import { post } from '../http.ts';
import type { Method } from '../methods.ts';
import { parseToken } from '../token.ts';
import type { Event } from '../types.ts';
import type { EngineMethods } from './exchange.ts';
import { Host, toError } from './host.ts';
import { storeName, type Runtime } from './runtime.ts';

/** PreviewRequest names a message, and says how to fetch it. */
export interface PreviewRequest {
  /** The server's address. */
  url: string;
  /** A token of the user and device. It is never refreshed. */
  token: string;
  chatId: number;
  seq: number;
  /** Replaces the global fetch. */
  fetch?: typeof fetch;
}

/** preview opens the store read-only, so a client may be using it. */
export async function preview(runtime: Runtime, request: PreviewRequest): Promise<Event<'MessageSent'>> {
  const { url, token, chatId, seq, fetch } = request;
  const session = parseToken(token);
  if (!session) throw new KithError('unauthorized', 'the token is not a JWT');
  const key = await runtime.storeKey();
  const host = await Host.start(runtime, storeName(session.tenant, session.user), true, {
    now: Date.now,
    call: (method, body) => post(url, method as Method, body as never, { token, fetch }),
    onError() {}, // The request fails with the same reason.
  });
  try {
    await host.open(session.user, key, true);
    const { body, error } = await host.request('Engine.Preview', { conversation_id: chatId, seq });
    if (error) throw toError(error);
    return (body as EngineMethods['Preview'][1]).message;
  } finally {
    await host.close();
  }
}
