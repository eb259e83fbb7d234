// Tests accessibility: keyboard and screen reader use, in every language, theme and width.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

export const axe = createRequire(import.meta.url).resolve('axe-core/axe.min.js');
const phone = { viewport: { width: 390, height: 780 }, hasTouch: true, isMobile: true };

for (const [view, settings] of Object.entries({
  'light, wide, in English': { colorScheme: 'light' },
  'dark, on a phone, in Russian': { colorScheme: 'dark', locale: 'ru', ...phone },
  'light, on a phone, in Chinese': { colorScheme: 'light', locale: 'zh', ...phone },
  'dark, wide, mirrored': { colorScheme: 'dark', mirrored: true },
})) {
  browserTest(`no screen has a barrier or is wider than the window: ${view}`, async (fixture) => {
    const { mirrored, ...browser } = settings;
    // Without transitions, axe measures the final colors.
    const ann = await fixture.person('Ann', { reducedMotion: 'reduce', ...browser });
    const places = await busyDay(fixture, ann);
    await ann.context.addInitScript({ path: axe });
    await ann.page.reload();
    const found = {};
    for (const place of places) {
      await ann.page.evaluate(
        ([to, dir]) => {
          location.hash = to;
          document.documentElement.dir = dir;
        },
        [place, mirrored ? 'rtl' : 'ltr'],
      );
      await ann.page.waitForLoadState('networkidle');
      await ann.page.getByRole('heading', { level: 1 }).first().waitFor();
      const here = await ann.page.evaluate(accessibilityViolations);
      if (here.length) found[place] = here;
    }
    assert.deepEqual(found, {});
  });
}

/** highlightContrast runs in the page. It returns the contrast ratio between a menu item's background and its menu's. */
function highlightContrast(item) {
  const { Color, getContrast } = globalThis.axe.commons.color;
  const background = (element) => new Color().parseString(getComputedStyle(element).backgroundColor);
  return getContrast(background(item.closest('.popup')), background(item));
}

for (const colorScheme of ['light', 'dark']) {
  browserTest(`menus, sheets and the sign-in page have no barrier: ${colorScheme}`, async (fixture) => {
    const ann = await fixture.person('Ann', { colorScheme, reducedMotion: 'reduce' });
    const bob = await fixture.apiUser('Bob');
    await bob.says(await fixture.direct(ann, bob), 'hello');
    await ann.context.addInitScript({ path: axe });
    await ann.page.reload();
    await ann.opens('Bob');
    const { page } = ann;
    const found = {};
    const look = async (name) => {
      const here = await page.evaluate(accessibilityViolations);
      if (here.length) found[name] = here;
      await page.keyboard.press('Escape');
    };
    await ann.log.getByText('hello').click({ button: 'right' });
    await page.getByRole('menuitem', { name: 'Reply', exact: true }).waitFor();
    await page.getByRole('menuitem', { name: 'Reply', exact: true }).hover();
    await until(true, async () => (await page.locator('[role=menuitem]:hover').evaluate(highlightContrast)) > 1.1);
    await look('the menu of a message');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByRole('menuitem', { name: 'Poll' }).click();
    await page.getByRole('dialog', { name: 'New poll' }).waitFor();
    await look('a new poll');
    await page.getByRole('button', { name: 'New chat' }).click();
    await page.getByRole('dialog').waitFor();
    await look('a new chat');
    await page.evaluate(() => {
      location.hash = '#/settings/privacy';
    });
    for (const sheet of ['Last seen', 'Friend requests', 'Blocked users']) {
      await page.getByRole('button', { name: sheet }).click();
      await page.getByRole('dialog', { name: sheet }).waitFor();
      await look(sheet);
    }
    await page.evaluate((id) => {
      location.hash = `#/people/${id}`;
    }, bob.id);
    for (const sheet of ['Add friend', 'Add to contacts', 'Block']) {
      await page.getByRole('button', { name: new RegExp(`^${sheet}`) }).click();
      await page.getByRole('dialog').waitFor();
      await look(sheet);
    }
    await page.evaluate(() => {
      localStorage.clear();
      sessionStorage.clear();
    });
    await page.goto(`${ann.link.url}/?nobody`);
    await page.getByRole('button', { name: 'Continue' }).waitFor();
    await look('signing in');
    assert.deepEqual(found, {});
  });
}

/** accessibilityViolations runs in the page. It returns the current screen's accessibility problems. */
export async function accessibilityViolations() {
  const fading = document
    .getAnimations()
    .filter((a) => a.playState === 'running' && a.effect.getComputedTiming().endTime < 5000);
  await Promise.allSettled(fading.map((a) => a.finished)); // During a fade, colors have too little contrast.
  const { violations } = await globalThis.axe.run(document, { resultTypes: ['violations'] });
  const found = violations.flatMap((v) =>
    v.nodes.map((n) => `${v.help}: ${n.html.slice(0, 200)} ${n.any[0]?.message ?? ''}`),
  );
  const { scrollWidth } = document.documentElement;
  return scrollWidth > innerWidth ? [...found, `${scrollWidth} px in a window of ${innerWidth}`] : found;
}

/** busyDay fills Ann's chats with many kinds of content, and returns the URLs of all screens. */
async function busyDay(fixture, ann) {
  const bob = await fixture.apiUser('Bob');
  const talk = await fixture.direct(ann, bob);
  const group = await fixture.group('Sunday paddle', bob, ann);
  const seq = await bob.says(talk, 'Who still needs a life jacket?');
  await ann.says(talk, 'Мне нужен, размер L 🙏', { reply: { seq } });
  await ann.call('Reactions.React', { conversation_id: talk, request_id: 'r', seq, emoji: ['❤️'] });
  await bob.call('Messages.Revoke', { conversation_id: talk, request_id: 'x', seq: await bob.says(talk, 'oops') });
  await bob.call('Pins.Pin', {
    conversation_id: group,
    request_id: 'p',
    seq: await bob.says(group, 'We meet at 07:30'),
  });
  await bob.call('Polls.Create', {
    conversation_id: group,
    request_id: 'q',
    question: 'Which boat?',
    options: ['The red one', '蓝色的'],
  });
  const eve = await fixture.apiUser('Eve');
  const { conversation_id: request } = await eve.call('Directs.Open', { user_id: ann.id });
  await eve.says(request, 'Is the kayak still for sale?');
  await eve.call('Friends.SendRequest', { request_id: 'f', user_id: ann.id, text: 'We met on Sunday' });
  const cat = await fixture.apiUser('Cat');
  const closed = await fixture.direct(ann, cat);
  await ann.call('Privacy.Block', { request_id: 'b', user_id: cat.id });
  await ann.hasSide(closed, 'CLOSED');
  const tribe = await fixture.tribe(
    { name: 'Paddlers', description: 'On Sundays', tags: ['sea'], rules: 'Be kind' },
    ann,
  );
  const posted = await ann.says(tribe, 'Who comes along?');
  await ann.says((await ann.call('Comments.Open', { conversation_id: tribe, seq: posted })).conversation_id, 'I do');
  const tribes = [
    '#/t',
    `#/t/${tribe}`,
    `#/t/${tribe}/${posted}`,
    `#/t/${tribe}/settings`,
    '#/t/seen',
    '#/t/discover',
    '#/t/recommended',
  ];
  const settings = [
    '',
    '/profile',
    '/notifications',
    '/privacy',
    '/security',
    '/devices',
    '/appearance',
    '/language',
    '/storage',
    '/keys',
    '/terms',
  ];
  return [
    '#/',
    `#/c/${talk}`,
    `#/c/${talk}/details`,
    `#/c/${group}`,
    `#/c/${group}/details`,
    '#/c/1',
    `#/c/${request}`,
    `#/c/${closed}`,
    '#/people',
    `#/people/${bob.id}`,
    `#/people/${eve.id}`,
    ...tribes,
    ...settings.map((s) => `#/settings${s}`),
  ];
}

browserTest('one writes, edits and answers by keyboard alone', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await bob.opens('Ann');
  const { keyboard } = ann.page;

  await tabTo(ann, ann.row('Bob'));
  await keyboard.press('Enter');
  await hasFocus(ann.field);
  await keyboard.type('at sevn');
  await keyboard.press('Enter');
  await bob.sees('at sevn');
  await keyboard.press('ArrowUp'); // In an empty composer, this edits the last message.
  await keyboard.press('Backspace');
  await keyboard.type('en');
  await keyboard.press('Enter');
  await bob.sees('at seven');

  await bob.writes('or at eight?');
  await ann.sees('or at eight?');
  await toMessage(ann);
  await choose(ann, 'Reply');
  await keyboard.type('fine');
  await keyboard.press('Enter');
  await bob.log.getByRole('link', { name: 'Go to original message' }).getByText('or at eight?').waitFor();
  await keyboard.press('Escape');
  await ann.page.getByRole('region', { name: 'Bob' }).waitFor({ state: 'detached' });
  await hasFocus(ann.row('Bob'));
});

browserTest('one reacts, votes, forwards and pins by keyboard alone', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  const cat = await fixture.apiUser('Cat');
  for (const p of [bob, cat]) await fixture.direct(ann, p);
  await bob.opens('Ann');
  const { keyboard } = ann.page;
  await ann.row('Bob').waitFor();
  await keyboard.press('Control+k');
  await keyboard.type('bo');
  await keyboard.press('Enter');
  await hasFocus(ann.field);

  await bob.writes('shall we?');
  await ann.sees('shall we?');
  await toMessage(ann);
  await keyboard.press('Enter');
  await hasFocus(ann.page.getByRole('menuitem', { name: 'Reply', exact: true }));
  await keyboard.press('ArrowUp');
  await keyboard.press('ArrowRight');
  await keyboard.press('Enter');
  await bob.log.getByRole('button', { name: '❤️, 1' }).waitFor();
  await hasFocus(ann.log.locator('[data-seq]').last());
  await keyboard.press('ArrowRight');
  await hasFocus(ann.log.getByRole('button', { name: '❤️, 1' }));
  await keyboard.press('Enter');
  await bob.log.getByRole('button', { name: '❤️, 1' }).waitFor({ state: 'detached' });

  await tabTo(ann, ann.page.getByRole('button', { name: 'Add', exact: true }));
  await choose(ann, 'Poll');
  await hasFocus(ann.page.getByRole('textbox', { name: 'Question' }));
  await keyboard.type('Which boat?');
  for (const option of ['red', 'blue']) {
    await keyboard.press('Tab');
    await keyboard.type(option);
  }
  await tabTo(ann, ann.page.getByRole('button', { name: 'Create' }));
  await keyboard.press('Enter');
  await ann.log.getByRole('button', { name: 'blue', disabled: false }).waitFor(); // A pending poll accepts no votes.
  await ann.page.getByRole('dialog').waitFor({ state: 'detached' });
  await toMessage(ann);
  for (let i = 0; i < 2; i++) await keyboard.press('ArrowRight');
  await hasFocus(ann.log.getByRole('button', { name: 'blue' }));
  await keyboard.press('Space');
  await bob.log.getByRole('button', { name: '1 vote' }).waitFor();

  await keyboard.press('ArrowUp');
  await choose(ann, 'Pin');
  await bob.page.getByRole('link', { name: 'Pinned shall we?' }).waitFor();
  await choose(ann, 'Forward');
  const sheet = ann.page.getByRole('dialog', { name: 'Forward message' });
  await hasFocus(sheet.getByRole('searchbox'));
  await keyboard.press('Escape');
  await sheet.waitFor({ state: 'detached' });
  await hasFocus(ann.log.locator('[data-seq]').first());
  await choose(ann, 'Forward');
  await hasFocus(sheet.getByRole('searchbox'));
  await keyboard.type('cat');
  await keyboard.press('Enter');
  await keyboard.press('Enter');
  await ann.page.getByRole('region', { name: 'Cat' }).waitFor();
  await ann.sees('shall we?');
});

browserTest('one makes a group, leads it and changes settings by keyboard alone', async (fixture) => {
  const ann = await fixture.person('Ann');
  const [bob, cat] = [await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  for (const p of [bob, cat]) await fixture.direct(ann, p);
  const { page } = ann;
  const { keyboard } = page;
  await ann.row('Cat').waitFor();
  const start = page.getByRole('button', { name: 'New chat' });
  await tabTo(ann, start);
  await keyboard.press('Enter');
  await hasFocus(page.getByRole('dialog').getByRole('searchbox'));
  await keyboard.press('Escape');
  await hasFocus(start);
  await keyboard.press('Enter');
  await hasFocus(page.getByRole('dialog').getByRole('searchbox'));
  await keyboard.press('ArrowDown');
  await hasFocus(page.getByRole('button', { name: 'New group' }));
  await keyboard.press('Enter');
  await hasFocus(page.getByRole('dialog', { name: 'Add members' }).getByRole('searchbox'));
  await keyboard.type('bob');
  await keyboard.press('Enter');
  await page.getByRole('button', { name: 'Remove Bob' }).waitFor();
  await keyboard.press('ArrowDown');
  const found = page.getByRole('dialog').getByRole('checkbox', { name: 'Cat' });
  for (let i = 0; i < 3 && !(await isFocused(found)); i++) await keyboard.press('ArrowDown');
  await keyboard.press('Space');
  await tabTo(ann, page.getByRole('button', { name: 'Continue', exact: true }));
  await keyboard.press('Enter');
  await hasFocus(page.getByRole('textbox', { name: 'Name' }));
  await keyboard.type('Boats');
  await keyboard.press('Enter');
  await page.getByRole('region', { name: 'Boats' }).waitFor();
  await hasFocus(ann.field);

  await tabTo(ann, page.getByRole('link', { name: 'Boats' }).last(), 'Shift+Tab');
  await keyboard.press('Enter');
  const member = page.getByRole('button', { name: /^Cat/ });
  await member.waitFor();
  await tabTo(ann, page.getByRole('button', { name: 'Invite people' }));
  for (let i = 0; i < 4 && !(await isFocused(member)); i++) await keyboard.press('ArrowDown');
  await keyboard.press('ArrowRight');
  await choose(ann, 'Make admin');
  await page.getByRole('button', { name: /^Cat.*Admin/ }).waitFor();
  await hasFocus(page.getByRole('button', { name: 'Options for Cat' }));

  await tabTo(ann, page.getByRole('link', { name: 'Settings' }));
  await keyboard.press('Enter');
  await tabTo(ann, page.getByRole('link', { name: 'Appearance' }));
  await keyboard.press('Enter');
  await tabTo(ann, page.getByRole('radio', { name: 'System default' }));
  await keyboard.press('ArrowDown');
  await keyboard.press('ArrowDown');
  await page.locator('[data-theme=dark]').waitFor();
});

/** toMessage moves the focus from the composer to the last message. */
async function toMessage(person) {
  await tabTo(person, person.log, 'Shift+Tab');
  await person.page.keyboard.press('ArrowUp');
}

/** choose opens the focused element's menu, and moves to an item. */
async function choose(person, name) {
  const { keyboard } = person.page;
  await keyboard.press('Enter');
  const item = person.page.getByRole('menuitem', { name, exact: true });
  await item.waitFor();
  for (let i = 0; i < 12 && !(await isFocused(item)); i++) await keyboard.press('ArrowDown');
  await keyboard.press('Enter');
}

const isFocused = (what) => what.evaluate((el) => el === document.activeElement);

/** hasFocus waits until an element has the focus. */
const hasFocus = (what) => until(true, () => isFocused(what));

/** tabTo presses Tab until an element has the focus. */
async function tabTo(person, what, key = 'Tab') {
  for (let i = 0; i < 40; i++) {
    if (await isFocused(what)) return;
    await person.page.keyboard.press(key);
  }
  assert.fail(`after 40 times ${key} it has no focus`);
}
