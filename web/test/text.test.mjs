// Tests that any message or name is rendered as plain text, and fits the layout.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { shared } from './fixture.mjs';

const phone = { width: 390, height: 780 };

browserTest('what people write neither runs as code nor breaks the page', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.apiUser('Bob');
  const name = 'Nikolaos '.repeat(7).trim();
  await bob.call('Profiles.Change', {
    request_id: 'long',
    first_name: `<b>${name.slice(0, 40)}`,
    last_name: 'Papadimitriou'.repeat(5).slice(0, 64),
  });
  const talk = await fixture.direct(ann, bob);
  const group = await fixture.group(`<script>window.ran = 1</script> ${'x'.repeat(96)}`, bob, ann);
  const texts = [
    '<img src=x onerror="window.ran = 1">',
    '<script>window.ran = 1</script>',
    '</textarea><svg onload="window.ran = 1">',
    'javascript:window.ran=1 http://x/"onmouseover="window.ran=1',
    'w'.repeat(4000),
    'line\n'.repeat(800).trim(),
    'English שלום English مرحبا 123 \u202e reversed',
    'ẑ̴̡̧'.repeat(100),
  ];
  for (const conversation of [talk, group]) for (const text of texts) await bob.says(conversation, text);
  for (const chat of [talk, group]) {
    await ann.page.evaluate((id) => {
      location.hash = `#/c/${id}`;
    }, chat);
    await ann.sees(texts[0]);
    await ann.log.getByText(texts[6]).waitFor();
    for (const size of [{ width: 1280, height: 800 }, phone]) {
      await ann.page.setViewportSize(size);
      const wide = await ann.log.evaluate((log) => [
        document.documentElement.scrollWidth - innerWidth,
        log.scrollWidth - log.clientWidth,
      ]);
      assert.deepEqual(
        wide.map((w) => Math.max(0, w)),
        [0, 0],
        `wider than ${size.width} px`,
      );
    }
  }
  assert.equal(await ann.page.evaluate(() => window.ran), undefined);
});

browserTest('a text of 20,000 characters arrives whole', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');
  const words = Array.from({ length: 3000 }, (_, i) => `w${1000 + i}`);
  await ann.field.focus();
  await ann.page.keyboard.insertText(words.join(' ')); // Simulates pasting.
  await ann.field.press('Enter');
  await bob.log.getByText('w3999').waitFor();
  assert.deepEqual(await bob.reads(/w\d+/g), words);
});

browserTest('thousands of emoji in a message do not freeze the page', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.says(talk, `${'❤'.repeat(4095)}!`);
  await bob.says(talk, 'still there?');
  await ann.sees('still there?');
});

browserTest('a link says where it leads, and a quote that it is a part', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const text = 'https://bank.example/login';
  await bob.says(talk, '', {
    content: { text: { text, entities: [{ type: 'link', length: text.length, value: 'https://evil.example/' }] } },
  });
  const seq = await ann.says(talk, 'I never said I hate it, did I?');
  await bob.says(talk, 'see?', { reply: { seq, quote_offset: 13, quote_length: 9 } });
  await ann.sees('see?');
  assert.deepEqual(await ann.reads(/\(evil\.example\)|…I hate it…/g), ['(evil.example)', '…I hate it…']);
});

browserTest('a picture cannot make the browser ask for any other address', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  await bob.call('Profiles.Change', { request_id: 'face', first_name: 'Bob', avatar: '/v1/export' });
  await bob.says(await fixture.direct(ann, bob), '', {
    content: { image: { media: { ref: '/art/../v1/export' }, caption: 'look' } },
  });
  await ann.opens('Bob');
  await ann.sees('Photo · look');
  assert.equal(await ann.page.locator('img').count(), 0);
});

browserTest('a pile of accents covers nothing around its message, or its bio', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await bob.says(talk, `Z${'\u030d\u0489\u0352'.repeat(300)} a${'\u0301'.repeat(300)}`);
  const words = ann.log.getByText(/^Z/);
  const { x, y, width, height } = await words.locator('..').boundingBox();
  const around = async () => [
    await ann.page.screenshot({ clip: { x, y: y - 110, width, height: 100 } }),
    await ann.page.screenshot({ clip: { x: x + width + 50, y, width: 100, height } }),
  ];
  const before = await around();
  await words.evaluate((w) => {
    w.style.visibility = 'hidden';
  });
  assert.deepEqual(
    (await around()).map((image, i) => image.equals(before[i])),
    [true, true],
  );

  await bob.call('Profiles.Change', {
    request_id: 'bio',
    first_name: 'Bob',
    bio: `Ya${'\u0301'.repeat(20)}Z${'\u030d\u0352'.repeat(20)}`,
  });
  await ann.page.evaluate((to) => {
    location.hash = to;
  }, `#/c/${talk}/details`);
  const bio = ann.page.getByText(/^Y.\p{M}*Z/u);
  const box = await bio.boundingBox();
  const above = () => ann.page.screenshot({ clip: { x: box.x - 10, y: box.y - 30, width: 40, height: 28 } });
  const covered = await above();
  await bio.evaluate((w) => {
    w.style.visibility = 'hidden';
  });
  assert.ok(covered.equals(await above()), 'the accents of a bio cover what is above it');
});

browserTest('a refusal is in the language of the page', async (fixture) => {
  const ann = await fixture.person('Ann', { locale: 'zh' });
  for (let i = 0; i < 6; i++) {
    await fixture.group(`Club ${i}`, ann);
    await ann.page.getByRole('link', { name: `Club ${i}` }).click({ button: 'right' });
    await ann.page.getByRole('menuitem', { name: '置顶', exact: true }).click();
  }
  await ann.page.getByText('最多置顶 5 个聊天').waitFor();
});

browserTest('a long name does not push the mark of a scammer off the screen', async (fixture) => {
  const { ann, bob } = await fixture.chat();
  await bob.call('Profiles.Change', { request_id: 'long', first_name: 'W'.repeat(60) });
  shared.server.runCommand('mark', bob.id, 'scam', '--reason=reported');
  await ann.page.setViewportSize(phone);
  const { x, width } = await ann.page.getByRole('heading', { name: 'WWW' }).getByTitle('scam').boundingBox();
  assert.ok(x + width < phone.width, `the mark is at ${x} px`);
});

browserTest('a search needs no accents', async (fixture) => {
  const { ann } = await fixture.chat();
  await fixture.group('Ёлка у Tomás', ann);
  await ann.page.getByRole('searchbox', { name: 'Search chats' }).fill('елка tomas');
  await ann.row('Bob').waitFor({ state: 'detached' });
  await ann.row('Ёлка').waitFor();
});

browserTest('Escape in an input method does not leave the chat', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await ann.field.dispatchEvent('keydown', { key: 'Escape', isComposing: true });
  assert.equal(await ann.page.evaluate(() => location.hash), `#/c/${talk}`);
});

browserTest('an input method confirms text without sending it, and mentions people', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  await bob.call('Profiles.Change', { request_id: 'rename', first_name: '陳麗' });
  await fixture.group('Tea', ann, bob);
  await ann.opens('Tea');
  await ann.field.focus();
  const devtools = await ann.context.newCDPSession(ann.page);
  // Safari's order: the composition ends before the keydown.
  await devtools.send('Input.imeSetComposition', { text: 'こんにちは', selectionStart: 5, selectionEnd: 5 });
  await devtools.send('Input.insertText', { text: 'こんにちは' });
  await devtools.send('Input.dispatchKeyEvent', { type: 'keyDown', key: 'Enter', windowsVirtualKeyCode: 229 });
  await ann.page.keyboard.insertText('＠陈');
  await ann.page.getByRole('option', { name: '陳麗' }).waitFor();
  await ann.field.press('Enter');
  await ann.page.keyboard.insertText('请打开https://example.org查看详情');
  await ann.field.press('Enter');
  await ann.log.getByText('こんにちは@陳麗').waitFor();
  await ann.log.getByRole('link', { name: 'https://example.org', exact: true }).waitFor();
});

/** expectOrder checks that each of `words` is displayed to the left of the next, and that none is cut off. */
async function expectOrder(locator, ...words) {
  const lefts = await locator.evaluate((box, words) => {
    const walker = document.createTreeWalker(box, NodeFilter.SHOW_TEXT);
    const nodes = [];
    while (walker.nextNode()) nodes.push(walker.currentNode);
    const { left, right } = box.getBoundingClientRect();
    return words.map((word) => {
      const node = nodes.find((n) => n.data.includes(word));
      const range = new Range();
      range.setStart(node, node.data.indexOf(word));
      range.setEnd(node, node.data.indexOf(word) + word.length);
      const { x } = range.getBoundingClientRect();
      return x >= left - 1 && x < right ? x : NaN;
    });
  }, words);
  assert.ok(
    lefts.every((x, i) => x > (lefts[i - 1] ?? -1)),
    `${words.join(' ')} are at ${lefts}`,
  );
}

browserTest('right-to-left text keeps its order around mentions and code, also in previews', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { viewport: phone }), await fixture.apiUser('Bob')];
  const conversation_id = await fixture.group('Choir', ann, bob);
  const send = async (text, entities, reply) =>
    (await bob.call('Messages.Send', { conversation_id, content: { text: { text, entities } }, reply })).seq;
  await send('@Ann אפשר לבדוק את ה-PDF היום?', [{ type: 'mention', length: 4, value: ann.id }]);
  await send('ואז @ann_x יענה');
  await send('תריץ ./run.sh --help', [{ type: 'code', offset: 5, length: 15 }]);
  const seq = await send(`@ann_x هل وصل PDF اليوم؟ ${'شكرا جزيلا '.repeat(12)}`);
  await ann.call('Pins.Pin', { conversation_id, seq });
  const inOrder = ['اليوم', 'PDF', 'وصل', '@', '_x'];

  await ann.row('Choir').getByText('وصل').waitFor();
  await expectOrder(ann.row('Choir'), 'Bob', ...inOrder);
  await fixture.screenshot(ann, 'bidi-list');
  await send('yes', [], { seq });
  await ann.opens('Choir');
  await ann.sees('yes');
  await expectOrder(ann.log.getByText('לבדוק'), 'היום', 'PDF', 'אפשר', '@', 'Ann');
  await expectOrder(ann.log.getByText('יענה'), 'יענה', '@', '_x', 'ואז');
  await expectOrder(ann.log.getByText('תריץ'), './', 'run', 'help', 'תריץ');
  await expectOrder(ann.log.getByText('وصل').first(), ...inOrder);
  await expectOrder(ann.log.getByRole('link', { name: 'وصل' }), ...inOrder);
  await expectOrder(ann.page.getByRole('link', { name: 'Pinned' }), 'Pinned', ...inOrder);
  await fixture.screenshot(ann, 'bidi-chat');

  await ann.page.goBack();
  await ann.search.fill('PDF');
  const hit = ann.page.getByRole('link').filter({ has: ann.page.getByRole('mark'), hasText: 'وصل' });
  await hit.waitFor();
  await fixture.screenshot(ann, 'bidi-search');
  await expectOrder(hit, ...inOrder);
});
