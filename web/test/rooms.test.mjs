// Tests rooms, in which users join and leave, and messages are not stored.

import assert from 'node:assert/strict';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { browserTest } from './browser-test.mjs';

browserTest('three people talk in a room, one is removed, and nothing is kept', async (fixture) => {
  const [ann, bob, cat] = [
    await fixture.person('Ann', { reducedMotion: 'reduce' }),
    await fixture.person('Bob'),
    await fixture.person('Cat'),
  ];
  const presses = (p, name) => p.page.getByRole('button', { name, exact: true }).first().click();
  const shows = (p, text) => p.page.getByText(text).first().waitFor();
  const accessible = async () => assert.deepEqual(await ann.page.evaluate(accessibilityViolations), []);
  const newRoom = async () => {
    await ann.chats.locator('header').getByRole('button').last().click();
    await ann.page.getByRole('button', { name: 'New room' }).click();
  };
  await ann.context.addInitScript({ path: axe });
  await ann.page.reload();

  await newRoom();
  await ann.page.getByRole('textbox', { name: 'Name' }).fill('Match night');
  await presses(ann, 'Create room');
  await shows(ann, 'disappear when you leave');
  await ann.writes('before anybody came');
  await ann.sees('before anybody came');
  await presses(ann, 'Room settings');
  const link = new URL(await ann.page.locator('dialog .link').innerText());
  const placeholderColor = (name) =>
    ann.page.getByRole('textbox', { name }).evaluate((field) => getComputedStyle(field, '::placeholder').color);
  assert.equal(await placeholderColor('Announcement'), await placeholderColor('Name'));
  await ann.page.getByRole('textbox', { name: 'Announcement' }).fill('Kick-off is at eight. Be kind.');
  await presses(ann, 'Save');
  await presses(ann, 'Close');

  const his = new URL(link.hash.replace('#/', '#'), bob.page.url()); // An alternative form of the same link.
  await bob.page.goto('about:blank');
  await bob.page.goto(his.href); // A link from another site must not reveal Bob by joining automatically.
  await shows(bob, 'Join this room?');
  await fixture.screenshot(bob, 'room-link');
  await shows(ann, '1 here now');
  await presses(bob, 'Join');
  await cat.page.evaluate(
    (hash) => {
      location.hash = hash;
    },
    link.hash.replace('/room', ''),
  ); // A link with only the room's ID also works.
  await presses(cat, 'Join');
  for (const p of [ann, bob, cat]) await shows(p, '3 here now');
  await shows(bob, 'Kick-off is at eight');
  for (const [p, text] of [
    [ann, 'Welcome, both of you'],
    [bob, 'Who is in goal tonight?'],
    [cat, 'BUY CHEAP TICKETS'],
  ]) {
    await p.writes(text);
    for (const other of [ann, bob, cat]) await other.sees(text);
  }
  assert.deepEqual(await bob.reads(/before anybody came/), []);
  await accessible();
  await fixture.screenshot(bob, 'room');

  await presses(ann, 'Participants');
  await presses(ann, 'More: Cat');
  await accessible();
  await fixture.screenshot(ann, 'room-who');
  await presses(ann, 'Mute for 10 minutes');
  await shows(cat, 'An admin muted you until');
  await presses(ann, 'Close');
  await ann.log.getByRole('button', { name: 'Cat' }).click();
  await ann.page.getByRole('menuitem', { name: 'Remove and ban' }).click();
  await shows(cat, 'an admin removed you from this room');
  await shows(bob, '2 here now');
  await fixture.screenshot(cat, 'room-removed');

  await presses(ann, 'Room settings');
  await ann.page.getByRole('switch', { name: 'Mute everyone' }).click();
  await shows(bob, 'can send messages right now');
  await ann.page.getByRole('dialog').getByText('Banned', { exact: true }).waitFor();
  await accessible();
  await fixture.screenshot(ann, 'room-settings');
  await presses(ann, 'Close');

  await presses(ann, 'Participants');
  await presses(ann, 'More: Bob');
  await presses(ann, 'Invite as admin');
  await ann.page.getByRole('dialog').getByText('Invited', { exact: true }).waitFor();
  await presses(ann, 'Close');
  await shows(bob, 'The owner invited you to be an admin');
  await shows(bob, 'can send messages right now');
  await fixture.screenshot(bob, 'room-offer');
  await presses(bob, 'Accept');
  await bob.writes('Order, please');
  await ann.log.getByRole('button', { name: 'Bob Admin' }).waitFor();

  for (const p of [ann, bob]) assert.doesNotMatch(await p.storedData(), /in goal|Welcome, both/);
  assert.equal(await ann.row('Match night').count(), 0);
  await ann.page.getByRole('link', { name: 'Leave' }).click();
  await shows(bob, '1 here now');
  await newRoom();
  await ann.page.getByRole('link', { name: 'Match night' }).waitFor();
  await fixture.screenshot(ann, 'room-new');
  await ann.page.getByRole('link', { name: 'Match night' }).click();
  await shows(ann, 'No messages since you joined');
  await presses(ann, 'Room settings');
  await presses(ann, 'Delete room');
  await ann.page.getByRole('dialog', { name: 'Delete room' }).getByRole('button', { name: 'Delete room' }).click();
  await shows(bob, 'This room doesn’t exist or was deleted');
});
