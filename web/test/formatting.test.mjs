// Formatting, spoilers, links and emoji completion. src/components/text/markdown.test.ts tests the syntax.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { sampleImage } from './samples.mjs';

browserTest('formatting is typed, chosen on a phone, sent offline and edited', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob', {
    viewport: { width: 390, height: 780 },
    hasTouch: true,
    isMobile: true,
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');
  const button = (person, name) => person.page.getByRole('button', { name, exact: true });

  await ann.writes('**Sunday**');
  await bob.sees('Sunday');
  ann.link.cut();
  await ann.page.getByText('You’re offline.').waitFor();
  await ann.writes(
    '> Is it *safe*?\n~~No~~ Yes, see [the tides](https://tides.example/a), `tide -h` or ann@example.com',
  );
  await ann.begins('```sh\ntide --day *sun*\n```\n');
  await ann.begins('Meet at ');
  await ann.field.press('Control+b');
  await ann.begins('noon\n');
  ann.link.restore();
  await bob.sees('noon');
  assert.deepEqual(await bob.reads(/safe|--day|Meet at noon/g), ['safe', '--day', 'Meet at noon']);
  await button(bob, 'Copy code').tap();
  await until('tide --day *sun*', () => bob.page.evaluate(() => navigator.clipboard.readText()));

  await ann.field.fill('1. tea');
  await ann.field.press('Shift+Enter');
  await ann.begins('cups\n');
  await until('1. tea,2. cups', async () =>
    String(await bob.log.getByRole('list').last().getByRole('listitem').allTextContents()),
  );
  await ann.writes('```js\nreturn 42\n```');
  await bob.sees('return'); // Highlighting gives the keyword its own element.

  await ann.chooses('Edit', 'noon');
  await until('Meet at **noon**', () => ann.field.inputValue());
  await ann.writes('Meet at *noon*'); // Only the formatting changes.
  await bob.log.getByRole('emphasis').getByText('noon').waitFor();

  await bob.log.getByRole('link', { name: 'the tides' }).tap();
  await bob.page.getByRole('dialog', { name: 'Open this link?' }).getByText('https://tides.example/a').waitFor();
  await fixture.screenshot(bob, 'open-link');
  await button(bob, 'Cancel').tap();

  await bob.begins('It was the butler :thu');
  await bob.page.getByRole('option', { name: 'thumbs up' }).waitFor();
  await fixture.screenshot(bob, 'emoji-completion');
  await bob.page.getByRole('option', { name: 'thumbs up' }).tap();
  await until('It was the butler 👍', () => bob.field.inputValue());
  await bob.field.evaluate((field) => field.setSelectionRange(7, 17));
  await button(bob, 'Spoiler').tap();
  await fixture.screenshot(bob, 'format-bar');
  await button(bob, 'Send').tap();

  await button(ann, 'Show spoiler').waitFor();
  await ann.row('Bob').getByText('It was ░').waitFor();
  await button(ann, 'Show spoiler').click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'Reply', exact: true }).click();
  await ann.writes('No way');
  await bob.sees('No way');
  assert.doesNotMatch(await ann.page.locator('body').innerText(), /butler/);
  await ann.field.fill('Really');
  await ann.field.selectText();
  await fixture.screenshot(ann, 'spoiler');
  await button(ann, 'Show spoiler').click();
  await ann.sees('the butler');

  await ann.field.fill('张**和李**已报名');
  await button(ann, 'Send').click({ button: 'right' });
  await ann.page.getByRole('menuitem', { name: 'Send without formatting' }).click();
  await bob.sees('张**和李**已报名');
});

browserTest('a typed mention notifies, and a caption is formatted and edited', async (fixture) => {
  const [ann, bob, cat] = [await fixture.person('Ann'), await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  const group = await fixture.group('Choir', ann, bob, cat);
  const username = `cat_${group}_x`;
  await cat.call('Profiles.ClaimName', { username });
  const last = async () => (await bob.dialog(group)).state.last?.body.content;
  const marks = (entities = []) => entities.map((e) => e.value ?? e.type).join();
  await ann.opens('Choir');
  await ann.writes(`@bob, @${username}, @nobody, \`@all\` and @all!`);
  await until(`${bob.id},${cat.id},code,mention_all`, async () => marks((await last())?.text?.entities));

  const choosePhoto = async () => {
    await ann.page.getByRole('button', { name: 'Add', exact: true }).click();
    const [chooser] = await Promise.all([
      ann.page.waitForEvent('filechooser'),
      ann.page.getByRole('menuitem', { name: 'Photo or video' }).click(),
    ]);
    await chooser.setFiles(await sampleImage('bay'));
  };
  await choosePhoto();
  const caption = ann.page.getByRole('textbox', { name: 'Caption' });
  await caption.fill('At **dawn**, @Bob');
  await caption.selectText();
  await fixture.screenshot(ann, 'caption');
  await caption.press('Enter');
  await until(`bold,${bob.id}`, async () => marks((await last()).image?.caption_entities));
  await ann.chooses('Edit', 'dawn');
  await until('At **dawn**, @Bob', () => ann.field.inputValue());
  await ann.writes('At *noon*');
  await ann.log.getByRole('emphasis').getByText('noon').waitFor();

  await choosePhoto();
  await caption.fill('As **typed**');
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Send' }).click({ button: 'right' });
  await ann.page.keyboard.press('Escape'); // It closes only the menu.
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Send' }).click({ button: 'right' });
  await fixture.screenshot(ann, 'caption-menu');
  await ann.page.getByRole('menuitem', { name: 'Send without formatting' }).click();
  await until('As **typed**', async () => (await last()).image?.caption);
});
