// Import, cross-border consent, and crash and usage reports. With SCREENSHOTS set, each screen is captured.

import assert from 'node:assert/strict';
import { TextWriter, Uint8ArrayReader, ZipReader } from '@zip.js/zip.js/lib/zip-core-custom.js';
import Ajv from 'ajv';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';
import { sampleImage, upload } from './samples.mjs';
import { Server } from './server.mjs';

const get = ({ server, token }, path) =>
  fetch(`http://127.0.0.1:${server.port}${path}`, { headers: { Authorization: `Bearer ${token}` } });
const press = (within, name) => within.getByRole('button', { name, exact: true }).click();
const openDataSettings = ({ page, link }) => page.goto(`${link.url}/#/settings/terms`);

/** exportAccount fills an account, and returns its export. */
async function exportAccount(fixture, user) {
  const bob = await fixture.apiUser('Bob');
  const photo = async (art) => upload(user, await sampleImage(art, 320, 200));
  await user.call('Profiles.Change', { bio: 'Paddles at dawn', avatar: (await photo('bay')).ref });
  await user.call('Privacy.Set', { act: 'SEE_PRESENCE', audience: 'NOBODY' });
  const { conversation_id } = await user.call('Pages.Open');
  await user.says(conversation_id, 'Good morning');
  await user.says(conversation_id, 'Good morning');
  const post = { text: { text: 'The cove' }, items: [{ image: { media: await photo('cove') } }] };
  await user.call('Messages.Send', { conversation_id, content: { post } });
  const tribe = await fixture.tribe(
    { name: `Paddlers ${fixture.number}`, visibility: 'LISTED', join_rule: 'OPEN' },
    user,
    bob,
  );
  await user.says(tribe, 'In a tribe');
  await bob.says(tribe, 'Not her post');
  await user.says(await fixture.direct(user, bob), 'Not a post');
  await user.call('Accounts.Export', { request_id: 'export' });
  return Buffer.from(await (await get(user, '/v1/export')).arrayBuffer());
}

/** checkSchema validates every JSON file of an export. It also rejects fields that the schema does not list. */
async function checkSchema(user, zip) {
  const closed = (_, value) =>
    value.type === 'object' && value.properties ? { ...value, additionalProperties: false } : value;
  const schema = JSON.parse(await (await get(user, '/docs/export.schema.json')).text(), closed);
  const validate = new Ajv({ code: { optimize: false }, inlineRefs: false }).compile(schema);
  const entries = await new ZipReader(new Uint8ArrayReader(new Uint8Array(zip)), { useWebWorkers: false }).getEntries();
  const files = entries.filter((entry) => entry.filename.endsWith('.json'));
  assert.ok(files.length >= 7, `the export has only ${files.length} JSON files`);
  for (const file of files)
    assert.ok(validate(JSON.parse(await file.getData(new TextWriter()))), JSON.stringify(validate.errors));
  assert.ok(!validate({ rows: [{ table: 'Profile', place: '', purpose: '', row: { bio: 7 } }] }));
}

browserTest('data: an export matches its schema, and importing it twice duplicates nothing', async (fixture) => {
  const old = await fixture.apiUser('Annika');
  const zip = await exportAccount(fixture, old);
  await checkSchema(old, zip);

  const ann = await fixture.person('Ann');
  const sheet = ann.page.getByRole('dialog', { name: 'Import data' });
  const choose = async (buffer) => {
    const [chooser] = await Promise.all([ann.page.waitForEvent('filechooser'), press(ann.page, 'Import data')]);
    await chooser.setFiles({ name: 'export.zip', mimeType: 'application/zip', buffer });
  };
  await ann.page.goto(`${ann.link.url}/#/settings/account`);
  await choose(zip.subarray(0, -100));
  await sheet.getByText('This file is incomplete').waitFor();
  await press(sheet, 'Cancel');
  await fixture.screenshot(ann, 'data-settings');
  for (const summary of ['Imported: 4', 'Already in your account: 4']) {
    await choose(zip);
    await sheet.getByText('4 found').waitFor();
    await sheet.getByText('Last seen: Nobody').waitFor();
    await fixture.screenshot(ann, 'import-preview');
    await press(sheet, 'Import');
    await sheet.getByText(summary).waitFor();
    await fixture.screenshot(ann, 'import-summary');
    await press(sheet, 'Done');
  }

  const { posts } = await ann.call('Posts.OfPerson', { user_id: ann.id });
  assert.deepEqual(
    posts.map(({ content, readers }) => [content.post.text.text, readers.kind]),
    ['In a tribe', 'The cove', 'Good morning', 'Good morning'].map((text) => [text, 'ONLY_ME']),
  );
  const [profile] = (await ann.call('People.Get', { user_ids: [ann.id] })).people;
  assert.deepEqual([profile.first_name, profile.bio], ['Annika', 'Paddles at dawn']);
  for (const ref of [profile.avatar, posts[1].content.post.items[0].image.media.ref])
    assert.equal((await get(ann, `/v1/files/${ref}`)).status, 200);
  assert.equal((await ann.call('Privacy.Get')).settings.find((s) => s.act === 'SEE_PRESENCE').audience, 'NOBODY');
});

browserTest('data: cross-border transfers and crash reports each wait for consent', async (fixture) => {
  fixture.server = await Server.start(
    'region=China',
    'tenants.demo.policy.bot_payments=false',
    'processors.push_web.region=United States',
    'processors.push_web.transfer_basis=Standard contract',
    'tenants.demo.policy.cross_border_consent=true',
  );
  const ann = await fixture.person('Ann');
  const { page } = ann;
  const given = async () => (await ann.call('Consents.List')).consents.filter((c) => c.given).map((c) => c.purpose);
  await openDataSettings(ann);
  const notifications = page.getByRole('switch', { name: /^Notifications/ });
  await notifications.click();
  await page.getByRole('dialog').getByText('Legal basis: Standard contract').waitFor();
  await fixture.screenshot(ann, 'cross-border');
  await press(page, 'Don’t allow');
  await until(false, () => notifications.isChecked());
  await notifications.click();
  await press(page, 'Allow');
  await until(['cross_border', 'push'], given);

  const reports = [];
  page.on('request', (r) => r.url().endsWith('Diagnostics.Report') && reports.push(r.postData()));
  const crashAndHide = (type) =>
    page.evaluate((name) => {
      dispatchEvent(new ErrorEvent('error', { error: new globalThis[name]('secret') }));
      Object.defineProperty(document, 'hidden', { value: true, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
      delete document.hidden;
    }, type);
  await crashAndHide('RangeError');
  await page.getByRole('switch', { name: 'Crash and usage reports' }).click();
  await until(['cross_border', 'diagnostics', 'push'], given);
  const accepted = page.waitForResponse('**/Diagnostics.Report');
  await until(true, () => crashAndHide('TypeError').then(() => reports.length > 0)); // The reporter loads lazily.
  assert.equal((await accepted).status(), 200);
  assert.doesNotMatch(reports.join(), /secret|CRASH_RANGE/);

  const operator = { page: await (await shared.context()).newPage() };
  await operator.page.goto(fixture.server.runCommand('console'));
  await operator.page.getByRole('link', { name: 'Crashes and usage' }).click();
  await operator.page.getByRole('row', { name: 'Type error Settings Web' }).waitFor();
  await fixture.screenshot(operator, 'console-diagnostics');
  await operator.page.context().close();
});
