// Measures UI latency with the CPU slowed down four times. Each result is the 95th percentile of the main thread's CPU
// time until the screen updates, so other programs barely affect it. Only the delivery of an edit to another user is
// measured in wall-clock time. Run it with `make bench`.

import { shared, Fixture } from './fixture.mjs';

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

await shared.start();
try {
  const fixture = new Fixture();
  await measure(fixture);
  await fixture.end();
} finally {
  await shared.stop();
}
