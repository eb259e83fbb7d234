// Albums, "remove me from this image", and the page that a public tribe has on the open web.

import assert from 'node:assert/strict';
import { sampleImage } from './samples.mjs';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';

const goes = (person, to) =>
  person.page.evaluate((to) => {
    location.hash = to;
  }, to);
const button = ({ page }, name) => page.getByRole('button', { name, exact: true });
const sheet = ({ page }) => ({ page: page.getByRole('dialog') });
const prints = ({ page }) => page.locator('.one-post .thumbnails .tile');

async function adds(person, arts) {
  const files = await Promise.all(arts.map((art) => sampleImage(art, 600, 400)));
  const [chooser] = await Promise.all([
    person.page.waitForEvent('filechooser'),
    person.page.locator('.one-post').getByRole('button', { name: 'Add photos' }).click(),
  ]);
  await chooser.setFiles(files);
}

browserTest(
  'two people fill an album, a third has a picture of them removed, and the web sees the rest without a script',
  async (fixture) => {
    const [ann, bob, cat] = await Promise.all([
      fixture.person('Ann', { permissions: ['clipboard-read', 'clipboard-write'] }),
      fixture.person('Bob'),
      fixture.person('Cat', { viewport: { width: 390, height: 780 } }),
    ]);
    const conversation_id = await fixture.tribe({ name: `Album of ${ann.id}`, visibility: 'PUBLIC' }, ann, bob, cat);
    await goes(ann, `#/t/${conversation_id}/albums`);
    await button(ann, 'New album').click();
    await sheet(ann).page.getByLabel('Title').fill('Sharp Island');
    await sheet(ann).page.getByRole('combobox', { name: 'Audience' }).selectOption('Everyone');
    await sheet(ann).page.getByText('Anyone on the web, including search engines').waitFor();
    await button(ann, 'Create').click();
    await adds(ann, ['dawn', 'cove']);
    await until(2, () => prints(ann).count());
    const album = new URL(ann.page.url()).hash;

    await goes(bob, album);
    await adds(bob, ['dusk']);
    await sheet(bob).page.getByText('search engines, can see this album').waitFor();
    await button(sheet(bob), 'Add photos').click();
    await until(3, () => prints(bob).count());
    await prints(bob).last().click();
    await button(bob, 'Caption').click();
    await sheet(bob).page.getByRole('textbox').fill('Cat falls in');
    await button(bob, 'Save').click();

    for (const p of [ann, bob]) p.refusals.push(404); // A slow page may request the image after it is hidden.
    await goes(cat, album);
    await prints(cat).nth(1).click();
    await button(cat, 'Next').click();
    await sheet(cat).page.getByText('Cat falls in').waitFor();
    await button(cat, 'Request removal').click();
    await button(cat, 'Send request').click();
    await until(2, () => prints(cat).count());
    await bob.page.getByText('It’s hidden until a moderator decides').waitFor();
    await fixture.screenshot(bob, 'albums-removal-request');
    await button(bob, 'Remove').click();
    await bob.page.getByText('It’s hidden until a moderator decides').waitFor({ state: 'detached' });

    await ann.page.locator('.one-post').getByRole('button', { name: 'Share' }).click();
    await ann.page.getByRole('menuitem', { name: 'Copy link' }).click();
    await ann.page.getByText('Link copied.').waitFor();
    const nobody = await shared.browser.newContext({ javaScriptEnabled: false });
    try {
      const page = await nobody.newPage();
      await page.goto(await ann.page.evaluate(() => navigator.clipboard.readText()));
      await page.getByRole('heading', { name: 'Sharp Island' }).waitFor();
      await until('true,true', async () =>
        String(await page.locator('.images img').evaluateAll((all) => all.map((img) => img.naturalWidth > 0))),
      );
      assert.equal(await page.getByRole('link', { name: 'Open in the app' }).getAttribute('href'), `/${album}`);
    } finally {
      await nobody.close();
    }
  },
);

browserTest('in a large tribe, too, an album that is deleted leaves the screen', async (fixture) => {
  fixture.server = await Server.start('tenants.demo.policy.large_above=3', 'tenants.demo.policy.small_below=2');
  const [ann, bob, ...others] = [
    await fixture.person('Ann'),
    ...(await Promise.all(['Bob', 'Cat', 'Dan'].map((name) => fixture.apiUser(name)))),
  ];
  const conversation_id = await fixture.tribe({ name: 'Crowd', visibility: 'PUBLIC' }, bob, ann, ...others);
  await until(true, async () => (await ann.dialog(conversation_id)).info.large);
  const { seq } = await bob.call('Albums.Create', { conversation_id, title: 'Sharp Island' });
  await ann.page.reload();
  await goes(ann, `#/t/${conversation_id}/albums`);
  await ann.page.getByText('Sharp Island').first().waitFor();
  await bob.call('Messages.Revoke', { conversation_id, seq });
  await until(0, () => ann.page.getByText('Sharp Island').count());
});

browserTest('the album of an event for specific people is shown only to them', async (fixture) => {
  const ann = await fixture.person('Ann');
  const [clara, dmitri] = [await fixture.apiUser('Clara'), await fixture.apiUser('Dmitri')];
  const conversation_id = await fixture.tribe({ name: `Party of ${ann.id}`, visibility: 'PUBLIC' }, ann);
  for (const member of [clara, dmitri]) await member.call('Groups.Join', { conversation_id });
  const day = new Date(Date.now() + 7 * 86_400_000).toISOString().slice(0, 10);
  const { seq } = await ann.call('Meetups.Create', {
    request_id: 'party',
    conversation_id,
    title: 'Surprise party',
    zone: 'UTC',
    starts: `${day}T18:00`,
    ends: `${day}T20:00`,
    readers: { kind: 'CHOSEN', user_ids: [clara.id] },
  });
  await goes(ann, `#/t/${conversation_id}/${seq}`);
  await button(ann, 'Add album').click();
  await sheet(ann).page.getByText('Visible only to people who can see the event.').waitFor();
  await button(ann, 'Create').click();
  await ann.page.locator('.one-post').getByRole('button', { name: 'Add photos' }).waitFor();
  const titles = async (user) =>
    ((await user.call('Albums.List', { conversation_id })).albums ?? []).map((a) => a.title);
  assert.deepEqual(await titles(clara), ['Surprise party']);
  assert.deepEqual(await titles(dmitri), []);
});
