// Tests that drafts are not lost.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const draftOf = async (person, talk) =>
  (await person.call('Dialogs.List')).dialogs.find((d) => d.conversation_id === talk).settings?.draft?.text;

browserTest('a draft outlasts a reload', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await ann.begins('half a thought');
  await ann.page.addInitScript(() => {
    const { get, set } = Object.getOwnPropertyDescriptor(HTMLTextAreaElement.prototype, 'value');
    Object.defineProperty(HTMLTextAreaElement.prototype, 'value', {
      get,
      set(text) {
        globalThis.wasCleared ||= Boolean(this.value && !text);
        set.call(this, text);
      },
    });
  });
  await ann.page.reload();
  await until('half a thought', () => draftOf(ann, talk));
  await until('half a thought', () => ann.field.inputValue());
  assert.equal(await ann.page.evaluate(() => globalThis.wasCleared), false);
  await ann.field.press('Enter');
  await until(undefined, () => draftOf(ann, talk));
  await until('', () => ann.field.inputValue());
});

browserTest('a draft outlasts the edit of an earlier message', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await ann.says(talk, 'helo');
  await ann.begins('half a thought');
  await ann.chooses('Edit', 'helo');
  await ann.field.press('Escape');
  assert.equal(await ann.field.inputValue(), 'half a thought');
  await ann.edits('helo', 'hello');
  await ann.sees('hello');
  assert.equal(await ann.field.inputValue(), 'half a thought');
});

browserTest('a draft from another device is shown, and looking at it does not delete it', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await fixture.group('Choir', ann);
  await ann.writes('hello');
  await ann.begins('from the desk');
  await ann.opens('Choir');
  await until('from the desk', () => draftOf(ann, talk));
  await ann.call('Dialogs.SetDraft', { conversation_id: talk, text: 'from the phone' });
  await ann.opens('Bob');
  await until('from the phone', () => ann.field.inputValue());
  await ann.opens('Choir');
  await ann.row('Draft: from the phone').waitFor();
  assert.equal(await draftOf(ann, talk), 'from the phone');
});

browserTest('a reply to a message that is deleted meanwhile is sent without the quote', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const [first, second] = [await bob.says(talk, 'first'), await bob.says(talk, 'second')];
  await ann.sees('second');
  await ann.goesOffline();
  await ann.answers('first', 'too late');
  await bob.call('Messages.Revoke', { conversation_id: talk, seq: first });
  ann.link.restore();
  await until('too late', async () => (await bob.call('Dialogs.List')).dialogs[0].state.last.body.content.text.text);

  await ann.chooses(/^Reply$/, 'second');
  await ann.page.getByText('Reply to Bob').waitFor();
  await bob.call('Messages.Revoke', { conversation_id: talk, seq: second });
  await ann.page.getByText('Reply to Bob').waitFor({ state: 'detached' });
});

browserTest('the list of chats says that a message was not sent', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await ann.goesOffline();
  await ann.writes('hello');
  await ann.call('Privacy.Block', { user_id: bob.id });
  await ann.hasSide(talk, 'CLOSED');
  ann.link.restore();
  await ann.row('Not sent: hello').waitFor();
  assert.ok((await ann.log.getByText('unblock').boundingBox()).height > 10, 'the reason cannot be seen');
});

browserTest('a waiting message can be discarded in any tab, and any tab sends the others', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  await ann.page.reload(); // After the reload, the chat is in the device's cache.
  await ann.field.waitFor();
  await ann.goesOffline();
  await ann.writes('angry words');
  const first = ann.page;
  await ann.opensApp();
  await ann.opens('Bob');
  await ann.writes('kind words');
  await ann.chooses('Discard', 'angry words');
  await first.getByRole('log').getByText('angry words').waitFor({ state: 'detached' });
  await ann.page.reload();
  await ann.sees('kind words');
  await ann.closesPage();
  ann.link.restore();
  await until(['kind words'], async () =>
    JSON.stringify(await bob.call('Messages.History', { conversation_id: talk })).match(/\w+ words/g),
  );
});

browserTest('an edit that is refused is back in the field', async (fixture) => {
  const { ann, talk } = await fixture.chat();
  await ann.says(talk, 'short');
  await ann.edits('short', 'w'.repeat(5000));
  await ann.page.getByRole('alert').getByText('The message is too long').waitFor();
  await until(5000, async () => (await ann.field.inputValue()).length);
});
