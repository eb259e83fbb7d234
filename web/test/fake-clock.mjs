// Advances a page's timers without waiting for them, and without running ahead of the server.

/** The clock advances this far at a time, in ms. */
const step = 250;

/** installClock gives the pages of a new browser context a fake clock. It also runs by itself, in real time. */
export async function installClock(context) {
  await context.addInitScript(keepRealFrames);
  await context.addInitScript(trackRequests);
  await context.clock.install();
}

/**
 * passTime advances a page's clock by at least `ms`. Before each step and at the end, it waits until the page has drawn
 * and the server has answered its WebSocket requests. A slow machine therefore does as much in that time as a fast one.
 */
export async function passTime(page, ms) {
  for (let passed = 0; passed < ms; passed += step) {
    await page.evaluate(awaitReplies);
    await page.clock.runFor(step);
  }
  await page.evaluate(awaitReplies);
}

/** pauseClock stops a page's clock a few seconds ahead, so that only passTime advances it. */
export async function pauseClock(page) {
  await page.clock.pauseAt((await page.evaluate(() => Date.now())) + 5000);
}

/** keepRealFrames runs in a page. It keeps Playwright from faking animation frames, because scroll events need real ones. */
function keepRealFrames() {
  for (const name of ['requestAnimationFrame', 'cancelAnimationFrame']) {
    const real = globalThis[name];
    Object.defineProperty(globalThis, name, { get: () => real, set() {} });
  }
}

/** trackRequests runs in a page, and defines `hasPendingRequests`. */
function trackRequests() {
  const idsIn = (frame) => frame.split('\n').flatMap((line) => (line && JSON.parse(line).id) || []);
  const pending = new Map(); // The IDs of unanswered requests, by socket.
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (frame) {
    if (!pending.has(this)) {
      pending.set(this, new Set());
      this.addEventListener('message', ({ data }) => {
        for (const id of idsIn(data)) pending.get(this).delete(id);
      });
    }
    for (const id of idsIn(frame)) pending.get(this).add(id);
    send.call(this, frame);
  };
  globalThis.hasPendingRequests = () =>
    [...pending].some(([socket, ids]) => socket.readyState === WebSocket.OPEN && ids.size > 0);
}

/** awaitReplies runs in a page. */
async function awaitReplies() {
  do await new Promise(requestAnimationFrame);
  while (globalThis.hasPendingRequests());
}
