// Client-side rate limiting for queries triggered by events. Without it, other users could generate enough
// events to exhaust the request limit that all of this user's devices share.

import type { Timers } from './timers.ts';

/**
 * Token bucket parameters in ms: cost per request, burst capacity, maximum wait, and the wait after a rate
 * limit error.
 */
const [cost, burst, maxWait, penalty] = [250, 15_000, 3000, 6000];

export function createThrottle(timers: Timers) {
  let paidAt = 0;
  let timer: (() => void) | undefined;
  const waiting = new Map<unknown, () => unknown>();

  /** countRequest charges one request to the token bucket. */
  function countRequest() {
    const now = performance.now();
    if (paidAt < now + burst + maxWait) paidAt = Math.max(paidAt, now) + cost;
  }

  function backOff() {
    paidAt = performance.now() + burst + penalty;
  }

  /**
   * throttled runs `run` as soon as the rate limit allows. Queued calls with the same key are coalesced into
   * the latest. To keep the queue bounded, never use keys that other users control.
   */
  function throttled(run: () => unknown, key: unknown = run) {
    waiting.set(key, run);
    if (!timer) next();
  }

  function next(due = false) {
    timer = undefined;
    for (const [key, run] of waiting) {
      const wait = paidAt - burst - performance.now();
      if (wait > 0 && !due) return void (timer ??= timers.after(wait, () => next(true)));
      due = false;
      waiting.delete(key);
      run();
    }
  }

  return { countRequest, backOff, throttled };
}
