// Screenshots of the encryption screens. Keys and secret chats exist only in one browser, so the steps run once,
// and each screen is captured at every size and in both themes.

import {
  addsDevice,
  attaches,
  button,
  choosesInChatMenu,
  confirms,
  createsGroup,
  fillsGroupForm,
  goes,
  isOnRoster,
  picksFiles,
  setsTimer,
  sheet,
  showsLinkCode,
  twoUsers,
} from './encryption-actions.mjs';
import { Fixture } from './fixture.mjs';
import { sampleImage } from './samples.mjs';

export async function showEncryption(folder, views) {
  const capture = async ({ page }, name) => {
    for (const [view, { viewport, colorScheme }] of Object.entries(views)) {
      await page.setViewportSize(viewport);
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${folder}/encryption-${name}-${view}.png`, animations: 'disabled' });
    }
    await page.setViewportSize(views.desktop.viewport);
  };
  const fixture = new Fixture();
  const [ann, bob] = await twoUsers(fixture);
  await fixture.direct(ann, bob);
  await showSecretChat(ann, bob, capture);
  await fillsGroupForm(ann, 'Board');
  await capture(ann, 'new-group');
  const group = await createsGroup(ann, bob);
  await capture(ann, 'group');
  await ann.writes('The minutes are ready');
  await bob.opens('Board');
  await bob.sees('The minutes are ready');
  await goes(ann, '#/');
  await capture(ann, 'list');
  await showSettings(ann, capture);
  await showLinking(ann, await addsDevice(fixture, ann), group, capture);
  await bob.writes('Is this still you?');
  await button(bob.page, 'Verify').waitFor();
  await capture(bob, 'identity-changed');
  await fixture.end();
}

async function showSecretChat(ann, bob, capture) {
  await ann.opens('Bob');
  await choosesInChatMenu(ann, 'Start secret chat');
  await ann.page.getByText('Stored on only two devices').waitFor();
  await capture(ann, 'secret-empty');
  await ann.writes('The code for the door is 4711');
  await bob.row('Secret chat').click();
  await setsTimer(ann, '30 seconds');
  await attaches(ann, await sampleImage('cove'));
  await confirms(ann, 'Send');
  await button(bob.log, /Tap to view/).waitFor();
  await capture(bob, 'secret');
  await goes(bob, `${new URL(bob.page.url()).hash}/details`);
  await button(bob.page, /Safety number/).waitFor();
  await capture(bob, 'secret-details');
  await button(bob.page, /Safety number/).click();
  await sheet(bob).getByRole('img').waitFor();
  await capture(bob, 'safety-number');
  await confirms(bob, 'Close');
  await button(ann.page, 'Search in this chat').click();
  await button(ann.page, 'Show as list').click();
  await ann.search.fill('door');
  await ann.chats.getByRole('link', { name: 'door' }).waitFor();
  await goes(ann, '#/');
  await capture(ann, 'search');
  await button(ann.page, 'Close search').click();
}

async function showSettings(ann, capture) {
  await goes(ann, '#/settings/encryption');
  await ann.page.getByRole('switch', { name: 'Back up encrypted chats' }).check();
  await button(ann.page, 'Restore').waitFor();
  await picksFiles(ann, await sampleImage('bay'), () => button(ann.page, 'Add document').click());
  await sheet(ann).getByRole('textbox').fill('Driving license');
  await confirms(ann, 'Save');
  await button(ann.page, /bay\.jpg/).click();
  await sheet(ann).getByRole('img').waitFor();
  await capture(ann, 'passport');
  await confirms(ann, 'Close');
  await capture(ann, 'settings');
  await button(ann.page, 'Show Recovery key').click();
  await sheet(ann).waitFor();
  await capture(ann, 'recovery-key');
  await confirms(ann, 'I’ve saved it');
}

async function showLinking(ann, phone, group, capture) {
  await capture(phone, 'settings-locked');
  await goes(phone, `#/c/${group}`);
  await phone.page.getByRole('link', { name: 'Link this device', exact: true }).waitFor();
  await capture(phone, 'locked');
  await goes(phone, '#/settings/encryption');
  const { hash } = await showsLinkCode(phone);
  await capture(phone, 'link');
  await goes(ann, hash);
  await sheet(ann).waitFor();
  await capture(ann, 'approve');
  await confirms(phone, 'Close');
  await button(phone.page, /Reset encryption keys/).click();
  await button(sheet(phone), 'Reset').waitFor();
  await capture(phone, 'reset');
  await button(sheet(phone), 'Reset').click();
  await confirms(phone, 'I’ve saved it');
  await isOnRoster(phone, group);
}
