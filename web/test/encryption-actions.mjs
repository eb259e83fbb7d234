// User actions on the encryption screens, shared by the tests and the screenshots.

import { readFile } from 'node:fs/promises';
import { useEncryption } from './encryption-fixture.mjs';
import { until } from './fixture.mjs';

export const button = (within, name) => within.getByRole('button', { name, exact: typeof name === 'string' });
export const sheet = (person) => person.page.getByRole('dialog');

export const goes = (person, hash) => person.page.evaluate((hash) => location.assign(hash), hash);

/** twoUsers starts a server that offers encryption, and signs in Ann and Bob. */
export async function twoUsers(fixture) {
  await useEncryption(fixture);
  const users = [await fixture.person('Ann'), await fixture.person('Bob')];
  await Promise.all(users.map(isReady));
  return users;
}

/** isReady waits until a user's browser has published its keys. */
async function isReady(person) {
  await goes(person, '#/settings/encryption');
  await button(person.page, 'Show Recovery key').waitFor();
  await goes(person, '#/');
}

/** addsDevice signs a user in on another browser. The new device is locked. */
export async function addsDevice(fixture, person, settings) {
  const second = await fixture.device(person, 'second', settings);
  await goes(second, '#/settings/encryption');
  await button(second.page, 'Enter recovery key').waitFor();
  return second;
}

export async function choosesInChatMenu(person, item) {
  await button(person.page, 'More').click();
  await person.page.getByRole('menuitem', { name: item }).click();
}

export async function setsTimer(person, time) {
  await choosesInChatMenu(person, 'Self-destruct timer');
  await person.page.getByRole('menuitem', { name: time, exact: true }).click();
  await person.page.getByText(`New messages self-destruct ${time}`).waitFor();
}

export async function picksFiles(person, files, click) {
  const [chooser] = await Promise.all([person.page.waitForEvent('filechooser'), click()]);
  await chooser.setFiles(files);
}

export async function attaches(person, ...files) {
  await button(person.page, 'Add').click();
  await picksFiles(person, files, () => person.page.getByRole('menuitem', { name: 'Photo or video' }).click());
}

/** confirms clicks a button that closes the open sheet. */
export async function confirms(person, name) {
  await button(sheet(person), name).click();
  await sheet(person).waitFor({ state: 'detached' });
}

export async function downloads(person, click) {
  const [download] = await Promise.all([person.page.waitForEvent('download'), click()]);
  return { name: download.suggestedFilename(), buffer: await readFile(await download.path()) };
}

/** fillsGroupForm opens the form for a new group, and turns on encryption. */
export async function fillsGroupForm(person, name) {
  await button(person.page, 'New chat, group or channel').click();
  await button(sheet(person), /^New group/).click();
  await button(sheet(person), 'Continue').click();
  await sheet(person).getByRole('textbox', { name: 'Name' }).fill(name);
  await sheet(person).getByRole('switch', { name: 'End-to-end encryption' }).check();
}

/** createsGroup submits that form, adds a member, and returns the group's ID. */
export async function createsGroup(owner, member) {
  await confirms(owner, 'Create');
  await owner.page.getByRole('heading', { name: 'End-to-end encryption' }).waitFor();
  const conversation_id = Number(owner.page.url().split('/').at(-1));
  const { link } = await owner.call('Groups.CreateLink', { request_id: 'link', conversation_id });
  await member.call('Groups.Join', { conversation_id, link: link.token });
  await member.isIn(conversation_id);
  return conversation_id;
}

/** isOnRoster waits until a conversation has learned of a device's current keys. */
export function isOnRoster({ server, id, device }, conversation_id) {
  const call = (method, request) => server.call(server.token(id, device), method, request);
  return until(true, async () => {
    const { address } = await call('Keys.Status');
    return address && (await call('Encryption.Roster', { conversation_id, address })).registered;
  });
}

/** showsLinkCode asks to link a locked device, and returns the QR code's route and the confirmation code. */
export async function showsLinkCode(person) {
  await button(person.page, /Use another device/).click();
  const url = await sheet(person).getByText('#/link/').innerText();
  return {
    hash: new URL(url).hash,
    code: await sheet(person)
      .getByText(/^\d{6}$/)
      .innerText(),
  };
}
