// API calls over HTTP.

import { fromProblem, KithError, type Problem } from './errors.ts';
import type { Auth } from './token.ts';
import type { Method, Reply, Request } from './methods.ts';

/** How long to wait for a response, in ms. */
const defaultTimeout = 15_000;

/** HttpOptions configure one HTTP call. */
export interface HttpOptions {
  token?: string;
  /** In ms. The default is 15 seconds. */
  timeout?: number;
  /** Aborts the call, which then fails with `offline`. */
  signal?: AbortSignal;
  /** Replaces the global fetch. */
  fetch?: typeof fetch;
}

/** noResponse returns the error for a request that the server did not answer. */
export const noResponse = (cause?: unknown) => new KithError('offline', 'the server did not respond', { cause });

/** responseError returns the error of a failed response. An error page from a proxy counts as `offline`. */
export async function responseError(response: Response): Promise<KithError> {
  const problem: Problem | undefined = await response.json().catch(() => undefined);
  return typeof problem?.code === 'string' ? fromProblem(problem) : noResponse(`HTTP ${response.status}`);
}

/** post calls a method of the server at `url`. It rejects with a KithError, and does not retry. */
export async function post<M extends Method>(
  url: string,
  method: M,
  request: Request<M>,
  { token, signal, timeout = defaultTimeout, fetch: send = fetch }: HttpOptions = {},
): Promise<Reply<M>> {
  const body = JSON.stringify(request);
  const deadline = new AbortController(); // React Native has no AbortSignal.timeout.
  const abort = () => deadline.abort();
  const timer = setTimeout(abort, timeout);
  signal?.addEventListener('abort', abort);
  if (signal?.aborted) abort();
  try {
    const response = await send(`${url.replace(/\/$/, '')}/v1/${method}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) },
      body,
      signal: deadline.signal,
    });
    if (!response.ok) throw await responseError(response);
    return await response.json();
  } catch (error) {
    throw error instanceof KithError ? error : noResponse(error);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
  }
}

/** withToken runs `request` with the current token. If that is rejected, it retries once with a refreshed token. */
export async function withToken<T>(auth: Auth, request: (token: string) => Promise<T>): Promise<T> {
  const token = await auth.getToken(false);
  return request(token).catch(async (error: KithError) => {
    const fresh = error.code === 'unauthorized' ? await auth.getToken(true) : token;
    if (fresh === token) throw error;
    return request(fresh);
  });
}
