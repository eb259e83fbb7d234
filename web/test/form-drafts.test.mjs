// Tests that a double tap, Discard, Back, Cancel and a reload lose nothing that the user has entered.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { sampleImage } from './samples.mjs';
import { attach, goTo, grantRoles, openCase, openHelp } from './staff-actions.mjs';

const phone = { viewport: { width: 390, height: 780 }, hasTouch: true };
const button = (scope, name) => scope.getByRole('button', { name, exact: typeof name === 'string' });

async function chooseFiles(page, by, files) {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), by.click()]);
  await chooser.setFiles(files);
}

/** reloadOnceStored reloads the page when the device's storage contains `text`. */
async function reloadOnceStored(person, text) {
  await until(true, async () => (await person.storedData()).includes(text));
  await person.page.reload();
}

async function openTribe(fixture) {
  const ann = await fixture.person('Ann', phone);
  const conversation_id = await fixture.tribe({ name: 'Paddlers' }, ann);
  await goTo(ann.page, `#/t/${conversation_id}`);
  return { ann, page: ann.page, sheet: ann.page.getByRole('dialog'), conversation_id };
}

browserTest('form drafts: a post keeps its photos through a reload, a double tap and Discard', async (fixture) => {
  const { ann, page, sheet } = await openTribe(fixture);
  const photos = await Promise.all(['cove', 'bay'].map((art) => sampleImage(art, 300, 200)));
  await chooseFiles(page, button(page, 'Add photos or videos'), photos);
  await sheet.getByRole('img', { name: 'bay.jpg' }).waitFor();
  await sheet.getByRole('textbox').fill('Two lines\nof text');
  await reloadOnceStored(ann, 'Two lines');
  await button(page, /^Write a post/).click();
  await sheet.getByRole('img', { name: 'bay.jpg' }).waitFor();

  let releaseUploads;
  const released = new Promise((resolve) => {
    releaseUploads = resolve;
  });
  await ann.context.route('**/v1/uploads/*', (route) => released.then(() => route.continue()).catch(() => {}));
  // Whatever the height of the post, Discard appears under the finger.
  const box = await button(sheet, 'Publish').boundingBox();
  await page.evaluate(({ x, y }) => {
    const styles = new CSSStyleSheet();
    styles.replaceSync(`.send-status .button { position: fixed; left: ${x}px; top: ${y}px; z-index: 9 }`);
    document.adoptedStyleSheets = [styles];
  }, box);
  await page.mouse.click(box.x + 10, box.y + 10);
  await button(page, 'Discard').waitFor();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await until(true, async () => (await ann.call('Files.List')).files?.length > 0);
  assert.equal(await button(page, 'Undo').count(), 0);

  await button(page, 'Discard').click();
  await page.getByRole('article', { name: 'Sending' }).waitFor({ state: 'detached' });
  await fixture.screenshot(ann, 'drafts-undo');
  await button(page, 'Undo').click();
  releaseUploads();
  const posts = page.getByRole('article', { name: /^Post by/ });
  await until(2, () => button(posts, 'Photo').count());
  assert.equal(await posts.count(), 1);
});

browserTest('form drafts: a comment survives an edit of another one, and a reload', async (fixture) => {
  const { ann, page, conversation_id } = await openTribe(fixture);
  await ann.call('Messages.Send', { conversation_id, content: { post: { text: { text: 'Sunday' } } } });
  await page.getByRole('link', { name: /^\d+ comments?$/ }).click();
  const field = page.getByRole('textbox', { name: 'Write a comment' });
  await field.fill('First');
  await button(page, 'Send').click();
  await field.fill('Half a thought');
  for (const end of ['Cancel', 'Save']) {
    await button(page, /^Comment options/).click();
    await page.getByRole('menuitem', { name: 'Edit' }).click();
    await until('First', () => field.inputValue());
    await button(page, end).click();
    await until('Half a thought', () => field.inputValue());
  }
  await field.fill('A whole thought');
  await reloadOnceStored(ann, 'A whole thought');
  await until('A whole thought', () => field.inputValue());
});

browserTest('form drafts: a form keeps its fields until it is submitted or reset', async (fixture) => {
  const ann = await fixture.person('Ann', phone);
  const { page } = ann;
  const sheet = page.getByRole('dialog');
  const name = sheet.getByLabel('Name');
  const storedDraft = '"value":{"name":"Paddlers"';
  const open = async () => {
    await goTo(page, '#/t');
    await button(page, 'Create a tribe').last().click();
  };
  await open();
  await chooseFiles(page, button(sheet, 'Add cover'), await sampleImage('bay', 300, 200));
  await button(sheet, 'Change cover').waitFor();
  await name.fill('Paddlers');
  await page.goBack();
  await sheet.waitFor({ state: 'detached' });
  await reloadOnceStored(ann, storedDraft);
  await open();
  await until('Paddlers', () => name.inputValue());
  await button(sheet, 'Change cover').waitFor();
  await fixture.screenshot(ann, 'drafts-restored');

  await button(sheet, 'Start over').click();
  await until('', () => name.inputValue());
  await button(sheet, 'Undo').click();
  await button(sheet, 'Create').click();
  await page.getByRole('heading', { name: 'No posts yet' }).waitFor();
  await until(false, async () => (await ann.storedData()).includes(storedDraft));
});

browserTest(
  'form drafts: the viewer of an attachment names its sender, and leaves the support chat open',
  async (fixture) => {
    const ann = await fixture.person('Ann', phone);
    const { page } = ann;
    await openHelp(page);
    await button(page, /^Contact support/).click();
    await attach(page, await sampleImage('bay', 300, 200));
    await button(page, 'Send').click();
    await button(page, 'Photo').waitFor();
    await ann.field.fill('One more thing');
    const viewer = page.getByRole('dialog', { name: 'Photo' });
    for (const close of [() => button(viewer, 'Close').click(), () => page.goBack()]) {
      await button(page, 'Photo').click();
      await viewer.getByText('Ann', { exact: true }).waitFor();
      assert.doesNotMatch(await viewer.innerText(), /1970/);
      await close();
      await viewer.waitFor({ state: 'detached' });
      assert.equal(await ann.field.inputValue(), 'One more thing');
    }
  },
);

browserTest('form drafts: a voice recording survives a reload and Discard', async (fixture) => {
  const ann = await fixture.person('Ann', { permissions: ['microphone'] });
  const bob = await fixture.apiUser('Bob');
  const conversation_id = await fixture.direct(ann, bob);
  const { page } = ann;
  page.on('dialog', (dialog) => dialog.accept());
  await ann.opens('Bob');
  await button(page, 'Record voice message').click();
  await page
    .getByRole('timer')
    .getByText(/0:(0[1-9]|[1-5])/)
    .waitFor();
  await button(page, /^Pause/).click();
  await reloadOnceStored(ann, 'levels');
  await button(page, 'Discard recording').click();
  await button(page, 'Undo').click();
  await page
    .getByRole('group', { name: /record/i })
    .getByRole('button', { name: /^Send/ })
    .click();
  const voice = async () =>
    (await bob.call('Messages.History', { conversation_id })).events?.at(-1).body.content?.voice;
  await until(true, async () => (await voice())?.duration_ms >= 1000);
});

browserTest(
  'form drafts: a caption and its files survive a reload, and are gone once they are sent',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann', phone), await fixture.apiUser('Bob')];
    const { page } = ann;
    const caption = page.getByRole('dialog').getByRole('textbox');
    const photo = await sampleImage('bay', 300, 200);
    const pickPhoto = async () => {
      await button(page, 'Add').click();
      await chooseFiles(page, page.getByText('Photo or video'), photo);
    };
    await fixture.group('Club', bob, ann);
    await ann.opens('Club');
    await pickPhoto();
    await caption.fill('The bay at dawn');
    await page.getByRole('switch', { name: /^View once/ }).check();
    await reloadOnceStored(ann, '"once":true');
    await page.getByRole('dialog').getByRole('img', { name: 'bay.jpg' }).waitFor();
    await page.getByRole('switch', { name: /^View once/, checked: true }).click();
    await until('The bay at dawn', () => caption.inputValue());
    await button(page.getByRole('dialog'), 'Send').click();
    await ann.sees('The bay at dawn');
    await until('', () => ann.field.inputValue());
    await until(false, async () => (await ann.storedData()).includes('"once":'));

    // A draft that is too long for a caption stays in the composer.
    const long = 'word '.repeat(300);
    await ann.field.fill(long);
    await pickPhoto();
    await caption.fill('The bay at dusk');
    await reloadOnceStored(ann, 'The bay at dusk');
    await until('The bay at dusk', () => caption.inputValue());
    await button(page.getByRole('dialog'), 'Close').click();
    await until(long, () => ann.field.inputValue());
    await until(false, async () => (await ann.storedData()).includes('"once":'));
  },
);

browserTest('form drafts: an edit in progress survives a reload, until it is saved', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await ann.says(talk, 'helo');
  await ann.chooses('Edit', 'helo');
  await ann.field.fill('A long rewrite');
  await reloadOnceStored(ann, 'A long rewrite');
  await until('A long rewrite', () => ann.field.inputValue());
  await button(ann.page, 'Save').click();
  await ann.sees('A long rewrite');
  await ann.seesNoMore('helo');
  await until('', () => ann.field.inputValue());
  await until(false, async () => (await ann.storedData()).includes('"value":{"seq"'));
});

browserTest(
  'form drafts: a message draft can be copied after its author is removed or its group is deleted',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann', phone), await fixture.apiUser('Bob')];
    const { page } = ann;
    const unsent = page.getByRole('textbox', { name: 'Your unsent text' });
    const [club, choir] = [await fixture.group('Club', bob, ann), await fixture.group('Choir', bob, ann)];
    await ann.opens('Club');
    await ann.field.fill('See you at six');
    await bob.call('Groups.Remove', { conversation_id: club, user_id: ann.id });
    await until('See you at six', () => unsent.inputValue());
    await button(page, 'Copy').waitFor();
    await fixture.screenshot(ann, 'drafts-removed');
    await button(page, 'Discard').click();
    await unsent.waitFor({ state: 'detached' });

    // This chat is not open, so its draft is only in the chat list.
    await goTo(page, `#/c/${choir}`);
    await ann.field.fill('I can sing alto');
    await goTo(page, '#/');
    await until('I can sing alto', async () => (await ann.dialog(choir)).settings?.draft?.text);
    await bob.call('Groups.Dissolve', { conversation_id: choir });
    const row = page.getByRole('link', { name: /^Your unsent text.*Choir/ });
    await row.waitFor();
    await reloadOnceStored(ann, '"chatName":"Choir"');
    await row.waitFor();
    await fixture.screenshot(ann, 'drafts-deleted-group');
    await row.click();
    await until('I can sing alto', () => unsent.inputValue());
  },
);

browserTest('form drafts: the forms of staff survive a reload', async (fixture) => {
  const [ann, pia] = [await fixture.apiUser('Ann'), await fixture.person('Pia')];
  const { page } = pia;
  grantRoles(pia, 'admin', 'privacy', 'support');
  const survives = async (values, reopen) => {
    for (const [label, value] of Object.entries(values)) await page.getByLabel(label, { exact: true }).fill(value);
    await reloadOnceStored(pia, Object.values(values).at(-1));
    await reopen?.();
    for (const [label, value] of Object.entries(values))
      await until(value, () => page.getByLabel(label, { exact: true }).inputValue());
  };
  await goTo(page, '#/staff/incident');
  await survives({ 'What do you know so far?': 'The bucket was public.' });
  await goTo(page, '#/staff/messages');
  await page.getByRole('form', { name: 'New message' }).getByRole('combobox').last().selectOption({ index: 1 });
  await survives({
    'User IDs, separated by spaces or commas': 'ann, bob',
    Title: 'Maintenance',
    Message: 'On Sunday at noon.',
  });
  await goTo(page, '#/staff/letters');
  await page.getByRole('radio').last().check();
  await survives({ Deadline: '2030-05-31', 'Sender, reference and what is requested': 'Order 17 of the court.' });

  await ann.call('Cases.Open', { request_id: '1', kind: 'SUPPORT', text: 'Where is my parcel?' });
  await openCase(page, 'Support');
  const reply = () => button(page.getByRole('group', { name: 'Actions' }), /^Reply/).click();
  await reply();
  await survives({ Message: 'It left on Monday.' }, reply);
  await button(page.getByRole('form', { name: 'Reply' }), /^Reply/).click();
  await page.getByRole('log').getByText('It left on Monday.').waitFor();
  await reply();
  await until('', () => page.getByLabel('Message', { exact: true }).inputValue());
});

browserTest('form drafts: a profile field and the name of an invite link survive a reload', async (fixture) => {
  const ann = await fixture.person('Ann', phone);
  const { page } = ann;
  await goTo(page, '#/settings/profile');
  await page.getByLabel('About').fill('I paddle');
  await reloadOnceStored(ann, 'I paddle');
  await until('I paddle', () => page.getByLabel('About').inputValue());

  const club = await fixture.group('Club', ann);
  const name = page.getByRole('dialog').getByRole('textbox');
  const open = async () => {
    await button(page, /^(Invite links|Links)/).click();
    await button(page, 'New link').click();
  };
  await goTo(page, `#/c/${club}/details`);
  await open();
  await name.fill('For the flyer');
  await reloadOnceStored(ann, 'For the flyer');
  await open();
  await until('For the flyer', () => name.inputValue());
});

browserTest("form drafts: chosen members, a report's reason and an import's name survive Back", async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', phone), await fixture.apiUser('Bob')];
  const { page } = ann;
  const sheet = page.getByRole('dialog');
  /** afterBack opens a sheet, fills it in, leaves it with Back, and opens it again. */
  const afterBack = async (open, fill) => {
    await open();
    await fill();
    await page.goBack();
    await sheet.waitFor({ state: 'detached' });
    await open();
    await sheet.getByText('Draft restored').waitFor();
  };

  const chat = { name: 'WhatsApp Chat with Rowers.txt', mimeType: 'text/plain' };
  const openImport = async () => {
    await button(page, /^New chat/).click();
    await button(sheet, /^Import a chat/).click();
    await chooseFiles(page, button(sheet, 'Choose file'), {
      ...chat,
      buffer: Buffer.from('14/03/2025, 09:01 - Annie: Hi\n'),
    });
  };
  await afterBack(openImport, () => sheet.getByRole('textbox').fill('Old rowers'));
  assert.equal(await sheet.getByRole('textbox').inputValue(), 'Old rowers');
  await button(sheet, 'Close').click();

  const club = await fixture.group('Club', ann);
  await goTo(page, `#/c/${club}/details`);
  await afterBack(
    () => button(page, 'Invite people').last().click(),
    async () => {
      await sheet.getByRole('searchbox').fill(bob.id);
      await sheet.getByRole('checkbox', { name: 'Bob' }).check({ force: true });
    },
  );
  await button(sheet, /Bob/).waitFor();
  await button(sheet, 'Close').click();

  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'buy now');
  await goTo(page, `#/c/${talk}`);
  const openReport = async () => {
    await page.getByRole('log').getByText('buy now').click({ button: 'right' });
    await page.getByRole('menuitem', { name: 'Report' }).click();
  };
  await afterBack(openReport, () => button(sheet, /^Spam/).click());
  await sheet.getByRole('heading', { name: /^Spam/ }).waitFor();
});

browserTest(
  'form drafts: the forward sheet keeps its chats and its comment through Back and a reload',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    const group = await fixture.group('Paddlers', ann, bob);
    await bob.says(talk, 'High tide at six');
    const sheet = ann.page.getByRole('dialog');
    const comment = sheet.getByLabel('Add a comment');
    await ann.chooses('Forward', 'High tide at six');
    await sheet.getByText('Paddlers').click();
    await comment.fill('Be on time');
    await ann.page.goBack();
    await sheet.waitFor({ state: 'detached' });
    await reloadOnceStored(ann, 'Be on time');
    await ann.chooses('Forward', 'High tide at six');
    await until('Be on time', () => comment.inputValue());
    await button(sheet, 'Forward').click();
    await until(true, async () =>
      JSON.stringify(await bob.call('Messages.History', { conversation_id: group })).includes('Be on time'),
    );
  },
);

browserTest('form drafts: they and the stored polls end with a chat that was lost while offline', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const conversation_id = await fixture.group('Paddlers', bob, ann);
  await bob.call('Polls.Create', { conversation_id, request_id: 'poll', question: 'When?', options: ['Six', 'Nine'] });
  await bob.says(conversation_id, 'High tide at six');
  await ann.opens('Paddlers');
  await ann.chooses('Forward', 'High tide at six');
  await ann.page.getByLabel('Add a comment').fill('Be on time');
  const stored = async () => (await ann.storedData()).match(/Be on time|"voters"|"votes"/g)?.length ?? 0;
  await until(true, async () => (await stored()) >= 2);
  await ann.page.keyboard.press('Escape');

  ann.link.cut();
  await bob.call('Groups.Remove', { conversation_id, user_id: ann.id });
  ann.link.restore();
  await until(0, stored);
});
