import assert from 'node:assert/strict';
import { until } from '../../test/fixture.mjs';
import { appTest } from './app-test.mjs';

/** The server offers contacts only with phone numbers. The test sends no code to this gateway. */
const settings = ['url=https://sms.example', `secret=whsec_${'abcd'.repeat(8)}`].map(
  (setting) => `tenants.demo.sign_in.phone.${setting}`,
);

const contact = (givenName, value) => ({ id: givenName, givenName, phoneNumbers: [{ value }] });

appTest('contacts sync until permission or consent ends', { settings }, async ({ server, address, phones: [ann] }) => {
  await ann.system('addContact', contact('Bob', '+44 20 7946 0123'));
  await ann.system('addContact', contact('Cat', '020 7946 0456'));
  await ann.connectsTo(address);
  await ann.signsUp('ann_lee');
  const [token] = /eyJ[\w-]+\.[\w-]+\.[\w-]+/.exec(await ann.system('secrets'));
  const hasConsent = async () =>
    (await server.call(token, 'Consents.List')).consents.some((c) => c.purpose === 'contacts' && c.given);
  const serverHas = (names) =>
    until(names, async () => {
      const { contacts = [] } = await server.call(token, 'Contacts.ListInvitable');
      return String(contacts.map((c) => c.first_name).sort());
    });
  const openSheet = async () => {
    await ann.window.evaluate(() => location.assign('#/people'));
    await ann.presses(/^Import contacts$/);
  };
  const reopenApp = async () => {
    await ann.system('setActive', false);
    await ann.system('setActive', true);
  };

  await openSheet();
  await ann.sees(/^Sync contacts/, 'label');
  assert.equal((await ann.system('permissions')).contacts, undefined);
  await ann.system('setPermission', ['contacts', 'denied']);
  await ann.presses(/^Sync contacts/);
  await ann.sees(/^Sync is off. Allow access/);
  assert.equal(await hasConsent(), false);

  await ann.system('setPermission', ['contacts', 'granted']);
  await ann.system('selectContacts', ['Cat']);
  await ann.presses(/^Sync contacts/);
  await ann.sees(/^Only the contacts that you selected/);
  await ann.types(/^Country code/, '+44');
  await ann.presses(/^Use this code$/);
  await ann.sees(/^1 phone number synced/);
  await serverHas('Cat');

  await ann.system('selectContacts');
  await ann.system('addContact', contact('Dan', '+44 20 7946 0789'));
  await ann.window.reload();
  await serverHas('Bob,Cat,Dan');
  await ann.system('removeContact', 'Dan');
  await ann.window.reload();
  await serverHas('Bob,Cat');

  await openSheet();
  await ann.sees(/^2 phone numbers synced/);
  await ann.system('setPermission', ['contacts', 'denied']);
  await reopenApp();
  await ann.sees(/^Sync is off. Allow access/);

  await ann.system('setPermission', ['contacts', 'granted']);
  await ann.presses(/^Sync contacts/);
  await ann.sees(/^2 phone numbers synced/);
  await server.call(token, 'Consents.Withdraw', { purpose: 'contacts', request_id: crypto.randomUUID() });
  await ann.sees(/^Sync is off because your consent was withdrawn/);
  await serverHas('');
});
