// Others decide how many events come, and all devices of a person share one limit of requests. So what
// an event makes the page ask waits while the page has asked a lot.

/** In ms: what one question costs, how much may be spent at once, the longest wait, and that after the server has said that it was too much. */
const [cost, burst, longest, rest] = [250, 15_000, 3000, 6000];

let paidAt = 0;
let timer: ReturnType<typeof setTimeout> | undefined;
const waiting = new Map<unknown, () => unknown>();

/** countRequest counts a question. */
export function countRequest() {
  const now = performance.now();
  if (paidAt < now + burst + longest) paidAt = Math.max(paidAt, now) + cost;
}

export function backOff() {
  paidAt = performance.now() + burst + rest;
}

/** throttled asks now, or in its turn. Of those that wait with the same key, only the last is asked. Others must not be able to make up keys. */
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
