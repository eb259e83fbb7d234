// Tests tribes: creation, posts and their audiences, comments, reports and bans.

import assert from 'node:assert/strict';
import { sampleImage } from './samples.mjs';
import { caseView, decide, queueRows, sendReport } from './staff-actions.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const phone = { viewport: { width: 390, height: 780 }, hasTouch: true };

const goes = (person, to) =>
  person.page.evaluate((to) => {
    location.hash = to;
  }, to);
const sheet = (person) => person.page.getByRole('dialog');
const button = (where, name) =>
  (where.id ? where.page : where).getByRole('button', { name, exact: typeof name === 'string' });
const post = (person, text) => person.page.getByRole('article', { name: /^Post by/ }).filter({ hasText: text });
const comment = (person, text) => person.page.getByRole('article', { name: /^Comment by/ }).filter({ hasText: text });
const gone = (what) => what.waitFor({ state: 'detached' });
const opens = (person, text) =>
  post(person, text)
    .getByRole('link', { name: /^\d+ comments?$/ })
    .click();
const visits = (person, part) =>
  person.page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name: part }).click();

/** chooses selects an action from the menu of a post or a comment. */
async function chooses(person, what, action) {
  await what
    .getByRole('button', { name: /^(Post|Comment) options/ })
    .first()
    .click();
  await person.page.getByRole('menuitem', { name: action }).click();
}

async function gives(person, by, files) {
  const [chooser] = await Promise.all([person.page.waitForEvent('filechooser'), by.click()]);
  await chooser.setFiles(files);
}

async function comments(person, text) {
  await person.page.getByRole('textbox', { name: 'Write a comment' }).fill(text);
  await button(person, 'Send').click();
  await comment(person, text).waitFor();
}

/** fits fails if anything makes the page scroll sideways. */
async function fits({ page }) {
  const wide = await page.evaluate(() =>
    [document.documentElement, ...document.querySelectorAll('.scroll')]
      .filter((el) => el.scrollWidth > el.clientWidth)
      .map((el) => el.className),
  );
  assert.deepEqual(wide, [], 'something is wider than the phone');
}

browserTest(
  'three people found a tribe, post pictures, quarrel, report and ban, and one reads it all on a phone',
  async (fixture) => {
    const [ann, bob, cat] = await Promise.all([
      fixture.person('Ann', {
        viewport: { width: 1440, height: 900 },
        permissions: ['geolocation'],
        geolocation: { latitude: 22.38, longitude: 114.27 },
      }),
      fixture.person('Bob'),
      fixture.person('Cat', phone),
    ]);
    for (const p of [ann, bob, cat])
      await p.call('Profiles.Change', {
        request_id: 'face',
        first_name: p.name,
        avatar: `/art/${p.name.toLowerCase()}.svg`,
      });
    const photos = await Promise.all(['cove', 'bay', 'dusk', 'dawn'].map((art) => sampleImage(art, 900, 600)));
    await ann.page.getByRole('link', { name: 'Tribes' }).click();
    await ann.page.getByRole('heading', { name: 'Find your community' }).waitFor();
    await fixture.screenshot(ann, 'tribes-none');
    await button(ann, 'Create a tribe').last().click();
    await gives(ann, button(ann, 'Add cover'), photos[3]);
    await sheet(ann).getByLabel('Name').fill('Harbour Paddlers');
    await sheet(ann)
      .getByRole('textbox', { name: 'Description' })
      .fill('We paddle on Sundays, in all weathers. Beginners can borrow a boat.');
    await sheet(ann).getByLabel('Tags').fill('Kayak, sea, sundays');
    await sheet(ann)
      .getByRole('textbox', { name: 'Rules' })
      .fill('1. Always wear a life jacket\n2. Be kind: everybody capsizes once\n3. Nobody paddles home alone');
    await sheet(ann)
      .getByRole('radio', { name: /^Public/ })
      .check();
    await sheet(ann).getByRole('combobox', { name: 'How to join' }).selectOption('Approval required');
    await sheet(ann).getByLabel('Membership question').fill('Can you swim?');
    await sheet(ann).getByRole('switch', { name: 'Location' }).click();
    await fixture.screenshot(ann, 'tribes-found');
    await button(ann, 'Create').click();
    await ann.page.getByRole('heading', { name: 'No posts yet' }).waitFor();
    await button(ann, 'Show location').click();
    await ann.page.getByText(/Based near 22\.\d\d, 114\.\d\d/).waitFor();
    const link = new URL(ann.page.url()).hash;
    const conversation_id = Number(link.split('/')[2]);

    await gives(ann, button(ann, 'Add photos or videos'), photos.slice(0, 3));
    await sheet(ann)
      .getByRole('textbox')
      .fill(
        'Nineteen of us went round Sharp Island this morning, and nobody got wet who didn’t want to. The #caves on the east side are open again, but only below half tide.',
      );
    await sheet(ann).getByRole('combobox', { name: 'Audience' }).selectOption('Everyone');
    await sheet(ann).getByText('even non-members').waitFor();
    await sheet(ann).getByRole('img', { name: 'dusk.jpg' }).waitFor();
    await fixture.screenshot(ann, 'tribes-write');
    await button(ann, 'Publish').click();
    await post(ann, 'Nineteen').getByText('public on the web').waitFor();
    await chooses(ann, post(ann, 'Nineteen'), /^Edit$/);
    await sheet(ann).getByText('Anyone on the web, including search engines, can see your changes').waitFor();
    await button(sheet(ann), 'Remove Photo 1').click();
    await gives(ann, button(sheet(ann), /^Add photo/), [{ ...photos[0], name: 'noon.jpg' }]);
    await sheet(ann).getByRole('img', { name: 'noon.jpg' }).waitFor();
    await button(sheet(ann), 'Save').click();
    await post(ann, 'Nineteen').getByText('edited').waitFor();

    for (const [p, answer] of [
      [bob, 'Like a fish'],
      [cat, 'Well enough'],
    ]) {
      await goes(p, link);
      await until(3, () => post(p, 'Nineteen').getByRole('button', { name: 'Photo' }).count());
      if (p === bob) await fixture.screenshot(bob, 'tribes-stranger');
      await button(p, 'Request to join').click();
      await sheet(p).getByText('Can you swim?').waitFor();
      await sheet(p).getByRole('textbox').fill(answer);
      await button(p, 'Send').click();
      await p.page.getByText('Join request sent').waitFor();
    }
    await visits(ann, 'Members');
    await button(ann, /^Requests/).click();
    await ann.page.getByText('Like a fish').waitFor();
    for (const p of [bob, cat]) await button(ann, `Approve ${p.name}`).click();
    await button(ann, 'Members').click();
    await button(cat, 'Joined').waitFor();
    await fixture.screenshot(ann, 'tribes-members');
    await visits(ann, 'Chats');
    await button(ann, 'New chat').click();
    await sheet(ann).getByRole('textbox').fill('Tides and weather');
    await button(ann, 'Create').click();
    await ann.writes('High water at nine');
    assert.equal(await ann.row('Harbour Paddlers').count(), 0, 'a tribe is among the chats');
    await visits(bob, 'Chats');
    await button(bob, /^Join Tides/).waitFor();
    await fixture.screenshot(bob, 'tribes-chats');
    await button(bob, /^Join Tides/).click();
    await bob.sees('High water at nine');

    for (const p of [ann, bob]) await goes(p, link);
    await post(cat, 'Nineteen').getByRole('button', { name: 'Like, 0' }).click();
    await until(1, async () => (await ann.call('Posts.List', { conversation_id })).posts[0].likes);
    for (const p of [ann, bob, cat]) await opens(p, 'Nineteen');
    await button(ann, 'Like, 1').waitFor();
    await comments(cat, 'The light in the caves was wonderful!');
    await comment(bob, 'wonderful').getByRole('button', { name: 'Reply' }).click();
    await comments(bob, 'You would know, you held everybody up for an hour');
    await comment(cat, 'held everybody up').getByRole('button', { name: 'Reply' }).click();
    await comments(cat, 'I was helping a beginer');
    await chooses(cat, comment(cat, 'beginer'), 'Edit');
    await cat.page.getByRole('textbox').fill('I was helping a beginner, as the rules say');
    await button(cat, 'Save').click();
    await comment(ann, 'as the rules say').getByRole('button', { name: 'Like, 0' }).click();
    await comments(bob, 'People like Cat should stay on the beach');
    await comment(ann, 'stay on the beach').waitFor();
    await fixture.screenshot(ann, 'tribes-comments');
    await chooses(cat, comment(cat, 'stay on the beach'), 'Report');
    await sendReport(cat.page, 'Harassment', (form) => form.getByRole('textbox').fill('This is the third time'));
    await fits(cat);

    await ann.call('Groups.Restrict', { conversation_id, user_id: bob.id, denies: ['COMMENT'] });
    await bob.page.getByText('A moderator has restricted you, so you cannot comment').waitFor();
    await ann.page.getByRole('region', { name: 'This tribe' }).getByRole('link', { name: 'Reports 1' }).click();
    await queueRows(ann.page).click();
    const report = caseView(ann.page);
    await report.getByText('This is the third time').waitFor();
    await fixture.screenshot(ann, 'tribes-reports');
    await button(report, 'Options for Bob').click();
    await ann.page.getByRole('menuitem', { name: 'Ban' }).click();
    await sheet(ann)
      .getByRole('button', { name: /^(Remove|Ban)/ })
      .click();
    await bob.page.getByRole('heading', { name: 'This post isn’t available' }).waitFor();
    await decide(ann.page, 'Remove', 'Rule 2: be kind');
    await ann.page.getByRole('link', { name: 'Back to tribe' }).click();
    await gone(comment(cat, 'stay on the beach'));
    await bob.page.getByRole('link', { name: 'Back to posts' }).click();
    await bob.page.getByText('You’ve been banned').waitFor();
    assert.equal(await post(bob, 'Nineteen').count(), 0, 'who is banned still reads a post');
    await fixture.screenshot(bob, 'tribes-banned');
    await bob.page.getByRole('status').filter({ hasText: 'Moderators removed' }).getByRole('link').click();
    await bob.page.getByText('Rule 2: be kind').waitFor();
    await fixture.screenshot(bob, 'tribes-removal');
    await visits(ann, 'Members');
    await button(ann, 'Options for Cat').click();
    await ann.page.getByRole('menuitem', { name: 'Report' }).click();
    await sendReport(ann.page, 'Spam');
    await until(['USER'], async () =>
      (await ann.call('Cases.List', { tribe_id: conversation_id })).cases?.map((c) => c.subject),
    );
    await visits(ann, 'Member history');
    await ann.page.getByText('Banned · Ann').waitFor();
    await fixture.screenshot(ann, 'tribes-records');

    await cat.page.getByRole('link', { name: 'Back to posts' }).click();
    await visits(ann, 'Posts');
    await button(ann, 'New poll').click();
    for (const [name, text] of [
      ['Question', 'Where do we go next Sunday?'],
      ['Option 1', 'Round the lighthouse'],
      ['Option 2', 'Up the river'],
    ])
      await sheet(ann).getByLabel(name).fill(text);
    await button(ann, 'Publish').click();
    await button(cat, '1 new post').click();
    await post(cat, 'next Sunday').getByRole('button', { name: 'Up the river' }).click();
    await post(ann, 'next Sunday').getByText('1 vote').waitFor();
    await chooses(ann, post(ann, 'Nineteen'), 'Pin');
    await cat.page.getByRole('article').first().getByText('Pinned').waitFor();
    await fixture.screenshot(ann, 'tribes-posts');
    await fits(cat);
    await cat.page.getByRole('link', { name: '#caves' }).click();
    await gone(post(cat, 'next Sunday'));
    await post(cat, 'Nineteen').waitFor();

    await visits(ann, 'Settings');
    await button(ann, 'Delete tribe').click();
    await button(sheet(ann), 'Delete tribe').click();
    await cat.page.getByText('This tribe was deleted').waitFor();
    await fixture.screenshot(ann, 'tribes-settings');
    await button(ann, 'Restore').click();
    await gone(cat.page.getByText('This tribe was deleted'));
    await button(cat, 'Joined').click();
    await cat.page.getByRole('menuitem', { name: 'Leave tribe' }).click();
    await button(cat, 'Leave tribe').click();
    await cat.page.getByRole('heading', { name: 'Find your community' }).waitFor();
  },
);

browserTest(
  'a post is only for its readers, also where it is shared or kept, and is sent once from a bad network',
  async (fixture) => {
    const [ann, bob, cat] = await Promise.all([fixture.person('Ann'), fixture.person('Bob'), fixture.apiUser('Cat')]);
    const conversation_id = await fixture.tribe({ name: 'Film Club 35', visibility: 'PUBLIC' }, ann, bob, cat);
    const talk = await fixture.direct(ann, bob);
    await goes(ann, `#/t/${conversation_id}`);
    await button(ann, 'Write a post').click();
    // "Copy image" writes HTML with the image. A spreadsheet writes plain text too, which must be pasted instead.
    const image = [...(await sampleImage('bay')).buffer];
    const takesImage = (types) =>
      sheet(ann)
        .getByRole('textbox')
        .evaluate(
          (field, [types, image]) => {
            const clipboardData = new DataTransfer();
            for (const type of types) clipboardData.setData(type, 'copied');
            clipboardData.items.add(new File([new Uint8Array(image)], 'image.jpg', { type: 'image/jpeg' }));
            return !field.dispatchEvent(
              new ClipboardEvent('paste', { bubbles: true, cancelable: true, clipboardData }),
            );
          },
          [types, image],
        );
    assert.equal(await takesImage(['text/html', 'text/plain']), false);
    assert.equal(await takesImage(['text/html']), true);
    await sheet(ann).getByRole('button', { name: 'Remove' }).click();
    await sheet(ann).getByRole('textbox').pressSequentially('A surprise for @Ca');
    await sheet(ann).getByRole('option', { name: 'Cat' }).click();
    await button(ann, 'Add link').click();
    await sheet(ann).getByRole('textbox', { name: 'Link' }).fill('films.example/stalker');
    await sheet(ann).getByRole('combobox', { name: 'Audience' }).selectOption('Specific people');
    await button(sheet(ann), 'Bob').click();
    await fixture.screenshot(ann, 'tribes-chosen');
    await ann.page.reload(); // The draft and its audience survive a reload.
    await button(ann, 'Write a post').click();
    await ann.goesOffline();
    await button(ann, 'Publish').click();
    await ann.page.getByRole('article', { name: 'sending' }).waitFor();
    await ann.page.reload();
    ann.link.restore();
    await post(ann, 'A surprise').getByText('visible to specific people').waitFor();
    const readBy = async (p) => (await p.call('Posts.List', { conversation_id })).posts?.length ?? 0;
    assert.deepEqual(await Promise.all([ann, bob, cat].map(readBy)), [1, 1, 0]);

    await button(post(ann, 'A surprise'), 'Share').click();
    await ann.page.getByRole('menuitem', { name: 'Send to a chat' }).click();
    await sheet(ann).getByText('Bob').click();
    await button(ann, 'Send').click();
    await bob.opens('Ann');
    await bob.log.getByRole('link', { name: 'A surprise' }).waitFor();
    await fixture.screenshot(bob, 'tribes-shared');
    await bob.log.getByRole('link', { name: 'A surprise' }).click();
    await post(bob, 'A surprise').getByRole('link', { name: 'films.example' }).waitFor();
    await button(bob, 'Favorite').click();
    await goes(bob, '#/t/favourites');
    await post(bob, 'A surprise').getByRole('link', { name: 'Film Club 35' }).waitFor();
    await fixture.screenshot(bob, 'tribes-favourites');
    await chooses(ann, post(ann, 'A surprise'), 'Edit audience');
    await sheet(ann).getByRole('combobox').selectOption('Only you');
    await button(ann, 'Save').click();
    await gone(post(bob, 'A surprise'));
    await goes(bob, `#/c/${talk}`);
    await bob.log.getByText('This post isn’t available').waitFor();
    await goes(bob, '#/t/seen');
    await button(bob, 'Remove from history').first().waitFor();
    await fixture.screenshot(bob, 'tribes-seen');
    await bob.page.getByRole('switch', { name: 'Save viewing history' }).uncheck();
    await button(bob, 'Clear history').click();
    await button(bob, 'Delete').click();
    await until({ paused: true }, () => bob.call('Browsing.List', {}));

    // A long list loads in pages, and a blocked user's content disappears immediately.
    for (let i = 1; i <= 24; i++)
      await cat.call('Messages.Send', {
        conversation_id,
        content: { post: { text: { text: `Film ${i}. ${i === 24 ? 'w'.repeat(4000) : ''}` } } },
      });
    await cat.says(conversation_id, '', {
      content: { text: { text: 'Film 25. #😀', entities: [{ type: 'hashtag', offset: 9, length: 2 }] } },
    }); // This hashtag ends inside an emoji, so it cannot be encoded in a URL.
    await bob.page.getByRole('link', { name: /^Tribes\s+unread/ }).waitFor();
    await bob.page.setViewportSize(phone.viewport);
    await goes(bob, `#/t/${conversation_id}`);
    await button(post(bob, 'Film 24.'), 'Read more').click();
    await fits(bob);
    await post(bob, 'Film 6.').scrollIntoViewIfNeeded();
    await opens(bob, 'Film 1.');
    await bob.page.getByRole('textbox', { name: 'Write a comment' }).fill('The *first* was the best');
    await button(bob, 'Send').click({ button: 'right' });
    await bob.page.getByRole('menuitem', { name: 'Send without formatting' }).click();
    await comment(bob, 'The *first* was the best').waitFor();
    await bob.page.keyboard.press('Escape');
    const back = post(bob, 'Film 1.').getByRole('link', { name: '1 comment', exact: true });
    await until(true, () =>
      back.evaluate((link) => link === document.activeElement && link.getBoundingClientRect().bottom < innerHeight),
    );

    // A thread counts as busy above 300 comments a minute. Send over 600, because they may span two minutes.
    const {
      posts: [, { seq }],
    } = await cat.call('Posts.List', { conversation_id, limit: 2 });
    const thread = (await cat.call('Comments.Open', { conversation_id, seq })).conversation_id;
    await Promise.all(Array.from({ length: 604 }, (_, i) => cat.says(thread, `Remark ${i}`)));
    await opens(bob, 'Film 24.');
    await button(bob, 'More comments').waitFor();
    await until(true, async () => {
      await cat.says(thread, 'The last word');
      return await button(bob, /^\d+ new comments?$/).isVisible();
    }); // Repeat until Bob's page has subscribed.
    await button(bob, /^\d+ new comments?$/).click();
    await comment(bob, 'The last word').first().waitFor();
    await bob.page.keyboard.press('Escape');

    // A comment on a post that is deleted meanwhile is not lost.
    await opens(bob, 'Film 24.');
    await bob.page.getByRole('textbox').fill('Too late');
    await bob.goesOffline();
    await button(bob, 'Send').click();
    await bob.page.getByRole('textbox').fill('And another thing');
    await cat.call('Messages.Revoke', { conversation_id, seq });
    bob.link.restore();
    await button(
      bob.page.getByRole('article', { name: 'Not sent' }).filter({ hasText: 'Too late' }),
      'Discard',
    ).click();
    await bob.page.getByRole('article', { name: 'Not sent' }).getByText('And another thing').waitFor();
    await bob.page.keyboard.press('Escape');
    await chooses(bob, post(bob, 'Film 23.'), 'Block Cat');
    await button(bob, 'Block').click();
    await bob.page.getByRole('heading', { name: 'No posts yet' }).waitFor();

    // A blocked user gets no event, but their open screen must still update.
    await ann.says(conversation_id, 'Good night');
    await post(bob, 'Good night').waitFor();
    await ann.call('Privacy.Block', { request_id: 'block', user_id: bob.id });
    await gone(post(bob, 'Good night'));
  },
);

browserTest(
  'a notice and a reminder lead to their comment, and the keyboard keeps its place in a tribe',
  async (fixture) => {
    const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
    const conversation_id = await fixture.tribe({ name: `Long Talkers ${fixture.number}`, visibility: 'PUBLIC' }, bob);
    const seq = await bob.says(conversation_id, 'Who comes?', { readers: { kind: 'PUBLIC' } });
    const focused = (what) => what.and(ann.page.locator(':focus')).waitFor();
    await goes(ann, `#/t/${conversation_id}`);
    await button(ann, /^Join/).press('Enter');
    await ann.isIn(conversation_id);
    await focused(ann.page.getByRole('heading', { name: 'Long Talkers' }));

    const thread = (await bob.call('Comments.Open', { conversation_id, seq })).conversation_id;
    await Promise.all(Array.from({ length: 55 }, (_, i) => bob.says(thread, `Remark ${i}`)));
    const reply = { seq: await bob.says(thread, 'The last remark') };
    const named = await bob.says(thread, '', {
      reply,
      content: { text: { text: '@Ann at noon?', entities: [{ type: 'mention', length: 4, value: ann.id }] } },
    });
    await goes(ann, '#/t/activity');
    await ann.page.getByRole('link', { name: /You were mentioned.*Bob: @Ann at noon\?/ }).click();
    await focused(comment(ann, 'at noon?'));
    await ann.page.getByText('Anyone on this server can see your comment').waitFor();
    await fixture.screenshot(ann, 'tribes-comment');
    await chooses(ann, comment(ann, 'at noon?'), 'Remind me');
    await button(sheet(ann), 'Set reminder').click();
    await until(1, async () => (await ann.call('Reminders.List', {})).reminders?.length);
    await button(ann, 'Earlier comments').click();
    await button(ann, 'More comments').waitFor();
    await goes(ann, `#/c/${thread}/${named}`); // The comment's notification opens this URL.
    await focused(comment(ann, 'at noon?'));

    await bob.call('Albums.Create', { request_id: 'album', conversation_id, title: 'Spring' });
    await goes(ann, `#/t/${conversation_id}/albums`);
    const album = ann.page.getByRole('link', { name: 'Spring' });
    await album.press('Enter');
    await ann.page.getByRole('textbox', { name: 'Write a comment' }).waitFor();
    await ann.page.keyboard.press('Escape');
    await focused(album);
    assert.equal(new URL(ann.page.url()).hash, `#/t/${conversation_id}/albums`);
  },
);

browserTest('a visitor reads a public poll, and a hidden tribe is in no list', async (fixture) => {
  const [ann, bob] = await Promise.all([fixture.apiUser('Ann'), fixture.person('Bob')]);
  const conversation_id = await fixture.tribe({ name: `Shelter ${fixture.number}`, visibility: 'PUBLIC' }, ann);
  const { seq } = await ann.call('Polls.Create', {
    request_id: 'poll',
    conversation_id,
    question: 'When?',
    options: ['Monday', 'Friday'],
    readers: { kind: 'PUBLIC' },
  });
  await ann.call('Polls.Vote', { request_id: 'vote', conversation_id, seq, options: [2] });
  await goes(bob, `#/t/${conversation_id}`);
  await post(bob, 'When?').getByText('1 vote').waitFor();
  await post(bob, 'When?').getByRole('button', { name: 'Monday', disabled: true }).waitFor();
  await fixture.screenshot(bob, 'tribes-visited-poll');

  await button(bob, 'Join').click();
  await post(bob, 'When?').getByRole('button', { name: 'Monday', disabled: false }).waitFor();
  await button(bob, 'Favorite').click();
  await ann.says(conversation_id, '', {
    content: { text: { text: '@Bob', entities: [{ type: 'mention', length: 4, value: bob.id }] } },
  });
  const marked = bob.page.getByRole('link', { name: /^Tribes\s+unread/ });
  await until(1, async () => (await bob.call('Notices.List', {})).notices?.length);
  await marked.waitFor();
  await visits(bob, 'Settings');
  await bob.page.getByRole('switch', { name: 'Hide from my lists' }).check();
  await fixture.screenshot(bob, 'tribes-hide');
  await gone(marked);
  for (const [list, nothing] of [
    ['activity', 'No activity yet'],
    ['favourites', 'No favorites yet'],
  ]) {
    await goes(bob, `#/t/${list}`);
    await bob.page.getByRole('heading', { name: nothing }).waitFor();
  }
  assert.equal(await bob.page.getByText('Shelter').count(), 0);
});

browserTest('tribes: an announcement is there for members at once', async (fixture) => {
  const ann = await fixture.person('Ann');
  const { conversation_id } = await ann.call('Tribes.Create', {
    request_id: 'announces',
    name: 'Criers',
    description: 'We shout',
  });
  await ann.page.evaluate((id) => {
    location.hash = `#/t/${id}`;
  }, conversation_id);
  await ann.page.getByText('We shout').first().waitFor();
  await ann.call('Groups.Change', { conversation_id, announcement: 'Closed until Friday' });
  await ann.page.getByText('Closed until Friday').first().waitFor();
  await ann.page.evaluate((id) => {
    location.hash = `#/t/${id}/settings`;
  }, conversation_id);
  await ann.page.getByRole('button', { name: 'Edit tribe' }).click();
  await ann.page.getByRole('textbox', { name: 'Announcement' }).fill('Open again');
  await fixture.screenshot(ann, 'tribe-announcing');
  await ann.page.getByRole('button', { name: 'Save' }).click();
  await ann.page.getByRole('dialog').waitFor({ state: 'detached' });
  await ann.page.evaluate((id) => {
    location.hash = `#/t/${id}`;
  }, conversation_id);
  await ann.page.getByText('Open again').first().waitFor();
  await fixture.screenshot(ann, 'tribe-announcement');
});
