// Client-side rate limiting for queries triggered by events. Without it, other users could generate enough
// events to exhaust the request limit that all of this user's devices share.

/**
 * Token bucket parameters in ms: cost per request, burst capacity, maximum wait, and the wait after a rate
 * limit error.
 */
const [cost, burst, longest, rest] = [250, 15_000, 3000, 6000];

let paidAt = 0;
let timer: ReturnType<typeof setTimeout> | undefined;
const waiting = new Map<unknown, () => unknown>();

/** countRequest charges one request to the token bucket. */
export function countRequest() {
  const now = performance.now();
  if (paidAt < now + burst + longest) paidAt = Math.max(paidAt, now) + cost;
}

export function backOff() {
  paidAt = performance.now() + burst + rest;
}

/**
 * throttled runs `ask` as soon as the rate limit allows. Queued calls with the same key are coalesced into
 * the latest. To keep the queue bounded, never use keys that other users control.
 */
export function throttled(ask: () => unknown, key: unknown = ask) {
  waiting.set(key, ask);
  if (!timer) next();
}

function next(due = false) {
  timer = undefined;
  for (const [key, ask] of waiting) {
    const wait = paidAt - burst - performance.now();
    if (wait > 0 && !due) return void (timer ??= setTimeout(next, wait, true));
    due = false;
    waiting.delete(key);
    ask();
  }
}
