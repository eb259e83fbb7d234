// Records a voice message in the web client, and has it transcribed by the server at MODEL_URL.
//
// Chromium plays speech.wav as its microphone: "unless to be rather cold-hearted and rather selfish is to be
// ill-disposed". It is from LibriVox's public-domain reading of Sense and Sensibility, as cut for PocketSphinx's tests.

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Fixture, shared } from '../../../web/test/fixture.mjs';
import { Server } from '../../../web/test/server.mjs';

const speech = fileURLToPath(new URL('speech.wav', import.meta.url));
const transcriptionTimeout = 330_000; // ms; a little more than the server's

describe('Whisper', () => {
  before(async () => {
    shared.server = await Server.start(
      `tenants.demo.transcriber.url=${process.env.MODEL_URL}`,
      `tenants.demo.transcriber.model=${process.env.MODEL_NAME}`,
    );
    shared.browser = await shared.fullBrowser(`--use-file-for-fake-audio-capture=${speech}`);
  });
  after(() => shared.stop());

  // The client records MP4 in browsers that cannot record WebM.
  for (const format of ['audio/webm', 'audio/mp4']) {
    it(`transcribes a voice message that was recorded as ${format}`, async (t) => {
      const fixture = new Fixture();
      t.after(() => fixture.end());
      const ann = await fixture.person('Ann', { permissions: ['microphone'] });
      const bob = await fixture.person('Bob');
      await fixture.direct(ann, bob);
      await ann.opens('Bob');
      await bob.opens('Ann');

      await ann.page.evaluate((only) => {
        MediaRecorder.isTypeSupported = (type) => type.startsWith(only);
      }, format);
      await ann.page.getByRole('button', { name: 'Record voice message' }).click();
      // The file loops, so ten seconds contain the whole sentence wherever the recording starts.
      await ann.page
        .getByRole('timer')
        .getByText(/0:[1-5]/)
        .waitFor();
      await ann.page.keyboard.press('Enter');

      await bob.log
        .getByRole('group', { name: 'Voice message' })
        .getByText(/0:\d\d/)
        .click({ button: 'right' });
      await bob.page.getByRole('menuitem', { name: 'Transcribe' }).click();
      const [response] = await Promise.all([
        bob.page.waitForResponse('**/Translations.Transcribe', { timeout: transcriptionTimeout }),
        bob.page.getByRole('button', { name: 'Agree', exact: true }).click(),
      ]);
      const { text, detail } = await response.json();
      assert.equal(response.status(), 200, detail);
      t.diagnostic(text);
      assert.match(text, /rather selfish/i);
      await bob.sees(text);
    });
  }
});
