// Others decide how many events come, and all devices of a person share one limit of requests. So what
// an event makes the page ask waits while the page has asked a lot.

/** In ms: what one question costs, how much may be spent at once, and the longest wait. */
const [cost, burst, longest] = [250, 15_000, 3000];

let paidAt = 0;
let timer: ReturnType<typeof setTimeout> | undefined;
const waiting = new Map<unknown, () => unknown>();

/** spend counts questions. */
export function spend(questions: number) {
  const now = performance.now();
  paidAt = Math.min(Math.max(paidAt, now) + questions * cost, now + burst + longest);
}

/** paced asks now, or in its turn. Of those that wait with the same key, only the last is asked. */
export function paced(ask: () => unknown, key: unknown = ask) {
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
