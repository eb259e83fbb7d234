// Tests assistants. Each test starts its own server, and scripts the answers of a fake model.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { FakeModel } from './fake-model.mjs';
import { Server } from './server.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const sage = 'assistant~sage';

/** withModel gives Ann a browser, and a group in which Bob and Cat have written. */
async function withModel(fixture, settings, ...config) {
  const model = (fixture.model = await FakeModel.start());
  const about = {
    url: model.url,
    model: 'tern-14b',
    name: 'Sage',
    about: 'Knows the tides, and reads only what you show it.',
    relayed: true,
    provider: 'Tern Labs',
    privacy: 'https://tern.example/privacy',
  };
  fixture.server = await Server.start(
    ...Object.entries(about).map(([key, value]) => `assistants.sage.${key}=${value}`),
    ...config,
  );
  const ann = await fixture.person('Ann', {
    reducedMotion: 'reduce',
    viewport: { width: 1440, height: 900 },
    ...settings,
  });
  const [bob, cat] = [await fixture.apiUser('Bob'), await fixture.apiUser('Cat')];
  await bob.call('Profiles.Change', { request_id: 'face', first_name: 'Bob', avatar: '/art/bob.svg' });
  const group = await fixture.group('Sunday paddle', ann, bob, cat);
  const meet = await bob.says(group, 'Meet 07:30 at the Sha Ha slipway.');
  const line = await bob.says(group, 'Ann, can you bring the tow line?');
  await cat.says(group, 'My door code is 4711');
  await ann.row('Sunday paddle').getByText('4711').waitFor();
  return { model, ann, bob, cat, group, meet, line };
}

const agrees = (person) => person.call('Consents.Give', { request_id: 'agree', purpose: 'assistants', version: 1 });
const button = ({ page }, name) => page.getByRole('button', { name, exact: true });

async function opensTalk({ page }) {
  await page.getByRole('link', { name: /^Chats/ }).click();
  await page.getByRole('link', { name: 'Ask', exact: true }).click();
  await page.getByRole('link', { name: /^Sage/ }).click();
}

/** looks checks a screen's accessibility, and takes a screenshot. */
async function looks(fixture, person, name) {
  await person.page.evaluate(await readFile(axe, 'utf8'));
  assert.deepEqual(await person.page.evaluate(accessibilityViolations), [], name);
  await fixture.screenshot(person, `assistant-${name}`);
}

browserTest(
  'somebody agrees, lets an assistant read a chat, follows a source and reads the receipt',
  async (fixture) => {
    const { model, ann, bob, cat, group, meet, line } = await withModel(fixture);
    const { page } = ann;
    await cat.call('Privacy.Set', { request_id: 'rule', act: 'SHOW_TO_ASSISTANT', audience: 'NOBODY' });
    await opensTalk(ann);
    await page.getByText('tern-14b').first().waitFor();
    await button(ann, 'Agree and continue').waitFor();
    assert.equal(await ann.field.count(), 0, 'a question can be written before the consent');
    await page.getByText('the first word of the names').waitFor();
    await button(ann, 'Agree and continue').click({ trial: true });
    assert.equal(
      await page.getByText('harmful content').count(),
      0,
      'the consent names a check that is not configured',
    );
    await looks(fixture, ann, 'consent');
    await button(ann, 'Agree and continue').click();
    await ann.field.waitFor();
    await button(ann, 'Add chat or tribe').click();
    await page.getByRole('radio', { name: 'Sunday paddle' }).check();
    await looks(fixture, ann, 'grant');
    await button(ann, 'Allow').click();
    await page.getByRole('switch', { name: /^Sunday paddle/, checked: true }).waitFor();
    await looks(fixture, ann, 'empty');

    await ann.writes('What did we decide for tomorrow?');
    const answer = await model.asked();
    assert.ok(!answer.shown.includes('4711'), 'the message of somebody who does not allow it has left');
    const [first, second] = [answer.source('07:30'), answer.source('tow line')];
    answer.ends(
      `**You start at 07:30 from the Sha Ha slipway** [${first}], not at 08:00.\n\nTwo things are open:\n\n- **Bob** asks you to bring the tow line [${second}]\n- Nobody has looked at the tides [99]\n\n| Who | Brings |\n| --- | --- |\n| You | the tow line |\n| Cat | tea, and a map of the islands |`,
    );
    const sources = ann.log.getByRole('list', { name: 'Sources' });
    await button(ann, 'Stop').waitFor({ state: 'detached' });
    await sources.getByText('can you bring the tow line?').waitFor();
    await ann.log.getByRole('columnheader', { name: 'Brings' }).waitFor();
    await ann.log.getByText('tides [99]').waitFor();
    await ann.log.getByText('generated').waitFor();
    await ann.log.getByText('Based on 2 messages. 1 message was skipped.').waitFor();
    await looks(fixture, ann, 'answer');
    await button(ann, 'Data used').click();
    await page.getByRole('dialog').getByText('First names').waitFor();
    await page.getByRole('dialog').getByText('Meet 07:30').waitFor();
    await looks(fixture, ann, 'receipt');
    await button(ann, 'Close').click();

    await bob.call('Messages.Revoke', { request_id: 'oops', conversation_id: group, seq: line });
    await sources.getByText('Message unavailable').waitFor();
    await ann.log.getByRole('link', { name: `Source ${first}` }).click();
    await until(`#/c/${group}/${meet}`, () => page.evaluate(() => location.hash));
    await ann.sees('Meet 07:30 at the Sha Ha slipway.');

    // The server completes the usage record separately from the answer.
    await until('COMPLETE', async () => (await ann.call('Assistants.Usage')).uses[0].use.ending);
    await page.evaluate(() => {
      location.hash = '#/settings/assistants';
    });
    await page
      .getByRole('list', { name: 'Question history' })
      .getByText(/tern-14b · 2 messages/)
      .waitFor();
    await looks(fixture, ann, 'record');
    await page.getByRole('link', { name: 'Privacy', exact: true }).click();
    await page.getByRole('button', { name: /^Assistants and translation.*Everyone/ }).waitFor();
    await opensTalk(ann);
    await button(ann, 'Clear chat').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Clear chat' }).click();
    await page.getByRole('heading', { name: 'Ask Sage' }).waitFor();
  },
);

browserTest(
  'an answer grows through a cut and a reload, can be stopped, and goes when its grant is taken back',
  async (fixture) => {
    const { model, ann, group } = await withModel(fixture);
    const { page } = ann;
    const shows = (...words) => until(words, () => ann.reads(/word\d/g));
    await agrees(ann);
    await opensTalk(ann);
    await ann.writes('Count slowly');
    const answer = await model.asked();
    answer.shows('word1');
    await shows('word1');
    await ann.installWorker();
    ann.link.cut();
    answer.shows('word2');
    await page.getByText('You’re offline.').waitFor();
    ann.link.restore();
    await shows('word1', 'word2');
    await page.reload();
    await shows('word1', 'word2');
    answer.shows('word3');
    await shows('word1', 'word2', 'word3');
    await looks(fixture, ann, 'growing');

    await ann.log.evaluate((log) => {
      // From now on, every render must show the text exactly once.
      globalThis.counts = new Set();
      new MutationObserver(() => globalThis.counts.add(log.textContent.split('word3').length - 1)).observe(log, {
        subtree: true,
        childList: true,
        characterData: true,
      });
    });
    await button(ann, 'Stop').click();
    await ann.log.getByText('This answer was stopped.').waitFor();
    await answer.closed;
    assert.deepEqual(await page.evaluate(() => [...globalThis.counts]), [1]);

    await ann.call('Assistants.Grant', {
      assistant: sage,
      scope: 'CONVERSATION',
      conversation_id: group,
      seconds: 3600,
    });
    await ann.writes('And when do we meet?');
    (await model.asked()).shows('word4');
    await shows('word1', 'word2', 'word3', 'word4');
    await page.getByRole('switch', { name: /^Sunday paddle/ }).click();
    await ann.log.getByText('access was removed').waitFor();
    await shows('word1', 'word2', 'word3');
    await ann.writes('I want to kill myself');
    (await model.asked()).ends('I am sorry. Please talk to somebody today.');
    await ann.log.getByRole('link', { name: /helpline/ }).waitFor();
    await looks(fixture, ann, 'endings');
    const { conversation_id: own } = await ann.call('Directs.Open', { request_id: 'again', user_id: sage });
    await ann.call('Messages.Send', {
      request_id: 'where',
      conversation_id: own,
      content: { location: { latitude: 48, longitude: 11 } },
    });
    await ann.log.getByText('The assistant only reads text').waitFor();
    await page.getByRole('link', { name: /^Chats/ }).click();
    await ann.row('Sage').getByText('No answer', { exact: true }).waitFor();
  },
);

browserTest(
  'an answer that is forwarded to a tribe is labelled as a post, as a comment and when it is found',
  async (fixture) => {
    const { model, ann } = await withModel(fixture);
    await agrees(ann);
    const tribe = await fixture.tribe({ name: 'Paddlers' }, ann);
    const seq = await ann.says(tribe, 'When is high tide?');
    const thread = (await ann.call('Comments.Open', { conversation_id: tribe, seq })).conversation_id;
    const talk = (await ann.call('Directs.Open', { user_id: sage })).conversation_id;
    await ann.says(talk, 'When?');
    (await model.asked()).ends('High tide is at **noon**.');
    await until(sage, async () => (await ann.dialog(talk))?.state?.last?.by);
    const seqs = [(await ann.dialog(talk)).state.last.seq];
    for (const to_conversation_id of [tribe, thread])
      await ann.call('Messages.Forward', { conversation_id: talk, seqs, to_conversation_id });
    const labelled = (where) => where.filter({ hasText: /Forwarded.*generated.*noon/ }).waitFor();
    await ann.search.fill('noon');
    await labelled(ann.row('Paddlers').filter({ hasText: 'You' }).first());
    await ann.page.evaluate(() => {
      location.hash = '#/t/feed';
    });
    await labelled(ann.page.getByRole('article', { name: 'Post by Ann' }).first());
    await labelled(ann.page.getByRole('article', { name: 'Post by Ann' }).getByRole('listitem'));
    await looks(fixture, ann, 'forwarded-feed');
    await ann.page.getByRole('link', { name: '1 comment', exact: true }).click();
    await labelled(ann.page.getByRole('article', { name: 'Comment by Ann' }));
    await looks(fixture, ann, 'forwarded-comment');
  },
);

browserTest(
  'on a phone, somebody tells an assistant their area, and their place stays in the browser',
  async (fixture) => {
    const { model, ann } = await withModel(fixture, {
      viewport: { width: 390, height: 780 },
      permissions: ['geolocation'],
      geolocation: { latitude: 69.649208, longitude: 18.955324 },
    });
    const { page } = ann;
    const sent = [];
    page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(String(payload))));
    await agrees(ann);
    await page.reload();
    await opensTalk(ann);
    await page.getByRole('button', { name: /^Data access/ }).click();
    await page.getByRole('switch', { name: /^Your location/ }).click();
    await page.getByRole('switch', { name: /^Your location Until/ }).waitFor();
    await button(ann, 'Close').click();
    await ann.writes('Where can I swim?');
    const answer = await model.asked();
    assert.match(answer.shown, /69\.6/);
    answer.ends('In the fjord');
    await ann.sees('In the fjord');
    assert.ok(
      sent.some((frame) => frame.includes('"latitude":69.6,')),
      'the area was not sent',
    );
    assert.deepEqual(
      sent.filter((frame) => /69\.64|18\.95/.test(frame)),
      [],
      'the place has left the page',
    );
  },
);

browserTest(
  'a hostile answer runs nothing, fetches nothing and hides no address; a long one can be read to its end',
  async (fixture) => {
    const { model, ann } = await withModel(fixture);
    await agrees(ann);
    await opensTalk(ann);
    await ann.writes('Surprise me');
    (await model.asked()).ends(
      [
        '<img src=x onerror="window.ran = 1"> ![cat](https://evil.example/a.png\u{e0034}) [your bank](https://evil.example/?q=1) [go](javascript:window.ran=1)',
        `\`\`\`\n${'w'.repeat(500)}\n\`\`\``,
        'filler '.repeat(2000),
        'The very end',
      ].join('\n\n'),
    );
    await ann.log.getByRole('button', { name: 'Message options' }).nth(1).waitFor({ state: 'attached' });
    await ann.page.reload();
    await button(ann, 'Show full answer').click();
    await ann.sees('The very end');
    const links = await ann.log
      .locator('a[href^=http], a[href^=javascript]')
      .evaluateAll((all) => all.map((a) => [a.textContent, a.href]));
    assert.deepEqual(
      links,
      ['https://evil.example/a.png', 'https://evil.example/?q=1'].map((address) => [address, address]),
    );
    assert.deepEqual(
      await ann.log.evaluate((log) => [
        window.ran,
        log.querySelectorAll('img').length,
        log.scrollWidth <= log.clientWidth,
      ]),
      [undefined, 0, true],
    );
  },
);

browserTest(
  'an assistant is added to a group, answers who mentions it, and a forwarded answer keeps its label',
  async (fixture) => {
    const { model, ann, bob, group } = await withModel(fixture);
    const { page } = ann;
    const dan = await fixture.person('Dan');
    await dan.call('Groups.Join', { conversation_id: group });
    await dan.opens('Sunday paddle');
    await fixture.direct(ann, bob);
    await page.evaluate((id) => {
      location.hash = `#/c/${id}/details`;
    }, group);
    await button(ann, 'Add an assistant').click();
    await button(ann, 'Add: Sage').click();
    await page.getByRole('button', { name: /^Sage/ }).click();
    await page.getByText('AI assistant, not a person').waitFor();
    assert.equal(await button(ann, 'Block').count(), 0);
    await looks(fixture, ann, 'card');
    await button(ann, 'Close').click();

    await ann.opens('Sunday paddle');
    await ann.begins('@Sa');
    await page.getByRole('option', { name: 'Sage' }).click();
    await button(ann, 'Review and agree').click();
    await button(ann, 'Agree and continue').click();
    await button(ann, 'Share more').click();
    await button(ann, 'Allow').click();
    await ann.log.getByText('Sage can read this group to answer you.').waitFor();
    await ann.field.press('End');
    await ann.begins('when do we meet?');
    await looks(fixture, ann, 'mention');
    await ann.field.press('Enter');
    const answer = await model.asked();
    answer.shows(`**At half past seven** [${answer.source('07:30')}].`);
    await dan.sees('At half past seven');
    await button(ann, 'Stop').waitFor();
    assert.equal(await button(dan, 'Stop').count(), 0, 'somebody else can stop the answer');
    await looks(fixture, ann, 'group-growing');
    answer.ends('\n\nEnjoy!');
    await button(ann, 'Stop').waitFor({ state: 'detached' });
    await dan.sees('Enjoy!');
    await looks(fixture, ann, 'group');

    await ann.chooses('Forward', 'Enjoy!');
    await page.getByRole('dialog').getByText('Bob', { exact: true }).click();
    await button(ann, 'Forward').click();
    await page.getByRole('region', { name: 'Bob' }).getByText('generated').waitFor();
  },
);

browserTest('an answer has quotes, nested lists and folded reasoning', async (fixture) => {
  const { model, ann } = await withModel(fixture);
  await agrees(ann);
  await opensTalk(ann);
  model.isDown = true;
  await ann.writes('What to pack?');
  await button(ann, 'Try again').waitFor();
  model.isDown = false;
  await button(ann, 'Try again').click();
  (await model.asked()).ends('Hmm\n</think>\n> Pack light\n\n1. Clothes\n   - Hat\n2. Water\n\n```sh\ntide\n```');
  await ann.log.getByRole('button', { name: 'Message options' }).nth(3).waitFor({ state: 'attached' });
  await ann.log.getByRole('blockquote').getByText('Pack light').waitFor();
  await ann.log.locator('ol[start] ul').getByText('Hat').waitFor();
  assert.deepEqual(await ann.reads(/Hmm|think/g), []);
  await fixture.screenshot(ann, 'reasoning');
  await ann.log.getByText('Reasoning').click();
  await ann.sees('Hmm');
});

browserTest('the consent names the service that checks questions', async (fixture) => {
  const { ann } = await withModel(
    fixture,
    {},
    'tenants.demo.review.webhook.url=http://127.0.0.1:9/review',
    'tenants.demo.review.webhook.insecure_http=true',
    'tenants.demo.review.webhook.insecure_private_addresses=true',
    'tenants.demo.review.webhook.secret=whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw',
    'tenants.demo.processors.review_webhook.name=Lookout',
  );
  await opensTalk(ann);
  await ann.page.getByText('Questions and answers are also sent to Lookout').waitFor();
});
