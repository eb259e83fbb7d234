// Tests translations and transcripts, with a fake external service that records its requests.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { sampleAudio, upload } from './samples.mjs';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const phrases = {
  '¿Vienes mañana al puerto? Salimos a las ocho.': 'Are you coming to the harbour tomorrow? We leave at eight.',
  'Trae algo caliente, que el agua está helada.': 'Bring something warm, the water is freezing.',
  'Hasta mañana': 'See you tomorrow <b>',
};
const [first, second, third] = Object.keys(phrases);
const spoken = 'I am at the slipway already, and I have a spare paddle for you.';

/** bureau starts a server with a fake LibreTranslate service, and creates Ann's chat with Bob. */
async function bureau(fixture) {
  const outside = { got: [], down: false };
  const other = createServer(async (request, reply) => {
    const q = new URLSearchParams(await text(request)).get('q');
    if (q) outside.got.push(q);
    reply.statusCode = q && outside.down ? 500 : 200;
    reply.end(
      JSON.stringify(
        request.url === '/languages'
          ? [{ code: 'en' }, { code: 'es' }]
          : q
            ? { translatedText: phrases[q] ?? q, detectedLanguage: { language: 'es' } }
            : { text: spoken },
      ),
    );
  }).unref();
  await new Promise((resolve) => other.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${other.address().port}`;
  fixture.server = await Server.start(
    ...[
      'translator.kind=libretranslate',
      `translator.url=${url}`,
      `transcriber.url=${url}`,
      'processors.translator.name=LibreTranslate',
      'processors.transcriber.name=Ears Ltd, Ireland',
      'processors.transcriber.privacy=https://ears.example/privacy',
      'processors.transcriber.elsewhere=true',
      'run_by=Harbour Club',
    ].map((s) => `tenants.demo.${s}`),
  );
  const [ann, bob] = [await fixture.visitor('Ann'), await fixture.visitor('Bob')];
  await bob.call('Profiles.Change', { request_id: 'name', first_name: 'Bob' });
  await bob.closesPage();
  const talk = await fixture.direct(ann, bob);
  await until(true, () =>
    ann.page.evaluate(
      () =>
        new Promise((resolve) => {
          // The menus depend on the server's list of consents, so wait until the page has stored it.
          indexedDB.open('kith/demo/ann').onsuccess = ({ target: { result: db } }) => {
            db.transaction('rows').objectStore('rows').get('mine:consents').onsuccess = ({ target }) => {
              db.close();
              resolve(Boolean(target.result?.length));
            };
          };
        }),
    ),
  );
  await ann.opens('Bob');
  return { ann, bob, talk, outside };
}

const button = (within, name) => within.getByRole('button', { name, exact: true });

browserTest(
  'translate: a message is translated after the person has agreed, and a chat until they take that back',
  async (fixture) => {
    const { ann, bob, talk, outside } = await bureau(fixture);
    await bob.says(talk, first);
    await ann.says(talk, 'Sí, claro');
    const seq = await bob.says(talk, second);
    await ann.sees(second);
    await ann.chooses('Translate', first);
    const sheet = ann.page.getByRole('dialog', { name: 'Translate messages' });
    await sheet.getByText('The message text').waitFor();
    await fixture.screenshot(ann, 'translate-consent');
    assert.deepEqual(outside.got, []);
    await button(sheet, 'Agree').click();
    await ann.sees(phrases[first]);
    assert.deepEqual(outside.got, [first]);

    await button(ann.page.getByRole('region', { name: 'Bob' }), 'More').click();
    await ann.page.getByRole('menuitem', { name: 'Translate' }).click();
    await ann.sees(phrases[second]);
    await fixture.screenshot(ann, 'translate-chat');
    await bob.call('Messages.Edit', { conversation_id: talk, seq, content: { text: { text: third } } });
    await ann.sees(phrases[third]);
    await ann.seesNoMore(phrases[second]);

    outside.down = true;
    ann.refusals.push(503, 403);
    await bob.says(talk, second);
    await ann.page.getByText('the translation service is not responding').waitFor();
    await fixture.screenshot(ann, 'translate-down');
    outside.down = false;
    await button(ann.page, 'Try again').click();
    await ann.sees(phrases[second]);

    await ann.call('Consents.Withdraw', { purpose: 'translation' });
    await ann.seesNoMore(phrases[first]);
    assert.ok(!outside.got.includes('Sí, claro'), 'what Ann wrote herself has left');
  },
);

browserTest(
  'translate: a voice message is written down, and the settings lead to all who get data',
  async (fixture) => {
    const { ann, bob, talk } = await bureau(fixture);
    const { seq } = await bob.call('Messages.Send', {
      conversation_id: talk,
      content: { voice: { media: await upload(bob, sampleAudio(4)), duration_ms: 4000 } },
    });
    await ann.log.getByRole('group', { name: 'Voice message' }).getByText('0:04').click({ button: 'right' });
    await ann.page.getByRole('menuitem', { name: 'Transcribe' }).click();
    const sheet = ann.page.getByRole('dialog', { name: 'Transcribe audio' });
    await sheet.getByText('Ears Ltd, Ireland').waitFor();
    await fixture.screenshot(ann, 'transcript-consent');
    await button(sheet, 'Agree').click();
    await ann.sees(spoken);
    await fixture.screenshot(ann, 'transcript');
    await bob.call('Messages.Revoke', { conversation_id: talk, seq });
    await ann.seesNoMore(spoken);

    const buffer = await readFile(new URL('../../internal/media/testdata/video.mp4', import.meta.url));
    const video = {
      media: await upload(bob, { name: 'video.mp4', buffer }),
      width: 320,
      height: 200,
      caption: 'Listen',
    };
    await bob.call('Messages.Send', { conversation_id: talk, content: { video } });
    await ann.chooses('Transcribe', 'Listen');
    await ann.sees(spoken);
    await fixture.screenshot(ann, 'video-transcript');

    await ann.installWorker();
    await ann.page.evaluate(() => {
      location.hash = '#/settings/privacy';
    });
    const link = ann.page.getByRole('link', { name: 'Third-party services' });
    await link.scrollIntoViewIfNeeded();
    await fixture.screenshot(ann, 'processors-link');
    const [page] = await Promise.all([ann.context.waitForEvent('page'), link.click()]);
    await page.getByText('Ears Ltd, Ireland').waitFor();
    await fixture.screenshot({ page }, 'processors');
  },
);

browserTest('translate: a post and a comment are translated once, whatever else happens to them', async (fixture) => {
  const { ann, bob, outside } = await bureau(fixture);
  const conversation_id = await fixture.tribe({ name: 'Remeros', visibility: 'PUBLIC' }, bob, ann);
  const { seq } = await bob.call('Messages.Send', { conversation_id, content: { post: { text: { text: first } } } });
  await bob.says((await bob.call('Comments.Open', { conversation_id, seq })).conversation_id, second);
  await ann.page.evaluate((to) => {
    location.hash = to;
  }, `#/t/${conversation_id}/${seq}`);
  const comment = ann.page.getByRole('article', { name: 'Comment by Bob' });
  const post = ann.page.getByRole('article', { name: 'Post by Bob' }).filter({ has: comment });
  await button(post, 'Post options').click();
  await ann.page.getByRole('menuitem', { name: 'Translate' }).click();
  await button(ann.page.getByRole('dialog'), 'Agree').click();
  await post.getByText(phrases[first]).waitFor();
  await button(comment, 'Comment options').click();
  await ann.page.getByRole('menuitem', { name: 'Translate' }).click();
  await comment.getByText(phrases[second]).waitFor();
  await fixture.screenshot(ann, 'translate-post');
  await bob.call('Messages.Edit', { conversation_id, seq, content: { post: { text: { text: third } } } });
  await post.getByText(phrases[third]).waitFor();
  assert.deepEqual(outside.got, [first, second, third]);
});
