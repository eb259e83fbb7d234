// Tests relationships between users, and their privacy rules.

import assert from 'node:assert/strict';
import { sampleImage } from './samples.mjs';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, until, Fixture } from './fixture.mjs';
import { approve, decide, openCase } from './staff-actions.mjs';

/** audience fetches the audience of a user's privacy rule for an action. */
const audience = async (person, act) => (await person.call('Privacy.Get')).settings.find((s) => s.act === act).audience;

/** rules sets the audience of a privacy rule in the settings. */
async function rules(person, rule, whom) {
  await person.page.getByRole('button', { name: rule }).click();
  const sheet = person.page.getByRole('dialog', { name: rule });
  await sheet.getByRole('radio', { name: whom }).check();
  await sheet.getByRole('button', { name: 'Done' }).click();
}

browserTest(
  'rules are changed without a network, count as soon as there is one, and show how others see somebody',
  async (fixture) => {
    const ann = await fixture.person('Ann');
    const bob = await fixture.apiUser('Bob');
    await fixture.direct(ann, bob);
    await ann.row('Bob').waitFor();
    await ann.installWorker();
    await ann.page.getByRole('link', { name: 'Settings' }).click();
    await ann.page.getByRole('link', { name: 'Privacy' }).click();
    const seen = ann.page.getByRole('complementary', { name: 'View profile as' });
    await seen.getByText('Send message request').waitFor();

    ann.link.cut();
    await rules(ann, 'Message you', 'Everyone');
    await ann.page.getByRole('button', { name: 'Message you Everyone' }).waitFor();
    await ann.page.reload();
    await ann.page.getByRole('button', { name: 'Message you Everyone' }).waitFor();
    ann.link.restore();
    await until('EVERYBODY', () => audience(ann, 'SEND_MESSAGE'));
    await seen.getByText('Message', { exact: true }).waitFor();

    await ann.page.getByRole('button', { name: 'Last seen' }).click();
    await ann.page.getByRole('region', { name: 'Never allow' }).getByRole('button', { name: 'Add people' }).click();
    await ann.page.getByRole('checkbox', { name: 'Bob' }).check({ force: true });
    await ann.page.getByRole('button', { name: 'Add', exact: true }).click();
    await ann.page.getByRole('button', { name: 'Remove Bob' }).waitFor();
    await ann.page.getByRole('button', { name: 'Done' }).click();
    await ann.page.getByRole('button', { name: 'Last seen 1 exception' }).waitFor();
    await seen.getByRole('button', { name: 'Someone else' }).click();
    await ann.page.getByRole('checkbox', { name: 'Bob' }).check({ force: true });
    await ann.page.getByRole('button', { name: 'Show', exact: true }).click();
    await seen.getByText('Last seen: not allowed for Bob').waitFor();
  },
);

browserTest('who is invited to a group by a stranger finds it among the requests, and decides', async (fixture) => {
  const ann = await fixture.apiUser('Ann');
  const bob = await fixture.person('Bob');
  const invite = async (name) => {
    const { conversation_id } = await ann.call('Groups.Create', { request_id: name, name });
    await ann.says(conversation_id, `hello from ${name}`);
    await ann.call('Groups.Invite', { conversation_id, request_id: `${name} for Bob`, user_ids: [bob.id] });
    return conversation_id;
  };
  await invite('Film club');
  const choir = await invite('Choir');
  await bob.chats.getByRole('button', { name: 'Requests 2' }).click();
  await bob.row('Choir').getByText('Ann invited you').waitFor();
  await bob.row('Film club').click();
  await bob.page.getByRole('button', { name: 'Join' }).click();
  await bob.sees('hello from Film club');
  await bob.row('Choir').click();
  await bob.page.getByRole('button', { name: 'Decline' }).click();
  await bob.row('Film club').waitFor(); // No invitations remain, so the chat list is shown again.
  assert.equal(await bob.row('Choir').count(), 0);
  await until(undefined, () => bob.call('Groups.Get', { conversation_id: choir }).catch(() => undefined));
});

browserTest('friends get a star and tags, which sort them on every device', async (fixture) => {
  const ann = await fixture.person('Ann');
  await ann.call('Friends.SetRules', { request_id: 'r', rule: 'AT_ONCE' });
  const [bob, zoe] = [await fixture.apiUser('Bob'), await fixture.apiUser('Zoe')];
  for (const friend of [bob, zoe]) await friend.call('Friends.SendRequest', { request_id: 'a', user_id: ann.id });
  await ann.page.getByRole('link', { name: 'People' }).click();
  const listed = async () =>
    (await ann.page.getByRole('region', { name: 'People' }).getByRole('listitem').allInnerTexts()).map(
      (text) => text.match(/Bob|Zoe/)?.[0],
    );
  await until(['Bob', 'Zoe'], listed);
  await ann.page.getByRole('link', { name: 'Zoe' }).click();
  await ann.page.getByRole('button', { name: 'Star and tags' }).click();
  await ann.page.getByRole('switch', { name: 'Starred' }).check();
  await ann.page.getByRole('textbox', { name: 'New tags' }).fill('choir, family');
  await ann.page.keyboard.press('Enter');
  await until(['Zoe', 'Bob'], listed);
  await until(['choir', 'family'], async () => (await ann.call('Friends.List')).friends.find((f) => f.starred)?.tags);
  await ann.call('Friends.Tag', { request_id: 't', user_id: bob.id, tags: ['work'] }); // On another device.
  await ann.page.getByRole('button', { name: 'Friends', exact: true }).click();
  await ann.page.getByRole('group', { name: 'Tags' }).getByRole('button', { name: 'work' }).click();
  await until(['Bob'], listed);
});

browserTest('staff correct a mistyped age, and erase a reported child', async () => {
  const server = await Server.start(
    ...['ask_age=true', 'min_age=13', 'min_age_by_country=true'].map((s) => `tenants.demo.policy.${s}`),
    'tenants.demo.run_by=help@harbour.example',
  );
  const pages = [];
  const open = async (url) => {
    const page = await shared.browser.newPage({ locale: 'en' });
    pages.push(page);
    await page.goto(url);
    return page;
  };
  const born = async (id, years, country) => {
    const page = await open(`http://127.0.0.1:${server.port}/#token=${server.token(id, id)}`);
    await page.getByLabel('Date of birth').fill(`${new Date().getFullYear() - years}-01-01`);
    await page.getByLabel('Country or region').selectOption({ label: country });
    await page.getByRole('button', { name: 'Continue' }).click();
    return page;
  };
  try {
    const call = (id, method, body) => server.call(server.token(id, 'another'), method, body);
    const [uwe, mia, max] = [
      await born('uwe', 14, 'Germany'),
      await born('mia', 40, 'Spain'),
      await born('max', 40, 'Spain'),
    ];
    for (const page of [mia, max]) await page.getByRole('heading', { name: 'No chats yet' }).waitFor();
    for (const id of ['mia', 'max']) server.runCommand('staff', 'add', id, 'moderator', 'support');

    await uwe.getByRole('heading', { name: 'You’re too young to use this server' }).waitFor();
    await uwe.getByText('help@harbour.example').waitFor();
    await uwe.getByRole('button', { name: 'Contact support' }).click();
    await uwe.getByRole('dialog').getByRole('textbox').fill('I mistyped the year');
    await uwe.getByRole('dialog').getByRole('button', { name: 'Send' }).click();
    await until(1, async () => (await call('uwe', 'Cases.Mine', {})).cases?.length);
    const case_id = (await call('uwe', 'Cases.Mine', {})).cases[0].id;
    await call('max', 'Cases.Claim', { case_id });
    await call('max', 'Cases.Move', { case_id, queue: 'MODERATOR' });
    await call('kid', 'Ages.Declare', { birth_date: '1990-01-01', country: 'ES' });
    await openCase(max, 'Moderation');
    await decide(max, 'Correct age', 'Fixed', (form) => form.getByLabel('Verified date of birth').fill('1990-01-01'));
    await until('ADULT', async () => (await call('uwe', 'Ages.Get', {})).band);

    await call('uwe', 'Ages.Report', { user_id: 'kid', reason: 'This is my child, who is eleven' });
    await openCase(mia, 'Moderation');
    await decide(mia, 'Erase as underage', 'Confirmed', (form) =>
      form.getByText('Declared age: 18 or older').waitFor(),
    );
    await max.reload();
    await openCase(max, 'Moderation');
    await approve(max);
    await until(true, async () => (await call('mia', 'People.Get', { user_ids: ['kid'] })).people[0].gone);
  } finally {
    await Promise.all(pages.map((page) => page.close()));
    await server.stop();
  }
});

browserTest(
  'where the law wants it, people say how old they are, accept the terms, and children need an adult',
  async () => {
    const server = await Server.start(
      ...['ask_age=true', 'min_age=10', 'guardian_age=14', 'accept_terms=true'].map((s) => `tenants.demo.policy.${s}`),
    );
    const pages = [];
    const born = async (id, years) => {
      const page = await shared.browser.newPage({ locale: 'en' });
      pages.push(page);
      await page.goto(`http://127.0.0.1:${server.port}/#token=${server.token(id, id)}`);
      await page.getByLabel('Date of birth').fill(`${new Date().getFullYear() - years}-01-01`);
      await page.getByRole('button', { name: 'Continue' }).click();
      return page;
    };
    const begun = (page) => page.getByRole('heading', { name: 'No chats yet' }).waitFor();
    try {
      await (await born('baby', 5)).getByRole('heading', { name: 'You’re too young to use this server' }).waitFor();
      const [ann, kid] = [await born('ann', 40), await born('kid', 12)];
      for (const page of [ann, kid]) {
        await page.getByRole('heading', { name: 'What is stored' }).waitFor();
        await page.getByRole('button', { name: 'Delete account' }).waitFor(); // The alternative to accepting.
        await page.getByRole('button', { name: 'Accept' }).click();
      }
      await begun(ann);
      const shownToAStranger = await kid.locator('.code').innerText();
      await kid.getByRole('button', { name: 'Get a new code' }).click();
      await kid.getByText(shownToAStranger).waitFor({ state: 'detached' });
      const code = await kid.locator('.code').innerText();
      await kid.reload();
      await kid.getByText(code).waitFor();
      await ann.getByRole('link', { name: 'Settings' }).click();
      await ann.getByRole('link', { name: 'Privacy' }).click();
      await ann.getByRole('button', { name: 'Parental consent' }).click();
      await ann.getByRole('textbox', { name: 'Code' }).fill(code);
      await ann.keyboard.press('Enter');
      await ann.getByText('This code is from kid.').waitFor();
      const contacts = ann.getByRole('switch', { name: 'Phone contacts' });
      await contacts.check();
      assert.equal(
        await ann.getByRole('dialog').getByRole('switch').count(),
        5,
        'a guardian cannot allow people nearby, and this server has no assistants',
      );
      await ann.getByRole('button', { name: 'Allow', exact: true }).click();
      await ann.getByRole('button', { name: 'Withdraw' }).waitFor();
      const allowed = async () =>
        (await server.call(server.token('ann', 'another'), 'Guardians.List')).wards[0].purposes ?? [];
      assert.deepEqual(await allowed(), ['contacts']);
      await contacts.uncheck();
      await until([], allowed);
      await kid.getByRole('button', { name: 'I have permission' }).click();
      await begun(kid);
      await kid.evaluate(() => {
        location.hash = '#/settings/privacy';
      });
      await kid.getByRole('button', { name: 'Your guardian' }).click();
      await kid.getByRole('button', { name: 'Change guardian' }).click();
      const dad = server.token('dad', 'his');
      await server.call(dad, 'Ages.Declare', { birth_date: '1980-01-01' });
      await server.call(dad, 'Terms.Accept', { version: 1 });
      const other = await kid.locator('dialog .code').innerText();
      await Fixture.prototype.screenshot({ page: kid }, 'guardian');
      await server.call(dad, 'Guardians.Accept', { code: other });
      await kid.getByRole('dialog').getByText('dad').waitFor();
      await kid.getByRole('button', { name: 'Close' }).last().click();
      for (const [place, there] of [
        ['nearby', 'No chats yet'],
        ['settings/privacy', 'Phone number'],
        ['settings/terms', 'Phone contacts'],
      ]) {
        await kid.evaluate((to) => {
          location.hash = `#/${to}`;
        }, place);
        await kid.getByText(there).first().waitFor();
        assert.equal(
          await kid.getByText(/^Nearby|^Area in Nearby/).count(),
          0,
          `${place} offers people nearby to a child`,
        );
      }

      await ann.keyboard.press('Escape');
      await ann.evaluate(() => {
        location.hash = '#/settings/terms';
      });
      for (const turn of ['check', 'uncheck']) await ann.getByRole('switch', { name: 'Phone contacts' })[turn]();
      await until(
        2,
        async () =>
          (await server.call(server.token('ann', 'another'), 'Consents.History', { purpose: 'contacts' })).entries
            ?.length,
      );
      await ann.getByRole('button', { name: 'Consent history' }).click();
      await until(['Withdrawn', 'Agreed to version 1', 'Agreed to version 1'], () =>
        ann
          .getByRole('dialog')
          .getByRole('listitem')
          .getByText(/Agreed|Withdrawn/)
          .allInnerTexts(),
      );
    } finally {
      await Promise.all(pages.map((page) => page.close()));
      await server.stop();
    }
  },
);

/** knows opens another user's profile from the People list. */
async function knows(person, other) {
  await person.page.getByRole('link', { name: 'People' }).click();
  await person.page.getByRole('region', { name: 'People' }).getByRole('link', { name: other }).click();
}

browserTest(
  'the name that somebody gives a person is everywhere on their own screen, and on no other',
  async (fixture) => {
    const ann = await fixture.person('Ann');
    const bob = await fixture.person('Bob');
    const group = await fixture.group('Sunday paddle', ann, bob);
    await fixture.direct(ann, bob);
    await bob.says(group, 'ready');
    await ann.row(/^Bob/).waitFor();
    await knows(ann, 'Bob');
    await ann.page.getByRole('button', { name: 'Add to contacts' }).click();
    await ann.page.getByRole('textbox', { name: 'First name' }).fill('Uncle Robert');
    await ann.page.keyboard.press('Enter');
    await ann.page.getByRole('heading', { name: 'Uncle Robert', level: 1 }).waitFor();
    await ann.page.getByText('Profile name: Bob').waitFor();
    await ann.page.getByRole('link', { name: 'Chats' }).click();
    await ann.row(/^Uncle Robert/).waitFor();
    await ann.row('Sunday paddle').getByText('Uncle:').waitFor();
    await ann.opens('Sunday paddle');
    await ann.log.getByRole('button', { name: 'Uncle Robert’s profile' }).waitFor();
    assert.ok(!(await bob.page.locator('body').innerText()).includes('Robert'));
  },
);

browserTest('two people become friends: one asks a question, the other answers it', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('link', { name: 'Privacy' }).click();
  await ann.page.getByRole('button', { name: 'Friend requests' }).click();
  await ann.page.getByRole('radio', { name: 'Review answers' }).check();
  await ann.page.getByRole('textbox', { name: 'Question 1' }).fill('Where did we meet?');
  await ann.page.getByRole('button', { name: 'Save', exact: true }).click();
  await ann.page.getByRole('button', { name: 'Friend requests Review answers' }).waitFor();

  await bob.row('Ann').waitFor();
  await knows(bob, 'Ann');
  await bob.page.getByRole('button', { name: 'Add friend' }).click();
  await bob.page.getByRole('textbox', { name: 'Where did we meet?' }).fill('At the slipway');
  await bob.page.getByRole('button', { name: 'Send request' }).click();
  await bob.page.getByText('Friend request sent').waitFor();

  await ann.page.getByRole('link', { name: 'People' }).click();
  await ann.page.getByRole('button', { name: 'Requests 1' }).click();
  await ann.page.getByRole('region', { name: 'People' }).getByRole('link', { name: 'Bob' }).click();
  await ann.page.getByText('At the slipway').waitFor();
  await ann.page.reload(); // Simulates arriving by a link, after which one click is not enough.
  await ann.page.getByRole('button', { name: 'Accept' }).click();
  await ann.page
    .getByRole('dialog', { name: 'wants to be your friend' })
    .getByRole('button', { name: 'Accept' })
    .click();
  for (const p of [ann, bob]) await p.page.getByText('You’re friends').waitFor();
  await bob.page.getByRole('button', { name: 'Unfriend', exact: true }).click();
  await bob.page.getByRole('dialog').getByRole('button', { name: 'Unfriend' }).click();
  for (const p of [ann, bob]) await p.page.getByRole('button', { name: 'Add friend' }).waitFor();
});

browserTest('a stranger writes: it arrives as a request with a badge, and an answer accepts it', async (fixture) => {
  const ann = await fixture.person('Ann');
  await fixture.direct(ann, await fixture.apiUser('Bob'));
  await ann.row('Bob').waitFor();
  const eve = await fixture.person('Eve');
  const talk = await eve.call('Directs.Open', { user_id: ann.id });
  await eve.row('Ann').waitFor();
  await eve.opens('Ann');
  await eve.writes('is the kayak still for sale?');
  const requests = ann.chats.getByRole('button', { name: 'Requests 1' });
  await requests.waitFor();
  await until('(1) Kith', () => ann.page.title());
  await ann.page.getByRole('link', { name: 'Chats 1 unread' }).waitFor();
  await fixture.screenshot(ann, 'requests-row');
  await requests.click();
  await ann.row('Eve').click();
  await ann.sees('is the kayak still for sale?');
  await ann.page.getByText('Eve wants to message you.').waitFor();
  await ann.writes('it is');
  await eve.sees('it is');
  await ann.page.getByText('Eve wants to message you.').waitFor({ state: 'detached' });
  await ann.row('Eve').getByText('it is').waitFor();
  assert.ok(talk.conversation_id);
});

browserTest('who is blocked reaches nobody, learns nothing, and is heard again afterwards', async (fixture) => {
  const ann = await fixture.person('Ann');
  const eve = await fixture.person('Eve');
  const talk = await fixture.direct(ann, eve);
  await ann.opens('Eve');
  await eve.opens('Ann');
  await eve.writes('e-1');
  await ann.sees('e-1');
  await ann.page.getByRole('button', { name: 'More' }).click();
  await ann.page.getByRole('menuitem', { name: 'Block' }).click();
  await ann.page.getByRole('dialog', { name: 'Block Eve?' }).getByRole('button', { name: 'Block' }).click();
  await ann.page.getByText('You blocked Eve.').waitFor();
  assert.equal(await ann.field.count(), 0);
  await ann.hasSide(talk, 'CLOSED');
  await eve.writes('e-2');
  await eve.sees('e-2');
  await until(true, async () => JSON.stringify(await eve.dialog(talk)).includes('e-2"'));
  await ann.page.getByRole('button', { name: 'Unblock' }).click();
  await ann.field.waitFor();
  await ann.hasSide(talk, undefined);
  await eve.writes('e-3');
  await ann.sees('e-3');
  await until(['e-1', 'e-3'], () => ann.reads(/e-\d/g));
});

browserTest('whoever blocks somebody can leave the groups to which they were added by them', async (fixture) => {
  const ann = await fixture.person('Ann');
  const eve = await fixture.apiUser('Eve');
  await fixture.direct(ann, eve);
  for (const name of ['Trap 1', 'Trap 2'])
    await eve.call('Groups.Create', { request_id: name.at(-1), name, user_ids: [ann.id] });
  await until(2, () => ann.row('Trap').count());
  await ann.opens('Eve');
  await ann.page.getByRole('button', { name: 'More' }).click();
  await ann.page.getByRole('menuitem', { name: 'Block' }).click();
  const sheet = ann.page.getByRole('dialog', { name: 'Block Eve?' });
  await sheet.getByRole('switch', { name: 'Also leave the 2 groups they added you to' }).check();
  await sheet.getByRole('button', { name: 'Block' }).click();
  await until(0, () => ann.row('Trap').count());
  await until({}, () => ann.call('Groups.AddedBy', { user_id: eve.id }));
});

browserTest('one of two people deletes all messages: they are gone for both, and the chat goes on', async (fixture) => {
  const ann = await fixture.person('Ann');
  const bob = await fixture.person('Bob');
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await bob.opens('Ann');
  await ann.writes('c-1');
  await bob.sees('c-1');
  await bob.writes('c-2');
  await ann.sees('c-2');
  await ann.page.getByRole('button', { name: 'More' }).click();
  await ann.page.getByRole('menuitem', { name: 'Clear history' }).click();
  const sheet = ann.page.getByRole('dialog', { name: 'Clear history' });
  await sheet.getByRole('switch', { name: 'Also delete for Bob' }).check();
  await sheet.getByRole('button', { name: 'Delete' }).click();
  for (const p of [ann, bob]) await p.seesNoMore('c-2');
  await ann.row('Bob').getByText('No messages yet').waitFor();
  await bob.writes('c-3');
  await ann.sees('c-3');
  for (const p of [ann, bob]) assert.deepEqual(await p.reads(/c-\d/g), ['c-3']);
});

browserTest('what somebody agrees to is theirs to take back', async (fixture) => {
  const ann = await fixture.person('Ann');
  const given = async () => (await ann.call('Consents.List')).consents.some((c) => c.purpose === 'contacts' && c.given);
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('link', { name: 'About your data' }).click();
  const contacts = ann.page.getByRole('switch', { name: 'Phone contacts' });
  await contacts.check();
  await until(true, given);
  await contacts.uncheck();
  await until(false, given);
});

browserTest('who has somebody’s number in their address book finds them, and can delete the book', async () => {
  const server = await Server.start('tenants.demo.policy.contact_appears_within=0s');
  const context = await shared.context({ viewport: { width: 390, height: 844 } });
  try {
    const numbered = (user, number) =>
      server.token(user, 'phone', { phone_number: number, phone_number_verified: true });
    const bob = numbered('bob', '+4915100000002');
    await server.call(bob, 'Profiles.Change', { request_id: 'n', first_name: 'Bob' });
    await server.call(bob, 'Privacy.Set', { request_id: 'p', act: 'FIND_BY_NUMBER', audience: 'EVERYBODY' });
    const page = await context.newPage();
    await page.goto(`http://127.0.0.1:${server.port}/#token=${numbered('ann', '+4915100000001')}`);
    await page.getByRole('link', { name: 'People' }).click();
    await page.getByRole('button', { name: 'Import contacts' }).click();
    const sheet = page.getByRole('dialog', { name: 'Import contacts' });
    const choose = (text) =>
      sheet
        .getByLabel('Choose a file')
        .setInputFiles({ name: 'contacts.vcf', mimeType: 'text/vcard', buffer: Buffer.from(text) });
    await choose('this is no address book');
    await sheet.getByText('No phone numbers found').waitFor();
    await choose(Buffer.from('BEGIN:VCARD\nFN:Jörg\nTEL:+4915100000002\nEND:VCARD\n', 'latin1'));
    await sheet.getByText('Line 2 has an unknown encoding').waitFor();
    await choose(Buffer.from('BEGIN:VCARD\nFN;CHARSET=Windows-1252:Jörg\nTEL:+4915100000002\nEND:VCARD\n', 'latin1'));
    await sheet.getByText('1 phone number ready to import.').waitFor();
    await choose('BEGIN:VCARD\nFN:Bobby\nTEL:0151 00000002\nEND:VCARD\nBEGIN:VCARD\nFN:Police\nTEL:110\nEND:VCARD\n');
    await sheet.getByText('0 phone numbers ready to import.').waitFor();
    await sheet.getByLabel('Country code').fill('+49');
    await sheet.getByText('1 phone number ready to import.').waitFor();
    await sheet.getByText('1 invalid number skipped').waitFor();
    await sheet.getByRole('button', { name: 'Agree and import' }).click();
    await sheet.getByRole('link', { name: 'Bobby' }).waitFor();
    await sheet.getByRole('button', { name: 'Delete imported contacts' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete imported contacts' }).click();
    await until([], async () => (await server.call(server.token('ann', 'other'), 'Contacts.List')).contacts ?? []);
  } finally {
    await context.close();
    await server.stop();
  }
});

browserTest('a verification question shows its image to the sender of a friend request', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('link', { name: 'Privacy' }).click();
  await ann.page.getByRole('button', { name: 'Friend requests' }).click();
  const sheet = ann.page.getByRole('dialog');
  await sheet.getByRole('radio').nth(2).check();
  await sheet.getByLabel('Question 1').fill('Where is this?');
  const saveWith = async (file) => {
    const chooser = ann.page.waitForEvent('filechooser');
    await sheet.getByRole('button', { name: 'Add image' }).click();
    await (await chooser).setFiles(file);
    await sheet.getByRole('button', { name: 'Save' }).click();
  };
  ann.refusals.push(400);
  await saveWith({ name: 'broken.png', mimeType: 'image/png', buffer: Buffer.from('not an image') });
  await sheet.getByRole('alert').waitFor();
  await sheet.getByRole('button', { name: 'Remove image' }).click();
  await saveWith(await sampleImage('bay', 640, 400));
  await sheet.waitFor({ state: 'detached' });

  await bob.page.evaluate((id) => location.assign(`#/people/${id}`), ann.id);
  await bob.page.getByRole('button', { name: 'Add friend' }).click();
  await until(640, () => bob.page.getByAltText('Image for this question').evaluate((img) => img.naturalWidth));
});

browserTest('a phone invites an imported contact, and reports its network type', async (fixture) => {
  const ann = await fixture.person('Ann');
  for (const name of ['Bob', 'Cat', 'Dan']) {
    const other = await fixture.apiUser(name);
    await other.call('Consents.Give', { purpose: 'contacts', version: 1 });
    await other.call('Contacts.Import', { contacts: [{ phone_number: '+4915100000077', first_name: 'Z' }] });
  }
  await ann.context.addInitScript(() => {
    Object.defineProperty(navigator, 'connection', { value: Object.assign(new EventTarget(), { type: 'cellular' }) });
    navigator.share = async (data) => {
      globalThis.sharedLink = data.url;
    };
  });
  await ann.page.reload();
  await ann.page.getByRole('link', { name: 'Settings' }).click();
  await ann.page.getByRole('link', { name: 'Invite friends' }).click();
  await ann.page.getByRole('button', { name: 'Import contacts' }).click();
  const cards =
    'BEGIN:VCARD\nFN:Zoe\nTEL:+4915100000077\nEND:VCARD\nBEGIN:VCARD\nFN:Max\nTEL:+4915100000078\nEND:VCARD\n';
  await ann.page
    .getByLabel('Choose a file')
    .setInputFiles({ name: 'contacts.vcf', mimeType: 'text/vcard', buffer: Buffer.from(cards) });
  await ann.page.getByRole('button', { name: 'Agree and import' }).click();
  await ann.page.getByRole('button', { name: 'Delete imported contacts' }).waitFor();
  await until(true, async () => (await ann.call('Contacts.ListInvitable')).contacts.some((c) => c.min_contacts));
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
  await ann.page.getByText('3+ contacts on Kith').waitFor();
  await ann.page.getByRole('button', { name: 'Invite Zoe' }).click();
  await until(true, () => ann.page.evaluate(() => Boolean(globalThis.sharedLink)));
  const { token } = await ann.call('PersonalLinks.Get');
  assert.equal(new URL(await ann.page.evaluate(() => globalThis.sharedLink)).hash, `#/invite/${token}`);

  await ann.page.getByRole('link', { name: 'Devices' }).click();
  await ann.page.getByText('Mobile data').waitFor();
});

browserTest('how somebody looks to a person counts an old group that they share', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const conversation_id = await fixture.group('School', ann, bob);
  await ann.row('School').waitFor();
  await ann.call('Dialogs.SetArchived', { conversation_id, archived: true });
  await ann.chats.getByRole('button', { name: 'Archive' }).waitFor();
  await bob.says(conversation_id, 'reunion?');
  await ann.chats.getByRole('button', { name: /^Archive.*1 unread/ }).click();
  await ann.page.reload();
  await ann.chats.getByRole('heading', { name: 'Archive' }).waitFor();
  await ann.page.goBack();
  await ann.chats.getByRole('heading', { name: 'Chats' }).waitFor();
  await ann.page.evaluate(() => {
    location.hash = '#/settings/privacy';
  });
  const seen = ann.page.getByRole('complementary', { name: 'View profile as' });
  await seen.getByRole('button', { name: 'Someone else' }).click();
  await ann.page.getByRole('dialog').getByRole('searchbox').fill(bob.id);
  await ann.page.getByRole('checkbox', { name: 'Bob' }).check({ force: true });
  await ann.page.getByRole('button', { name: 'Show', exact: true }).click();
  await seen.getByText('Message', { exact: true }).waitFor();
});

browserTest('whoever was added to a group is a stranger there until they write', async (fixture) => {
  const [ann, bob, cat] = [await fixture.person('Ann'), await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  await fixture.direct(bob, cat);
  await cat.says(await fixture.direct(cat, bob), 'hello');
  const group = await fixture.group('Choir', bob, ann);
  await bob.call('Groups.Invite', { conversation_id: group, user_ids: [cat.id] });
  await ann.row('Choir').waitFor();
  await ann.page.evaluate((id) => {
    location.hash = `#/c/${id}/details`;
  }, group);
  await ann.page.getByRole('button', { name: /^Cat/ }).first().click();
  await ann.page.getByRole('button', { name: 'Send message request' }).waitFor();
  await cat.says(group, 'hello');
  await ann.page.getByRole('dialog').getByRole('button', { name: 'Message', exact: true }).waitFor();
});

browserTest('clicks that were meant for another site do not accept a request', async (fixture) => {
  const [ann, eve] = [await fixture.person('Ann'), await fixture.apiUser('Eve')];
  const { conversation_id } = await eve.call('Directs.Open', { user_id: ann.id });
  await eve.says(conversation_id, 'Let me in');
  await ann.page.goto('about:blank');
  await ann.page.clock.install();
  await ann.page.goto(`${ann.link.url}/#/c/${conversation_id}`);
  const accept = ann.page.getByRole('button', { name: 'Accept' });
  await accept.hover();
  await ann.page.clock.pauseAt(Date.now() + 5000);
  await ann.page.evaluate(() => dispatchEvent(new Event('focus'))); // Simulates closing a window that covered the page.
  for (let i = 0; i < 5; i++) {
    await ann.page.mouse.down();
    await ann.page.mouse.up();
    await ann.page.clock.runFor(300);
  }
  assert.equal(await accept.count(), 1);
  await ann.page.clock.resume();
  await accept.click();
  await ann.hasSide(conversation_id, undefined);
});

browserTest('a key that was meant for another site does not switch the account', async (fixture) => {
  const [ann, eve] = [await fixture.person('Ann'), await fixture.apiUser('Eve')];
  await ann.page.goto('about:blank');
  await ann.page.goto(`${ann.link.url}/#token=${eve.token}`);
  await ann.page.getByRole('dialog').waitFor();
  assert.equal(await ann.page.evaluate(() => document.activeElement.textContent), 'Cancel');
});

browserTest(
  'a button that a slow network brings late does not take a click that was meant for another site',
  async (fixture) => {
    const [ann, eve] = [await fixture.person('Ann', { serviceWorkers: 'block' }), await fixture.apiUser('Eve')];
    await fixture.direct(ann, eve);
    await ann.call('Privacy.Block', { user_id: eve.id });
    await ann.page.goto('about:blank');
    await ann.page.route('**/assets/**/*.js', (route) => setTimeout(() => route.continue().catch(() => {}), 600));
    await ann.page.addInitScript(() => {
      // The guard stops watching for new buttons after 10 seconds, which a slow machine can need to load the page.
      const { setTimeout: start } = globalThis;
      globalThis.setTimeout = (run, ms, ...args) => (ms === 10_000 ? 0 : start(run, ms, ...args));
    });
    await ann.page.addInitScript(() =>
      new MutationObserver(() =>
        queueMicrotask(() => {
          const button = [...document.querySelectorAll('button')].find((b) => b.textContent.includes('Unblock'));
          if (button) globalThis.atFirst ??= getComputedStyle(button).pointerEvents;
        }),
      ).observe(document, { childList: true, subtree: true }),
    );
    await ann.page.goto(`${ann.link.url}/#/people/${eve.id}`);
    await until('none', () => ann.page.evaluate(() => globalThis.atFirst));
  },
);

browserTest('users find each other in the member directory, unless they opt out', async (fixture) => {
  fixture.server = await Server.start('tenants.demo.policy.member_directory=true');
  const [ann, bob] = await Promise.all(['Ann', 'Bobbie'].map((name) => fixture.person(name)));
  const sheet = ann.page.getByRole('dialog');
  await ann.page.getByRole('button', { name: 'New chat' }).click();
  await sheet.getByText('Bobbie').waitFor();
  await fixture.screenshot(ann, 'member-directory');
  await sheet.getByRole('button', { name: 'Close' }).click();
  await ann.search.fill('bobb');
  await ann.chats.getByRole('link', { name: 'Bobbie' }).waitFor();

  await bob.page.goto(`${bob.link.url}/#/settings/privacy`);
  await bob.page.getByRole('button', { name: 'Find you by name' }).click();
  await bob.page.getByRole('dialog').getByText('Nobody', { exact: true }).click();
  await until(undefined, async () => (await ann.call('MemberDirectory.Search', { words: 'bob' })).people);
  await ann.search.fill('bobbi');
  await ann.chats.getByRole('heading', { name: 'No results' }).waitFor();
});
