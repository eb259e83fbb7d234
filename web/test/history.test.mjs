// Tests long histories: the scroll position stays stable, and the page renders a limited number of messages.

import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { browserTest } from './browser-test.mjs';
import { passTime } from './fake-clock.mjs';
import { until } from './fixture.mjs';

/** The page holds at most this many messages. */
const most = 240;

browserTest('scrolling up 5,000 messages while others write: the text in view does not move', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  const talk = await fixture.direct(ann, bob);
  const first = await bob.says(talk, 'The first message');
  for (let i = 0; i < 5000; i += 500) {
    await Promise.all(
      Array.from({ length: 500 }, (_, n) => bob.says(talk, `m-${i + n} ${'of some length '.repeat((i + n) % 7)}`)),
    );
  }
  await bob.says(talk, 'Do you remember?', { reply: { seq: first } });
  await ann.row('Do you remember?').waitFor(); // Another test covers opening a chat during a flood of messages.
  await ann.opens('Bob'); // The chat opens where Ann stopped reading.
  await until(true, () => isInView(ann, 'The first message'));
  await goToNewest(ann);
  await ann.sees('Do you remember?');

  let writing = true;
  const writer = (async () => {
    for (; writing; await pause(500)) await bob.says(talk, 'and another one');
  })();
  const scrolled = await (await ann.log.elementHandle())
    .evaluate(scrollUp, { step: 450, until: 'm-3 of' })
    .finally(() => {
      writing = false;
    });
  await writer;
  const { frames, jumps, largest } = scrolled;
  assert.ok(frames > 300, `5,000 messages went by in ${frames} steps`);
  assert.deepEqual(jumps, [], 'the text in view moved by other than the scrolling');
  assert.ok(largest <= most, `the page held ${largest} messages, at most ${most}`);

  await bob.says(talk, 'And now?', { reply: { seq: first } });
  await goToNewest(ann);
  await until(true, () => isInView(ann, 'And now?'));
  await ann.log.getByRole('link', { name: 'Go to original message' }).last().click();
  await until(true, () => isInView(ann, 'The first message'));
  await ann.page.goBack();
  await goToNewest(ann);
  await until(true, () => isInView(ann, 'and another one'));
});

browserTest(
  'who has just scrolled up stays there, also if a message comes before the browser tells of the scrolling',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    for (let i = 0; i < 40; i++) await bob.says(talk, `m-${i}`);
    await until(true, () => isInView(ann, 'm-39'));
    // A shrinking composer also moves the scroll position. That must not count as scrolling by the user.
    await ann.page.evaluate(() => addEventListener('scroll', (event) => event.stopPropagation(), true));
    await ann.field.fill('1\n2\n3\n4\n5\n6');
    await bob.says(talk, 'Still at the end');
    await until(true, () => isInView(ann, 'Still at the end'));
    await ann.field.fill('');
    await bob.says(talk, 'And still');
    await until(true, () => isInView(ann, 'And still'));

    const top = () => ann.log.getByText('m-20', { exact: true }).evaluate((text) => text.getBoundingClientRect().top);
    await ann.log.evaluate((log) => {
      log.scrollTop -= 450;
    });
    const before = await top();
    await bob.says(talk, 'Meanwhile');
    await ann.sees('Meanwhile');
    assert.equal(await top(), before, 'the text in view has moved');
    await goToNewest(ann);
    await until(true, () => isInView(ann, 'Meanwhile'));
  },
);

browserTest('a flood of messages is drawn in batches, so the page does not freeze', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'Here they come');
  await ann.opens('Bob');
  await ann.sees('Here they come');
  await ann.log.evaluate((log) => {
    window.drawn = 0;
    new MutationObserver(() => window.drawn++).observe(log, { childList: true, subtree: true });
  });
  // An unanswered read marker would make the page replace its socket.
  await until(0, async () => (await ann.dialog(talk)).state.unread ?? 0);
  const flood = 400;
  ann.link.silence(); // The messages arrive in one burst, however slowly they were sent.
  await Promise.all(Array.from({ length: flood }, (_, n) => bob.says(talk, `m-${n}`)));
  await bob.says(talk, 'That was all');
  ann.link.restore();
  await until(true, () => isInView(ann, 'That was all'));
  const drawn = await ann.page.evaluate(() => window.drawn);
  assert.ok(drawn < flood / 2, `${flood} messages were drawn in ${drawn} steps`);
});

browserTest('who reads old messages and writes sees what they wrote', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  const talk = await fixture.direct(ann, bob);
  for (let i = 0; i < 80; i++) await bob.says(talk, `m-${i}`);
  await ann.opens('Bob'); // The chat opens at the first unread message.
  await until(true, () => isInView(ann, 'm-1'));
  await ann.page.locator('.jump-buttons [data-to=down]').click();
  await until(0, async () => (await ann.dialog(talk)).state.unread ?? 0);
  for (const missed of ['', 'One more thing']) {
    await ann.log.evaluate((box) => box.scrollBy(0, -box.clientHeight));
    await ann.page.locator('.jump-buttons [data-to=down]').waitFor();
    if (missed) {
      await bob.says(talk, missed); // It fits on the screen with the reply, so the send skips nothing.
      await ann.sees(missed);
    }
    await ann.writes(`Noted ${missed.length}`);
    await until(true, () => isInView(ann, `Noted ${missed.length}`));
  }
});

for (const [count, where] of [
  [40, 'on the device'],
  [150, 'still on the server'],
]) {
  browserTest(`opening a chat reads only what is in view, with messages that are ${where}`, async (fixture) => {
    const ann = await fixture.person('Ann');
    const bob = await fixture.apiUser('Bob');
    const talk = await fixture.direct(ann, bob);
    await ann.row('Bob').waitFor();
    if (count > 100) await ann.closesPage();
    for (let i = 1; i <= count; i++) await bob.says(talk, `m-${i}`);
    if (count > 100) await ann.opensApp();
    await ann.row(`m-${count}`).waitFor();
    await ann.opens('Bob');
    await until(true, () => isInView(ann, 'm-1'));
    const read = async () => count - ((await ann.call('Dialogs.List')).dialogs[0].state.unread ?? 0);
    await until(true, async () => (await read()) > 0);
    assert.ok((await read()) < 20, `${await read()} messages are read`);
    await goToNewest(ann);
    await until(count, read);
  });
}

const goToNewest = (person) => person.page.getByRole('button', { name: /new message|Go to latest message/ }).click();

/** isInView reports whether a text is inside the viewport. */
export async function isInView(person, text) {
  const box = await person.log
    .getByText(text, { exact: true })
    .last()
    .evaluateAll(([element]) => (element?.checkVisibility() ? element.getBoundingClientRect().toJSON() : null));
  const log = await person.log.boundingBox();
  return box !== null && box.y >= log.y && box.y + box.height <= log.y + log.height;
}

/**
 * scrollUp runs in the page. In each frame, it scrolls by less than a screen, and checks that the top message moved by
 * the same distance. It stops when the page contains the text `until`.
 */
async function scrollUp(log, { step, until }) {
  const frame = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  const { top } = log.getBoundingClientRect();
  const jumps = [];
  let largest = 0,
    n = 0;
  for (; !log.textContent.includes(until); n++) {
    const deadline = performance.now() + 40_000;
    while (log.scrollTop <= step && performance.now() < deadline) await frame(); // Wait for older messages to load.
    if (log.scrollTop <= step) throw new Error(`no more messages came after ${n} steps`);
    const text = [...log.querySelectorAll('[data-seq]')].find((el) => el.getBoundingClientRect().bottom > top + 40);
    const before = text.getBoundingClientRect().top;
    log.scrollTop -= step;
    await frame();
    const moved = Math.round(text.getBoundingClientRect().top - before - step);
    if (moved) jumps.push(moved);
    if (n % 20 === 0) largest = Math.max(largest, log.textContent.match(/m-\d+/g)?.length ?? 0);
  }
  return { frames: n, jumps, largest };
}

/** inView scrolls by a fraction of the screen, and returns the seqs of the first and last visible messages. */
const inView = (person, by = 0) =>
  person.log.evaluate(async (log, by) => {
    log.scrollTop += by * log.clientHeight;
    for (let i = 0; i < 2; i++) await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    const { top, bottom } = log.getBoundingClientRect();
    const seen = [...log.querySelectorAll('[data-seq]')].filter(
      (el) => el.getBoundingClientRect().bottom > top && el.getBoundingClientRect().top < bottom,
    );
    return [seen[0], seen.at(-1)].map((el) => Number(el.dataset.seq));
  }, by);

const saysMany = (person, talk, n) => Promise.all(Array.from({ length: n }, () => person.says(talk, 'ok')));

const focus = (person, on) =>
  person.page.evaluate((on) => {
    document.hasFocus = () => on;
    dispatchEvent(new Event('focus'));
  }, on);
const placeOf = async (person, seq) => (await person.log.locator(`[data-seq="${seq}"]`).boundingBox()).y;

/** refuse runs in the page. Until the next call, each request that contains `text` fails with `overloaded`. */
function refuse(text) {
  const { send } = (globalThis.socket ??= { send: WebSocket.prototype.send });
  WebSocket.prototype.send = function (data) {
    for (const line of String(data).split('\n')) {
      if (!text || !line.includes(text)) send.call(this, line);
      else {
        globalThis.refused = true;
        setTimeout(
          () =>
            this.dispatchEvent(
              new MessageEvent('message', {
                data: JSON.stringify({
                  id: JSON.parse(line).id,
                  error: { code: 503, message: '{"code":"overloaded"}' },
                }),
              }),
            ),
          20,
        );
      }
    }
  };
}

const awaitRefusal = (person) => until(true, () => person.page.evaluate(() => globalThis.refused));

for (const height of [800, 2000]) {
  browserTest(
    `who reads on after hundreds of new messages passes each of them, on a screen of ${height} px`,
    async (fixture) => {
      const { ann, bob, talk } = await fixture.chat();
      await ann.page.setViewportSize({ width: 1080, height });
      const read = Math.max(...(await saysMany(bob, talk, 100)));
      await until(read, async () => (await inView(ann))[1]);
      let [, last] = await inView(ann, -0.5);
      await saysMany(bob, talk, 400);
      const end = await bob.says(talk, 'The end');
      await ann.row('The end').waitFor();
      for (let steps = 0; last < end; steps++) {
        const before = last;
        // Scrolling makes no progress while the next page is loading, so that does not count as a step.
        await until(true, async () => {
          const [first, next] = await inView(ann, 0.9);
          assert.ok(first <= last + 1 && steps < 200, `after ${last} comes ${first}`);
          last = next;
          return last > before;
        });
      }
    },
  );
}

browserTest('a page that is opened on a chat stops at what has come since it was closed', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const seq = await bob.says(talk, 'Good night');
  await until(seq, async () => (await ann.dialog(talk)).state.read);
  await until(true, async () => (await ann.storedData()).includes(`"read":${seq}`));
  const address = ann.page.url();
  await ann.page.goto('about:blank');
  await bob.says(talk, 'Good morning');
  await saysMany(bob, talk, 80);
  await ann.page.goto(address);
  await ann.log.getByText('81 new messages').waitFor();
  await until(true, () => isInView(ann, 'Good morning'));
});

browserTest(
  'a chat stops at what was missed without a network, a sync leaves it there, and a link leads past it',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat({ fakeClock: true });
    await until(await bob.says(talk, 'Good night'), async () => (await ann.dialog(talk)).state.read);
    await ann.installWorker();
    ann.link.cut();
    await bob.says(talk, 'Good morning');
    await saysMany(bob, talk, 80);
    ann.link.restore();
    await ann.log.getByText('81 new messages').waitFor();
    await until(true, () => isInView(ann, 'Good morning'));
    await saysMany(bob, talk, 100);
    const seq = await bob.says(talk, 'Look at this');
    await saysMany(bob, talk, 50);
    await fixture.group('Lunch', ann);
    await ann.row('Lunch').waitFor();
    await passTime(ann.page, 1500); // Long enough for the page to send a read marker.
    await until(true, () => isInView(ann, 'Good morning'));
    assert.ok((await ann.dialog(talk)).state.unread > 200);
    await ann.page.goto('about:blank');
    await ann.page.goto(`${ann.link.url}/#/c/${talk}/${seq}`);
    await until(true, () => isInView(ann, 'Look at this'));
  },
);

browserTest(
  'links lead back and forth to messages that the device lacks, and only what was in sight is read',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    const goes = (to) =>
      ann.page.evaluate((to) => {
        location.hash = to;
      }, to);
    await goes('#/');
    await ann.log.waitFor({ state: 'detached' });
    for (let i = 0; i < 3; i++) await saysMany(bob, talk, 300);
    await bob.says(talk, 'The end');
    await ann.row('The end').click();
    const read = async () => (await ann.dialog(talk)).state.read ?? 0;
    await until(true, async () => (await read()) > 5);
    assert.ok((await read()) < 25, `she has read up to ${await read()}`);
    for (const seq of [500, 150, 890, 100, 400]) {
      await goes(`#/c/${talk}/${seq}`);
      await until(true, () => inView(ann).then(([first, last]) => first <= seq && seq <= last));
    }
  },
);

browserTest('a link past unread messages leaves them unread, and a button leads back to them', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { fakeClock: true }), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'Good morning');
  await saysMany(bob, talk, 78);
  const seq = await bob.says(talk, 'The end');
  await ann.row('The end').waitFor();
  await ann.page.evaluate((to) => {
    location.hash = to;
  }, `#/c/${talk}/${seq}`);
  await until(true, () => isInView(ann, 'The end'));
  for (const by of [-0.2, 0.2, -1]) await inView(ann, by);
  await passTime(ann.page, 1500); // Long enough for the page to send a read marker.
  assert.equal((await ann.dialog(talk)).state.unread, 80);
  await ann.page.getByRole('button', { name: 'Go to latest message' }).waitFor();
  await fixture.screenshot(ann, 'past-unread');
  await ann.page.getByRole('button', { name: '80 new messages' }).click();
  await until(true, () => isInView(ann, 'Good morning'));
  await until(true, async () => (await ann.dialog(talk)).state.unread < 80);
  assert.ok((await ann.dialog(talk)).state.unread > 60);
});

browserTest(
  'unread messages that cannot be fetched stay unread for who has scrolled, also if the network returns between two tries',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann', { fakeClock: true }), await fixture.apiUser('Bob')];
    const talk = await fixture.direct(ann, bob);
    await bob.says(talk, 'Good morning');
    await saysMany(bob, talk, 300);
    await bob.says(talk, 'The end');
    await ann.row('The end').waitFor();
    await ann.goesOffline();
    await ann.opens('Bob');
    const now = () => ann.page.evaluate(() => performance.now());
    const betweenTries = (await now()) + 5300; // The first request fails after 5 s, and the page can retry after 6 s.
    await ann.sees('The end');
    await inView(ann, -0.3);
    await ann.page.clock.runFor(Math.max(0, Math.ceil(betweenTries - (await now()))));
    ann.link.restore();
    await ann.page.evaluate(() => {
      for (const event of ['offline', 'online']) dispatchEvent(new Event(event));
    }); // These events make the client reconnect immediately.
    await ann.page.getByText('You’re offline.').waitFor({ state: 'detached' });
    await passTime(ann.page, 1500); // Long enough for the page to send a read marker.
    await ann.page.getByRole('button', { name: '302 new messages' }).click();
    await until(true, () => isInView(ann, 'Good morning'));
    assert.ok((await ann.dialog(talk)).state.unread > 270);
  },
);

browserTest('unread messages that cannot be fetched stay unread, and come with the network', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { fakeClock: true }), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await ann.installWorker();
  await bob.says(talk, 'Good morning');
  await saysMany(bob, talk, 300);
  await bob.says(talk, 'The end');
  await ann.page.reload();
  await fixture.group('Lunch', ann);
  await ann.row('Lunch').waitFor();
  ann.link.cut();
  await ann.opens('Bob');
  await ann.sees('The end');
  await passTime(ann.page, 7000); // Long enough for the page's request to fail.
  ann.link.restore();
  await until(true, () => isInView(ann, 'Good morning'));
  assert.ok((await ann.dialog(talk)).state.unread > 270);
});

browserTest(
  'what was read without a network stays read, also if the page is closed before the network returns',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    const unread = async () => (await ann.dialog(talk)).state.unread ?? 0;
    for (const closes of [false, true]) {
      await ann.page.evaluate(() => {
        location.hash = '#/';
      });
      await ann.log.waitFor({ state: 'detached' });
      await saysMany(bob, talk, 44);
      const end = await bob.says(talk, `The end ${closes}`);
      await ann.row(`The end ${closes}`).waitFor();
      await ann.goesOffline();
      await ann.opens('Bob');
      await until(end, async () => (await inView(ann, 0.9))[1]);
      await until(true, async () => (await ann.storedData()).includes(`"read":${end}`));
      if (closes) await ann.page.reload();
      ann.link.restore();
      await until(0, unread);
      assert.equal((await inView(ann))[1], end);
    }
  },
);

browserTest('what was read without a network in a second tab stays read when that is closed', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await ann.installWorker();
  const first = ann.page;
  await ann.opensApp();
  const seq = await bob.says(talk, 'Good morning');
  for (const page of [first, ann.page]) await page.getByText('Good morning').waitFor();
  await ann.goesOffline();
  await ann.opens('Bob');
  await until(true, async () => (await ann.storedData()).includes(`"read":${seq}`));
  await ann.closesPage();
  ann.link.restore();
  await until(seq, async () => (await ann.dialog(talk)).state.read);
});

browserTest('the line of new messages goes when they were read on another device', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await saysMany(bob, talk, 40);
  await bob.says(talk, 'The end');
  await until(true, async () => (await ann.storedData()).includes('"unread":41'));
  await ann.page.goto('about:blank');
  await ann.says(talk, 'Answered on the phone');
  await ann.page.goto(`${ann.link.url}/#/c/${talk}`);
  await until(true, () => isInView(ann, 'Answered on the phone'));
  assert.deepEqual(await ann.reads(/\d+ new messages/g), []);
});

browserTest(
  'when another device has read a part, the line of new messages moves and the rest stays unread',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann', { fakeClock: true }), await fixture.apiUser('Bob')];
    const talk = await fixture.direct(ann, bob);
    await saysMany(bob, talk, 39);
    const seq = await bob.says(talk, 'Read on the phone');
    await saysMany(bob, talk, 19);
    await bob.says(talk, 'The end');
    await ann.row('The end').click();
    await ann.log.getByText('60 new messages').waitFor();
    await ann.call('Receipts.MarkRead', { conversation_id: talk, seq });
    await ann.log.getByText('20 new messages').waitFor();
    await passTime(ann.page, 1500); // Long enough for the page to send a read marker.
    assert.equal((await ann.dialog(talk)).state.unread, 20);
  },
);

browserTest(
  'an old part of a chat loses what has expired without a network, and gives way when the chat is cleared',
  async (fixture) => {
    const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
    const talk = await fixture.direct(ann, bob);
    await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 86_400 });
    const seq = await bob.says(talk, 'for a day');
    await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 0 });
    await bob.says(talk, 'for good');
    await saysMany(bob, talk, 400);
    await ann.says(talk, 'The end');
    const other = await fixture.person('Ann'); // This second browser has only the newest messages.
    await other.page.evaluate((to) => {
      location.hash = to;
    }, `#/c/${talk}/${seq}`);
    await other.sees('for a day');
    await other.goesOffline();
    await other.page.clock.setSystemTime(Date.now() + 86_400_000);
    await other.seesNoMore('for a day');
    await other.sees('for good');
    await other.page.clock.setSystemTime(Date.now());
    other.link.restore();
    await other.page.getByText('You’re offline.').waitFor({ state: 'detached' });
    await bob.call('Directs.Clear', { conversation_id: talk });
    await other.seesNoMore('for good');
    await bob.says(talk, 'A new beginning');
    await other.sees('A new beginning');
  },
);

browserTest(
  'an old part in which all messages in sight have expired does not keep them without a network',
  async (fixture) => {
    const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
    const talk = await fixture.direct(ann, bob);
    await bob.says(talk, 'for good');
    await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 86_400 });
    await saysMany(bob, talk, 250);
    const seq = await bob.says(talk, 'for a day');
    await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 0 });
    await saysMany(bob, talk, 300);
    await ann.says(talk, 'The end');
    const other = await fixture.person('Ann');
    await other.page.evaluate((to) => {
      location.hash = to;
    }, `#/c/${talk}/${seq}`);
    await other.sees('for a day');
    await other.goesOffline();
    await other.page.clock.setSystemTime(Date.now() + 86_400_000);
    await other.seesNoMore('for a day');
  },
);

browserTest(
  'the reader keeps their place if the network goes again just after a long sync, and then loses what was deleted',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat({ fakeClock: true });
    await saysMany(bob, talk, 30);
    const seq = await bob.says(talk, 'A mistake');
    await saysMany(bob, talk, 30);
    await bob.says(talk, 'The end');
    await ann.sees('The end'); // A link to the newest message would keep following new ones.
    await ann.page.evaluate((to) => {
      location.hash = to;
    }, `#/c/${talk}/${seq}`);
    await until(true, () => isInView(ann, 'A mistake'));
    const before = await placeOf(ann, seq - 1);
    await ann.goesOffline();
    await bob.call('Messages.Revoke', { conversation_id: talk, seq });
    for (let i = 0; i < 2; i++) await saysMany(bob, talk, 300);
    await ann.page.exposeFunction('cut', () => ann.link.cut());
    await ann.page.evaluate(() => {
      const { send } = WebSocket.prototype;
      WebSocket.prototype.send = function (data) {
        if (!String(data).includes('"around"')) return send.call(this, data);
        WebSocket.prototype.send = send;
        return globalThis.cut();
      };
    });
    ann.link.restore();
    await until('cut', () => ann.link.state);
    await ann.page.getByText('You’re offline.').waitFor();
    await passTime(ann.page, 6000); // Long enough for the page's request to fail.
    assert.equal(await placeOf(ann, seq - 1), before);
    ann.link.restore();
    await ann.seesNoMore('A mistake');
    assert.equal(await placeOf(ann, seq - 1), before);
  },
);

browserTest(
  'what comes while the window is behind others stays unread, also after another device has read the rest',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
    const talk = await fixture.direct(ann, bob);
    await saysMany(bob, talk, 50);
    const seq = await bob.says(talk, 'Good night');
    await ann.row('Good night').click();
    await ann.log.getByText('51 new messages').waitFor();
    await focus(ann, false);
    await ann.call('Receipts.MarkRead', { conversation_id: talk, seq });
    await until(true, () => isInView(ann, 'Good night'));
    await bob.says(talk, 'Good morning');
    await saysMany(bob, talk, 98);
    await bob.says(talk, 'The end');
    await until(true, () => isInView(ann, 'The end'));
    await focus(ann, true);
    await ann.log.getByText('100 new messages').waitFor();
    await until(true, () => isInView(ann, 'Good morning'));
    assert.ok((await ann.dialog(talk)).state.unread > 70);
  },
);

browserTest('the arrow keys pass each message of a long turn', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await saysMany(bob, talk, 150);
  const end = await ann.says(talk, 'The end');
  const { page, log } = await fixture.person('Ann');
  await page.evaluate((to) => {
    location.hash = to;
  }, `#/c/${talk}`);
  await log.locator(`[data-seq="${end}"]`).focus();
  for (let seq = end - 1; seq > end - 130; seq--) {
    await log.locator(`[data-seq="${seq}"]`).waitFor();
    await page.keyboard.press('ArrowUp');
    assert.equal(await page.evaluate(() => document.activeElement.dataset.seq), String(seq));
  }
});

browserTest('without a network, all unread messages that the device has can be scrolled to', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await saysMany(bob, talk, 80);
  await ann.says(talk, 'Good night');
  await ann.page.evaluate(() => {
    location.hash = '#/';
  });
  await ann.log.waitFor({ state: 'detached' });
  await saysMany(bob, talk, 44);
  const end = await bob.says(talk, 'The end');
  await until(true, async () => (await ann.storedData()).includes('The end'));
  await ann.goesOffline();
  await ann.page.reload();
  await ann.opens('Bob');
  await until(end, async () => (await inView(ann, 0.9))[1]);
});

browserTest('when the unread messages on the screen expire, the later ones stay unread', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 86_400 });
  await saysMany(bob, talk, 130);
  await bob.call('Timers.SetAutoDelete', { conversation_id: talk, seconds: 0 });
  await bob.says(talk, 'Good morning');
  await saysMany(bob, talk, 300);
  const other = await fixture.person('Ann', { fakeClock: true });
  await other.opens('Bob');
  await until(true, async () => (await ann.dialog(talk)).state.read > 5);
  await other.goesOffline();
  await other.page.clock.setSystemTime(Date.now() + 86_400_000);
  await until(0, () => other.log.getByText('disappearing message').count());
  await other.page.clock.setSystemTime(Date.now());
  other.link.restore();
  await other.page.getByText('You’re offline.').waitFor({ state: 'detached' });
  await passTime(other.page, 3000); // Long enough for the page to send a read marker.
  assert.ok((await ann.dialog(talk)).state.unread > 270);
});

browserTest('a chat that is cleared leaves the screen of who has scrolled up in it', async (fixture) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await saysMany(bob, talk, 200);
  await ann.says(talk, 'The end');
  const other = await fixture.person('Ann');
  await other.opens('Bob');
  await until(true, async () => (await other.reads(/ok/g)).length > 50);
  await inView(other, -0.5);
  await bob.call('Directs.Clear', { conversation_id: talk });
  await until([], () => other.reads(/ok|The end/g));
});

browserTest('while a busy server refuses the sync, what was missed stays unread', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat({ fakeClock: true });
  const seq = await bob.says(talk, 'Good night');
  await until(true, async () => (await ann.storedData()).includes(`"read":${seq}`));
  await until(seq, async () => (await ann.dialog(talk)).state.read);
  const address = ann.page.url();
  await ann.page.goto('about:blank');
  await bob.says(talk, 'Good morning');
  await saysMany(bob, talk, 150);
  await ann.page.addInitScript(refuse, 'Dialogs.Sync');
  await ann.page.goto(address);
  await ann.sees('Good night');
  await awaitRefusal(ann);
  await passTime(ann.page, 2000); // Long enough for the page to send a read marker.
  await ann.page.evaluate(refuse);
  await until(true, () => isInView(ann, 'Good morning'));
  assert.ok((await ann.dialog(talk)).state.unread > 120);
});

browserTest(
  'a chat whose messages a busy server has refused gets them later, and meanwhile loses what is deleted',
  async (fixture) => {
    const [reader, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
    const talk = await fixture.direct(reader, bob);
    const seq = await bob.says(talk, 'A mistake');
    await saysMany(bob, talk, 100);
    const ann = await fixture.person('Ann', { fakeClock: true });
    await ann.row('Bob').waitFor();
    await ann.page.evaluate(refuse, 'Messages.History');
    await ann.opens('Bob');
    await awaitRefusal(ann);
    await passTime(ann.page, 3000); // The first retries are refused, too.
    await ann.page.evaluate(refuse);
    await until(true, () => isInView(ann, 'A mistake'));

    await ann.page.evaluate(refuse, '"around"');
    await saysMany(bob, talk, 100);
    await fixture.group('Lunch', ann); // Triggers a sync, which keeps only the newest messages.
    await ann.row('Lunch').waitFor();
    await bob.call('Messages.Revoke', { conversation_id: talk, seq });
    await ann.seesNoMore('A mistake');
  },
);

browserTest('the text in view does not move when the message at its top grows, shrinks or goes', async (fixture) => {
  const [reader, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(reader, bob);
  const earlier = await saysMany(bob, talk, 30);
  const tall = await bob.says(talk, `${'line\n'.repeat(100)}end`);
  await saysMany(bob, talk, 100);
  await reader.says(talk, 'The end');
  const ann = await fixture.person('Ann');
  await ann.page.evaluate((to) => {
    location.hash = to;
  }, `#/c/${talk}/${tall}`);
  await ann.log.getByText('line').waitFor();
  const shows = async (px) => {
    await ann.log.evaluate(
      (log, [seq, px]) => {
        log.scrollTop +=
          log.querySelector(`[data-seq="${seq}"]`).getBoundingClientRect().bottom -
          log.getBoundingClientRect().top -
          px;
      },
      [tall, px],
    );
    assert.equal((await inView(ann))[0], tall);
  };
  const becomes = async (lines) => {
    await bob.call('Messages.Edit', {
      conversation_id: talk,
      seq: tall,
      content: { text: { text: `${'line\n'.repeat(lines)}end` } },
    });
    await until(lines, async () => (await ann.reads(/line/g)).length);
  };
  await shows(560);
  const top = await placeOf(ann, tall);
  await becomes(95);
  assert.equal(await placeOf(ann, tall), top, 'she reads it');
  await shows(10);
  const before = await placeOf(ann, tall + 5);
  await becomes(100);
  assert.equal(await placeOf(ann, tall + 5), before, 'she reads what follows it');
  await bob.call('Messages.Revoke', { conversation_id: talk, seq: tall });
  await until([], () => ann.reads(/line/g));
  assert.equal(await placeOf(ann, tall + 5), before);

  await inView(ann, 0.5);
  const [first] = await inView(ann);
  const then = await placeOf(ann, first + 5);
  await reader.call('Messages.Delete', {
    conversation_id: talk,
    seqs: [...earlier.sort((a, b) => a - b).slice(0, 20), first],
  });
  await ann.log.locator(`[data-seq="${first}"]`).waitFor({ state: 'detached' });
  assert.equal(await placeOf(ann, first + 5), then);
});

browserTest(
  'what comes behind a sheet stays unread, and who scrolls in a window without the focus stays where they are',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann', { fakeClock: true }), await fixture.apiUser('Bob')];
    const talk = await fixture.group('Club', bob, ann);
    const unread = async () => (await ann.dialog(talk)).state.unread;
    const hello = await bob.says(talk, 'Hello');
    await ann.opens('Club');
    await until(hello, async () => (await ann.dialog(talk)).state.read);
    await ann.log.getByRole('button', { name: /Bob/ }).first().click();
    await ann.page.getByRole('dialog').waitFor();
    await bob.says(talk, 'Good morning');
    const newest = Math.max(...(await saysMany(bob, talk, 39)));
    await ann.log.locator(`[data-seq="${newest}"]`).waitFor();
    await passTime(ann.page, 1500); // Long enough for the page to send a read marker.
    assert.equal(await unread(), 40);
    await ann.page.keyboard.press('Escape');
    await until(true, () => isInView(ann, 'Good morning'));
    await goToNewest(ann);
    await until(undefined, unread);

    await focus(ann, false);
    await saysMany(bob, talk, 99);
    await bob.says(talk, 'The end');
    await until(true, () => isInView(ann, 'The end'));
    const sight = await inView(ann, -2);
    await focus(ann, true);
    await passTime(ann.page, 1500); // Long enough for the page to send a read marker.
    assert.deepEqual([await inView(ann), await unread()], [sight, 100]);
  },
);

browserTest(
  'a link out of a sheet reads nothing on its way, the button down stops at what is unread, and a sheet that vanishes covers nothing',
  async (fixture) => {
    const [reader, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
    const [club, talk] = [await fixture.group('Club', bob, reader), await fixture.direct(reader, bob)];
    for (const text of ['First pin', 'Second pin'])
      await bob.call('Pins.Pin', { conversation_id: club, seq: await bob.says(club, text) });
    await saysMany(bob, club, 200);
    await reader.says(club, 'Hello');
    const ann = await fixture.person('Ann', { fakeClock: true });
    const opensPins = async () => {
      await ann.page.locator('.pinned button').click();
      await ann.page.getByRole('dialog').waitFor();
    };
    await ann.opens('Club');
    await opensPins();
    await bob.says(club, 'Good morning');
    await saysMany(bob, club, 38);
    await bob.says(club, 'The end');
    await ann.sees('The end');
    await ann.page.getByRole('dialog').getByRole('link', { name: 'First pin' }).click();
    await until(true, () => isInView(ann, 'First pin'));
    await passTime(ann.page, 1500); // Long enough for the page to send a read marker.
    assert.equal((await ann.dialog(club)).state.unread, 40);
    await goToNewest(ann);
    await until(true, () => isInView(ann, 'Good morning'));

    await opensPins();
    await bob.call('Groups.Remove', { conversation_id: club, user_id: ann.id });
    await ann.page.getByRole('dialog').waitFor({ state: 'detached' });
    const seq = await bob.says(talk, 'Sorry');
    await ann.row('Sorry').click();
    await until(seq, async () => (await ann.dialog(talk)).state.read);
  },
);
