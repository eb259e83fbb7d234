// Tests push notifications: their delivery through a push service to the service worker, and their removal.

import assert from 'node:assert/strict';
import { FakePushService } from './fake-push.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

browserTest(
  'a notification appears with the tab closed, goes when the message is revoked or read, and leads to the message',
  async (fixture) => {
    const { ann, bob, talk, pushes } = await notified(fixture);
    await closesTab(ann);
    const seq = await bob.says(talk, 'Lunch at the harbour?');
    await until(['Bob: Lunch at the harbour?'], () => pushes.shown());
    await bob.call('Messages.Revoke', { conversation_id: talk, seq });
    await until([], () => pushes.shown());

    await bob.says(talk, 'Dinner?');
    await bob.says(talk, 'At eight');
    await until(['Bob: At eight'], () => pushes.shown()); // Each chat has one notification.
    await ann.opensApp();
    await ann.opens('Bob');
    await until([], () => pushes.shown());

    await closesTab(ann);
    const last = await bob.says(talk, 'Or at nine');
    await until(['Bob: Or at nine'], () => pushes.shown());
    await ann.opensApp();
    await pushes.click();
    await until(`#/c/${talk}/${last}`, () => ann.page.evaluate(() => location.hash));
    await ann.sees('Or at nine');
  },
);

browserTest(
  'notifications show only what is allowed, outlast a new address, and end with signing out',
  async (fixture) => {
    const { ann, bob, talk, pushes } = await notified(fixture);
    await ann.page.getByRole('radio', { name: 'Name only' }).check();
    await ann.page.getByRole('switch', { name: 'Channels' }).uncheck();
    const chosen = async () => {
      const { preview, muted_types } = (await ann.call('Push.Get')).settings;
      return { preview, muted_types };
    };
    await until({ preview: 'SENDER', muted_types: ['CHANNEL'] }, chosen);

    await ann.closesPage();
    pushes.subscription = undefined; // A browser can end a subscription at any time.
    await asBrowser(ann, 'Push.Unregister');
    await ann.opensApp();
    await until('WEB_PUSH', async () => (await asBrowser(ann, 'Push.Get')).registered);
    await closesTab(ann);
    await bob.says(talk, 'A secret');
    await until(['Bob: New message'], () => pushes.shown());

    await ann.opensApp();
    await ann.page.getByRole('link', { name: 'Settings' }).click();
    await ann.page.getByRole('button', { name: 'Sign out' }).click();
    await ann.page.getByRole('dialog').getByRole('button', { name: 'Sign out' }).click();
    await ann.page.getByRole('button', { name: 'Continue' }).waitFor();
    assert.equal(pushes.subscription, undefined);
    await until([], () => pushes.shown());
  },
);

browserTest(
  'a friend request is pushed and opens the profile, and a muted follower appears only in the app',
  async (fixture) => {
    const { ann, bob, pushes } = await notified(fixture);
    await ann.page.getByRole('switch', { name: 'New followers' }).uncheck();
    await until(2, async () => (await ann.call('Push.Get')).settings.muted_people?.length);
    await closesTab(ann);
    await bob.call('Pages.Follow', { user_id: ann.id });
    await bob.call('Friends.SendRequest', { user_id: ann.id });
    await until(['Bob: Sent you a friend request'], () => pushes.shown());
    await ann.opensApp();
    await pushes.click();
    await ann.page.getByRole('button', { name: 'Accept' }).waitFor();
    await ann.page.getByRole('button', { name: /^Activity ?1$/ }).click();
    await ann.page.getByRole('link', { name: 'Started following you' }).waitFor();
    await until([], () => pushes.shown());
    await until(false, async () => (await ann.call('Notices.ListPeople')).notices.some((n) => n.unread));
  },
);

browserTest('a call is pushed with the tab closed, and its notification answers or declines it', async (fixture) => {
  const { ann, bob, talk, pushes } = await notified(fixture);
  await ann.context.grantPermissions(['microphone']);
  const state = async () =>
    (await bob.call('Calls.Get', { conversation_id: talk })).call?.participants.find((p) => p.user_id === ann.id).state;
  const ring = async () => {
    const { call } = await bob.call('Calls.Join', { conversation_id: talk });
    await until(['Bob: Incoming voice call'], () => pushes.shown());
    return { conversation_id: talk, call_id: call.call_id };
  };
  await closesTab(ann);
  await ann.call('Calls.Leave', { ...(await ring()), reason: 'DECLINE' }); // On another device.
  await until([], () => pushes.shown());

  await ring();
  await ann.opensApp();
  await pushes.click('Decline');
  await until(undefined, state);

  await closesTab(ann);
  await ring();
  await pushes.click('Answer');
  await ann.opensApp(); // Only a real click lets the worker open a tab.
  await until('JOINED', state);
});

browserTest('a browser that blocks notifications, or has none, is told so', async (fixture) => {
  const ann = await fixture.person('Ann', { permissions: [] }); // An empty list denies all permissions.
  await toSettings(ann);
  await ann.page.getByText('Notifications are blocked').waitFor();
  assert.ok(await here(ann).isDisabled());
  await ann.context.addInitScript(() => {
    delete globalThis.Notification;
  });
  await ann.page.reload();
  await ann.page.getByText('Notifications aren’t available in this browser').waitFor();
});

browserTest('an open tab plays a sound and shows a notification without a push service', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { permissions: ['notifications'] }), await fixture.apiUser('Bob')];
  await ann.context.addInitScript(observeAlerts);
  await ann.page.reload();
  const { page } = ann;
  const alerts = () => page.evaluate(() => ({ sounds, shown: [...shown].map((n) => `${n.title}: ${n.body}`) }));
  const icon = () => page.locator('link[rel=icon]').getAttribute('href');
  const offer = page.getByRole('complementary', { name: 'Get notified about new messages' });
  await page.getByText('No chats yet').waitFor();
  assert.equal(await offer.count(), 0);

  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'Are you there?');
  await until({ sounds: 1, shown: [] }, alerts);
  await until('/art/kith-unread.svg', icon);
  await offer.getByRole('button', { name: 'Turn on' }).click();
  await offer.waitFor({ state: 'detached' });

  await toSettings(ann);
  await page.getByText('Notifications appear only while Kith is open').waitFor();
  await page.getByRole('switch', { name: 'Message sound' }).uncheck();
  await page.evaluate(() => {
    document.hasFocus = () => false;
  });
  const seq = await bob.says(talk, 'Lunch?');
  await until({ sounds: 1, shown: ['Bob: Lunch?'] }, alerts);
  await bob.call('Messages.Revoke', { conversation_id: talk, seq });
  await until({ sounds: 1, shown: [] }, alerts);

  await bob.says(talk, 'Dinner?');
  await until({ sounds: 1, shown: ['Bob: Dinner?'] }, alerts);
  await page.evaluate(() => {
    delete document.hasFocus;
    for (const notification of shown) notification.dispatchEvent(new Event('click'));
  });
  await ann.sees('Dinner?');
  await until({ sounds: 1, shown: [] }, alerts);
  await until('/art/kith.svg', icon);
});

browserTest('a message request is announced once, without its text', async (fixture) => {
  const ann = await fixture.person('Ann', { permissions: ['notifications'] });
  const [bob, cat] = [await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  await ann.context.addInitScript(observeAlerts);
  const talk = await fixture.direct(ann, cat);
  await ann.page.reload();
  await ann.row('Cat').waitFor();
  await cat.says(talk, 'Hello');
  await until(1, () => ann.page.evaluate(() => sounds));
  await ann.page.getByRole('complementary').getByRole('button', { name: 'Turn on' }).click();
  await ann.page.evaluate(() => {
    document.hasFocus = () => false;
  });
  const shownNow = () => ann.page.evaluate(() => [...shown].map((n) => `${n.title}: ${n.body}`));
  const { conversation_id } = await bob.call('Directs.Open', { user_id: ann.id });
  await bob.says(conversation_id, 'Hello, stranger');
  await until(['Bob: New message'], shownNow);
  await ann.page.evaluate(() => shown.clear());
  await bob.says(conversation_id, 'Hello again');
  await cat.says(talk, 'Lunch?');
  await until(['Cat: Lunch?'], shownNow);
});

/** observeAlerts runs in a page. It removes Web Push, counts the sounds, and tracks the open notifications. */
function observeAlerts() {
  delete globalThis.PushManager;
  Object.assign(globalThis, { sounds: 0, shown: new Set() });
  const { start } = AudioBufferSourceNode.prototype;
  AudioBufferSourceNode.prototype.start = function () {
    globalThis.sounds++;
    start.call(this);
  };
  globalThis.Notification = class extends Notification {
    constructor(...values) {
      super(...values);
      shown.add(this);
    }
    close() {
      shown.delete(this);
      super.close();
    }
  };
}

/** notified lets Ann turn notifications on. */
async function notified(fixture) {
  const [ann, bob] = [await fixture.person('Ann', { permissions: ['notifications'] }), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  const pushes = (fixture.pushes = await FakePushService.serve(ann));
  await ann.page.reload();
  await toSettings(ann);
  await here(ann).check();
  await until('en', async () => (await ann.call('Push.Get')).settings?.language); // That is the last step.
  return { ann, bob, talk, pushes };
}

async function toSettings({ page }) {
  await page.getByRole('link', { name: 'Settings' }).click();
  await page.getByRole('link', { name: 'Notifications' }).click();
}

const here = ({ page }) => page.getByRole('switch', { name: 'Show notifications' });
const asBrowser = ({ server, id }, method) => server.call(server.token(id, 'browser'), method);

/** closesTab closes the tab, and waits until the server knows. The server treats earlier messages as seen. */
async function closesTab(person) {
  await person.closesPage();
  await asBrowser(person, 'Push.SetForeground');
}
