// Roles, restrictions, links, requests to join and the admin log.

import assert from 'node:assert/strict';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const button = (where, name) => where.getByRole('button', { name, exact: true });
const sheet = (p) => p.page.getByRole('dialog');
const details = (p, group) =>
  p.page.evaluate((id) => {
    location.hash = `#/c/${id}/details`;
  }, group);

async function looked(fixture, p, name) {
  assert.deepEqual(await p.page.evaluate(accessibilityViolations), []);
  await fixture.screenshot(p, name);
}

async function checked(fixture, name) {
  const p = await fixture.person(name);
  await p.context.addInitScript({ path: axe });
  await p.page.reload();
  return p;
}

async function about(p, who, action) {
  await button(p.page, `Options for ${who}`).click();
  await p.page.getByRole('menuitem', { name: action }).click();
}

browserTest(
  'roles: a moderator is made, mutes somebody who reads why, and all of it is in the log',
  async (fixture) => {
    const [ann, bob, cat] = [await checked(fixture, 'Ann'), await fixture.person('Bob'), await fixture.person('Cat')];
    const group = await fixture.group('Choir', ann, bob, cat);
    await Promise.all([details(ann, group), details(bob, group), cat.opens('Choir')]);

    await button(ann.page, 'Roles').click();
    await button(ann.page, 'New role').click();
    await sheet(ann).getByRole('textbox').fill('Steward');
    for (const [right, to] of [
      ['Restrict members', 'Allowed'],
      ['Send photos', 'Allowed'],
      ['Send files', 'Denied'],
    ])
      await sheet(ann).getByRole('combobox', { name: right }).selectOption({ label: to });
    assert.match(
      await sheet(ann).getByRole('status').innerText(),
      /^Members with this role gain: Restrict members\s+Members with this role lose: Send files$/,
    );
    await looked(fixture, ann, 'role');
    await sheet(ann).getByRole('combobox', { name: 'Send files' }).selectOption({ label: 'Default' });
    await button(sheet(ann), 'Save').click();
    await ann.page.getByRole('button', { name: /^Steward/ }).waitFor();
    await looked(fixture, ann, 'roles');

    await button(ann.page, 'Members').click();
    await about(ann, 'Bob', 'Roles and title');
    await sheet(ann).getByRole('textbox').fill('Tenor');
    await sheet(ann).getByRole('switch', { name: 'Steward' }).check();
    await looked(fixture, ann, 'member');
    await button(sheet(ann), 'Save').click();
    await ann.page.getByRole('button', { name: /Bob.*Steward.*Tenor/ }).waitFor();

    await about(bob, 'Cat', 'Restrict'); // Without a reload.
    assert.equal(await button(bob.page, 'Options for Ann').count(), 0);
    await button(sheet(bob), 'Restrict').click();
    await cat.page.getByText(/^A moderator restricted you from sending messages until /).waitFor();
    await fixture.screenshot(cat, 'muted');
    await fixture.screenshot(bob, 'members');

    await about(ann, 'Cat', 'Restrict');
    await sheet(ann).getByRole('switch', { name: 'Mute completely' }).uncheck();
    await looked(fixture, ann, 'restrict');
    await button(sheet(ann), 'Remove restriction').click();
    await cat.writes('buy this');
    await until(true, async () =>
      JSON.stringify(await ann.call('Messages.History', { conversation_id: group })).includes('buy this'),
    );

    await about(ann, 'Cat', 'Remove');
    await sheet(ann).getByRole('combobox').selectOption({ label: '1 day' });
    await sheet(ann).getByRole('switch').check();
    await looked(fixture, ann, 'ban');
    await button(sheet(ann), 'Remove').click();
    await until(false, async () =>
      JSON.stringify(await ann.call('Messages.History', { conversation_id: group })).includes('buy this'),
    );
    await cat.page.getByText(/^Your ban ends: /).waitFor();

    await ann.call('Groups.Change', { conversation_id: group, name: 'Evening choir' });
    await button(ann.page, 'Admin log').click();
    for (const line of ['Ann banned Cat', 'Bob restricted Cat', 'Ann gave Bob the role “Steward”'])
      await ann.page.getByText(line).waitFor();
    await ann.page.getByText('Ann banned Cat').evaluate((line) => line.scrollIntoView({ block: 'center' }));
    await looked(fixture, ann, 'log');
    await ann.page.getByRole('combobox', { name: 'Show' }).selectOption({ label: 'Joining and leaving' });
    await ann.page.getByText('Cat joined').waitFor();
    await until(0, () => ann.page.getByText('Ann banned Cat').count());
  },
);

browserTest('roles: an admin whom nobody has asked gives that up', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await checked(fixture, 'Bob')];
  const group = await fixture.group('Choir', ann, bob);
  await Promise.all([details(ann, group), details(bob, group)]);
  await about(ann, 'Bob', /admin/i);
  await bob.page.getByRole('button', { name: /^Options for (Bob|You)/ }).click();
  await bob.page.getByRole('menuitem', { name: 'Remove my roles' }).click();
  await looked(fixture, bob, 'resign');
  await button(sheet(bob), 'Remove my roles').click();
  await bob.page.getByRole('button', { name: /^Options for (Bob|You)/ }).waitFor({ state: 'detached' });

  // A member is not offered what the group withholds.
  await button(bob.page, 'Record voice message').waitFor();
  const withheld = ['SEND_VOICE', 'SEND_IMAGES', 'SEND_VIDEOS', 'SEND_POLLS'];
  await ann.call('Groups.Change', { conversation_id: group, permissions: { withheld } });
  await button(bob.page, 'Record voice message').waitFor({ state: 'detached' });
  await bob.page.locator('form', { has: bob.field }).getByRole('button', { name: 'Add', exact: true }).click();
  await until(['File', 'Contact', 'Location'], () => bob.page.getByRole('menuitem').allInnerTexts());
});

browserTest('roles: a link that needs approval leads to a request, and ends when it is revoked', async (fixture) => {
  const [ann, bob] = [await checked(fixture, 'Ann'), await checked(fixture, 'Bob')];
  const { conversation_id: group } = await ann.call('Groups.Create', {
    request_id: 'closed',
    name: 'Choir',
    announcement: 'Thursdays at seven',
  });
  await details(ann, group);
  await button(ann.page, 'Links').click();
  await button(ann.page, 'New link').click();
  await sheet(ann).getByRole('textbox').fill('Poster');
  await looked(fixture, ann, 'link');
  await sheet(ann).getByRole('switch').check();
  await button(sheet(ann), 'Create').click();
  const { hash } = new URL(await ann.page.getByText(/#\/c\/\d+\/join\//).innerText());
  await looked(fixture, ann, 'links');

  const follow = () =>
    bob.page.evaluate((to) => {
      location.hash = to;
    }, hash);
  await follow();
  await bob.page.getByRole('textbox', { name: 'Note for moderators' }).fill('I sing bass');
  await looked(fixture, bob, 'asking');
  await button(bob.page, 'Request to join').click();
  await button(bob.page, 'Cancel request').waitFor();

  await ann.page.getByRole('button', { name: /^Requests ?1$/ }).click();
  await ann.page.getByText('I sing bass').waitFor();
  await looked(fixture, ann, 'requests');
  await button(ann.page, 'Approve Bob').click();
  await bob.field.waitFor();

  await bob.page.evaluate(() => {
    location.hash = '#/';
  });
  await button(ann.page, 'Links').click();
  await ann.page.getByText(/^Joined: 1/).waitFor();
  await button(ann.page, 'Revoke Poster').click();
  await button(sheet(ann), 'Revoke').click();
  await until(undefined, async () => (await ann.call('Groups.Links', { conversation_id: group })).links);
  await bob.call('Groups.Leave', { conversation_id: group });
  await bob.row('Choir').waitFor({ state: 'detached' });
  await bob.page.reload();
  await follow();
  await bob.page.getByRole('heading', { name: 'This link isn’t valid' }).waitFor();
});
