// Measures UI latency with the CPU slowed down four times. Each result is the 95th percentile of the main thread's CPU
// time until the screen updates, so other programs barely affect it. Only the delivery of an edit to another user is
// measured in wall-clock time. The chat list's results are medians. Run it with `make bench`, or only the chat list
// with the argument `chat-list`.

import { shared, Fixture, until } from './fixture.mjs';

const slower = 4;
const times = 40;

const p95 = (all) => all.sort((a, b) => a - b)[Math.floor(all.length * 0.95)];
const report = (what, all, most) =>
  console.log(`${what.padEnd(44)} ${p95(all).toFixed(0).padStart(5)} ms   (at most ${most})`);

/** painted runs in the page. It performs an action, and returns when the result is painted. */
const painted = async (element, act) => {
  if (act === 'click') {
    const there = new Promise((resolve) => addEventListener('hashchange', resolve, { once: true }));
    element.click();
    await there;
  } else document.execCommand('insertText', false, act);
  await new Promise((resolve) =>
    requestAnimationFrame(() => {
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = resolve;
      port2.postMessage(0);
    }),
  );
};

/** meterOf returns a function that reports the CPU time of a user's page. A page load resets the time. */
async function meterOf({ context, page }) {
  const devtools = await context.newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  return async () =>
    (await devtools.send('Performance.getMetrics')).metrics.find((m) => m.name === 'TaskDuration').value *
    1000 *
    slower;
}

async function measure(fixture) {
  const ann = await fixture.person('Ann');
  const friends = await Promise.all(['Bob', 'Eve'].map((name) => fixture.apiUser(name)));
  for (const f of friends) {
    const talk = await fixture.direct(ann, f);
    for (let i = 0; i < 60; i++) await f.says(talk, `${i} ${'of some length '.repeat(i % 7)}`);
  }
  const computed = await meterOf(ann);
  const cost = async (act) => {
    const before = await computed();
    await act();
    return (await computed()) - before;
  };

  const opening = [],
    typing = [],
    starting = [];
  for (const name of ['Bob', 'Eve']) await ann.opens(name);
  for (let i = 0; i < times; i++) {
    const row = await ann.row(['Bob', 'Eve'][i % 2]).elementHandle();
    opening.push(await cost(() => row.evaluate(painted, 'click')));
  }
  const field = await ann.field.elementHandle();
  await field.focus();
  for (let i = 0; i < times; i++) typing.push(await cost(() => field.evaluate(painted, 'a')));
  report('a key in the composer', typing, 50);
  report('a conversation that was open before', opening, 100);

  const [bob] = friends;
  const talk = await fixture.direct(ann, bob);
  await ann.opens('Bob');
  const reaching = [];
  for (let i = 0; i < times; i++) {
    const seq = await bob.says(talk, `draft ${i}`);
    await ann.sees(`draft ${i}`);
    const began = Date.now();
    await bob.call('Messages.Edit', {
      conversation_id: talk,
      request_id: `edit ${i}`,
      seq,
      content: { text: { text: `final ${i}` } },
    });
    await ann.sees(`final ${i}`);
    reaching.push(Date.now() - began);
  }
  report('an edit, until somebody else sees it', reaching, 1000);

  await ann.installWorker();
  ann.link.cut();
  const address = ann.page.url();
  for (let i = 0; i < 10; i++) {
    await ann.closesPage();
    ann.page = await ann.context.newPage();
    const sinceOpened = await meterOf(ann);
    await ann.page.goto(address);
    await ann.row('Bob').waitFor();
    starting.push(await sinceOpened());
  }
  report('a start without a network', starting, 500);
}

/** firstRowTime runs in the page. It notes when the chat list first has a row. */
const firstRowTime = () =>
  new MutationObserver((_, observer) => {
    if (!document.querySelector('.dialogs a')) return;
    observer.disconnect();
    console.timeStamp('first row');
  }).observe(document, { childList: true, subtree: true });

/** untilFirstRow opens a new page, and returns the CPU time until its chat list has a row. */
async function untilFirstRow(context, url) {
  const page = await context.newPage();
  await page.addInitScript(firstRowTime);
  const devtools = await context.newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const stamped = new Promise((resolve) => devtools.once('Performance.metrics', resolve));
  await page.goto(url);
  const { metrics } = await stamped;
  return { page, time: metrics.find((m) => m.name === 'TaskDuration').value * 1000 * slower };
}

/** storedChats runs in the page. It returns the number of chats in the cache. */
async function storedChats() {
  const resultOf = (request) =>
    new Promise((resolve) => request.addEventListener('success', () => resolve(request.result)));
  let most = 0;
  for (const { name } of await indexedDB.databases()) {
    const database = await resultOf(indexedDB.open(name));
    for (const store of database.objectStoreNames) {
      const row = await resultOf(database.transaction(store).objectStore(store).get('cache:dialogs'));
      most = Math.max(most, row?.[1].length ?? 0);
    }
    database.close();
  }
  return most;
}

/** measureChatList returns the median times to the first row, for a user with `count` direct chats. */
async function measureChatList(fixture, count) {
  const owner = await fixture.apiUser(`Owner${count}`);
  await fixture.manyChats(owner, count);
  const loads = [];
  const reloads = [];
  for (let i = 0; i < 3; i++) {
    const context = await shared.context();
    const url = `http://127.0.0.1:${shared.server.port}/`;
    const first = await untilFirstRow(context, `${url}#token=${shared.server.token(owner.id, `browser-${i}`)}`);
    loads.push(first.time);
    await until(true, async () => (await first.page.evaluate(storedChats)) >= count);
    await first.page.close();
    reloads.push((await untilFirstRow(context, url)).time);
    await context.close();
  }
  const median = (all) => all.sort((a, b) => a - b)[1];
  return { 'a first load': median(loads), 'a reload': median(reloads) };
}

async function compareChatLists(fixture) {
  const few = await measureChatList(fixture, 200);
  const many = await measureChatList(fixture, 2000);
  for (const what of Object.keys(few))
    report(
      `the first of 2,000 chats, on ${what}`,
      [many[what]],
      `${(1.5 * few[what]).toFixed(0)}: 1.5 times that of 200`,
    );
}

await shared.start();
try {
  const fixture = new Fixture();
  if (process.argv[2] !== 'chat-list') await measure(fixture);
  await compareChatLists(fixture);
  await fixture.end();
} finally {
  await shared.stop();
}
