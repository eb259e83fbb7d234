// Tests that commands stay on their messages when the server is restored from a backup, which reuses seqs.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { Server } from './server.mjs';

/** historyOf returns a chat's texts. A reply ends with the seq that it quotes. */
async function historyOf(person, talk) {
  const { events } = await person.call('Messages.History', { conversation_id: talk });
  return events.map(({ body }) => [body.content?.text.text, body.reply_to].filter(Boolean).join(' > '));
}

browserTest('restore: queued commands and an open edit do not reach newer messages', async (fixture, t) => {
  const backups = await mkdtemp(join(tmpdir(), 'kith-backups-'));
  t.after(() => rm(backups, { recursive: true, force: true }));
  fixture.server = await Server.start(`backup.dir=${backups}`);
  const { ann, bob, talk } = await fixture.chat();
  const kept = await bob.says(talk, 'kept');
  fixture.server.runCommand('backup', 'early');
  const first = await ann.says(talk, 'first lost');
  for (const text of ['second lost', 'third lost']) await ann.says(talk, text);
  await ann.sees('third lost');

  await ann.goesOffline();
  await ann.answers('kept', 'to kept');
  await ann.answers('first lost', 'to lost');
  await ann.revokes('second lost');
  await ann.chooses('Edit', 'third lost');
  await fixture.server.restoreBackup(join(backups, 'early'));
  assert.equal(await ann.says(talk, 'one'), first);
  for (const text of ['two', 'three']) await ann.says(talk, text);
  ann.link.restore();
  const history = ['kept', 'one', 'two', 'three', `to kept > ${kept}`, 'to lost'];
  await until(history, () => historyOf(bob, talk));

  await ann.sees('three');
  await ann.writes('edited');
  await ann.page.getByRole('alert').getByText('was lost when the server was restored').waitFor();
  await until('edited', () => ann.field.inputValue());
  assert.deepEqual(await historyOf(bob, talk), history);
});
