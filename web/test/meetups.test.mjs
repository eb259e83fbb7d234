// Events: announcing one, seats and the waiting list, a series, checking people in, and calendars.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { latLngToCell } from 'h3-js';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const phone = { viewport: { width: 390, height: 780 }, hasTouch: true };
const desktop = { viewport: { width: 1440, height: 900 } };
const hour = 3_600_000;

const goes = (person, to) =>
  person.page.evaluate((to) => {
    location.hash = to;
  }, to);
const sheet = (person) => person.page.getByRole('dialog');
const button = (where, name) => where.getByRole('button', { name, exact: typeof name === 'string' });
const card = (person, title) => person.page.getByRole('region', { name: title, exact: true });
const gone = (what) => what.waitFor({ state: 'detached' });
const wall = (ms) => new Date(Date.now() + ms).toISOString().slice(0, 16);

async function chooses(person, menu, action) {
  await button(person.page, menu).click();
  await person.page.getByRole('menuitem', { name: action }).click();
}

const tribeOf = (fixture, owner, ...members) =>
  fixture.tribe({ name: `Swimmers of ${owner.id}`, visibility: 'PUBLIC' }, owner, ...members);

/** looked checks a screen's accessibility and width, and takes screenshots. */
async function looked(fixture, person, name) {
  await person.page.emulateMedia({ reducedMotion: 'reduce' }); // Without transitions, axe measures the final colors.
  if (!(await person.page.evaluate(() => 'axe' in globalThis))) await person.page.evaluate(await readFile(axe, 'utf8'));
  assert.deepEqual(await person.page.evaluate(accessibilityViolations), [], name);
  assert.deepEqual(
    await person.page
      .locator('.scroll')
      .evaluateAll((all) => all.filter((el) => el.scrollWidth > el.clientWidth).map((el) => el.className)),
    [],
    `${name} scrolls sideways`,
  );
  await fixture.screenshot(person, `events-${name}`);
}

browserTest(
  'an event has two seats for three people: the third waits without the address, and moves up when one cancels',
  async (fixture) => {
    const [ann, bob, cat, dan] = await Promise.all([
      fixture.person('Ann', { ...desktop, timezoneId: 'Asia/Hong_Kong' }),
      fixture.person('Bob', { ...desktop, timezoneId: 'Asia/Hong_Kong' }),
      fixture.person('Cat', { ...phone, timezoneId: 'Asia/Tokyo' }),
      fixture.apiUser('Dan'),
    ]);
    const conversation_id = await tribeOf(fixture, ann, bob, dan);
    const sent = [];
    ann.page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(payload)));
    await ann.page.reload();
    for (const p of [ann, bob]) await goes(p, `#/t/${conversation_id}`);
    await button(ann.page, 'New event').click();
    await sheet(ann).getByLabel('Title').fill('Dawn swim');
    await sheet(ann).getByLabel('Description').fill('Bring a bright cap.');
    await sheet(ann)
      .getByLabel('Starts')
      .fill(`${wall(72 * hour).slice(0, 10)}T07:30`);
    await sheet(ann).getByLabel('Address or link').fill('Sha Ha slipway');
    await sheet(ann).getByLabel('City or coordinates').fill('22.38641, 114.27712');
    await button(sheet(ann), '22.38641, 114.27712').click();
    await sheet(ann).getByText('Within about 500 m').waitFor();
    await sheet(ann).getByRole('spinbutton', { name: 'Attendee limit' }).fill('2');
    await sheet(ann).getByRole('combobox', { name: 'Audience' }).selectOption('Everyone');
    await looked(fixture, ann, 'form');
    await button(sheet(ann), 'Create event').click();
    await card(ann, 'Dawn swim').getByText('07:30 – 09:30').waitFor();
    assert.deepEqual(
      [latLngToCell(22.38641, 114.27712, 8), '22.386', '114.277'].map((part) => sent.join().includes(part)),
      [true, false, false],
      'the area is sent, and the point is not',
    );
    const [{ seq }] = (await dan.call('Meetups.List', { conversation_id })).meetups;

    const next = card(bob, 'Next event');
    // The choice also applies to the other card.
    await card(bob, 'Dawn swim').getByRole('checkbox', { name: 'Hide my name' }).check();
    await button(next, 'Going').dblclick();
    await next.getByText('Sha Ha slipway').waitFor();
    assert.equal((await dan.call('Meetups.Attendees', { conversation_id, seq })).people, undefined);
    await dan.call('Meetups.Answer', { conversation_id, seq, state: 'GOING' });
    await card(ann, 'Dawn swim').getByText('2 going · Full').waitFor();

    await goes(cat, `#/t/${conversation_id}`);
    const hers = card(cat, 'Dawn swim');
    await hers.getByText('08:30 – 10:30').waitFor();
    await hers.getByText(/^07:30 – 09:30 in Hong Kong/).waitFor();
    await looked(fixture, cat, 'stranger');
    await button(hers, 'Join tribe to RSVP').click();
    await hers.getByRole('checkbox', { name: 'Hide my name' }).check();
    await button(hers, 'Waitlist').click();
    await hers.getByText('Full · you’re 1st on the waitlist').waitFor();
    await hers.getByText('You’ll see the address once you have a spot').waitFor();
    assert.doesNotMatch(await cat.page.locator('body').textContent(), /Sha Ha/);
    await looked(fixture, cat, 'waiting');
    await looked(fixture, bob, 'beside');

    await button(next, 'Can’t go').click();
    await button(sheet(bob), 'Cancel RSVP').click();
    await gone(bob.page.getByText('Sha Ha slipway').first());
    await hers.getByText('Sha Ha slipway').waitFor();
    await hers
      .getByRole('group', { name: 'Your ticket' })
      .getByText(/^\d+-\w+$/)
      .waitFor();
    assert.equal(await button(hers, 'Going').getAttribute('aria-pressed'), 'true');
    await button(hers, 'Show area').click();
    await hers.getByText(/Within about 500 m of 22\.3\d\d, 114\.2\d\d/).waitFor();
    await looked(fixture, cat, 'seated');
    await button(next, /2 going/).click();
    await sheet(bob).getByText('Some attendees are hidden.').waitFor();
    assert.doesNotMatch(await sheet(bob).innerText(), /Cat/);

    await goes(cat, '#/t/activity');
    await cat.page.getByRole('link', { name: /You got a spot.*Dawn swim/ }).waitFor();
    await ann.call('Messages.Revoke', { conversation_id, seq });
    await cat.page.getByRole('link', { name: /Event canceled.*\d:\d\d/ }).click();
    await cat.page.getByRole('heading', { name: 'No upcoming events' }).waitFor();
  },
);

browserTest(
  'one date of a series of events is called off, and at another somebody is checked in by their code',
  async (fixture) => {
    const [ann, bob, cat] = await Promise.all([
      fixture.person('Ann', desktop),
      fixture.person('Bob', phone),
      fixture.apiUser('Cat'),
    ]);
    const conversation_id = await tribeOf(fixture, ann, bob, cat);
    await goes(ann, `#/t/${conversation_id}/events`);
    await button(ann.page, 'New event').click();
    await sheet(ann).getByLabel('Title').fill('Sauna');
    await sheet(ann).getByRole('combobox', { name: 'Time zone' }).selectOption('UTC');
    await sheet(ann)
      .getByLabel('Starts')
      .fill(wall(3 * hour));
    await sheet(ann).getByRole('combobox', { name: 'Repeats' }).selectOption('weekly');
    await sheet(ann).getByRole('combobox', { name: 'How often' }).selectOption('Every 2 weeks');
    await sheet(ann).getByRole('spinbutton', { name: 'Number of dates' }).fill('3');
    await sheet(ann).getByRole('combobox', { name: 'Guests per attendee' }).selectOption('2');
    await button(sheet(ann), 'Create event').click();
    const rows = (p) => p.page.getByRole('listitem').getByRole('link', { name: /^Sauna/ });
    await until(3, () => rows(ann).count());
    const [{ seq }] = (await cat.call('Meetups.List', { conversation_id })).meetups;
    await cat.call('Meetups.Answer', { conversation_id, seq, state: 'GOING' });

    await goes(bob, `#/t/${conversation_id}/${seq}`);
    const his = card(bob, 'Sauna');
    await his.getByText('in 3 hours').waitFor();
    await his.getByRole('combobox', { name: 'Guests' }).selectOption('+ 1 guest');
    await button(his, 'Going').click();
    const code = await his.getByRole('group', { name: 'Your ticket' }).getByRole('code').innerText();
    await his.getByRole('radio').nth(1).check();
    await his.getByText(/Every 2 weeks on \w+day · date 2 of 3/).waitFor();
    await goes(bob, `#/t/${conversation_id}/${seq}/9`); // There is no such date.
    await his.getByText('date 1 of 3').waitFor();
    await his.getByRole('radio').nth(1).check();
    await his.getByText('date 2 of 3').waitFor();
    await button(his, 'Maybe').click();
    await his.getByText('1 maybe').waitFor();
    await goes(bob, '#/t/events');
    await until(2, () => rows(bob).count());

    await rows(ann).nth(1).click();
    await card(ann, 'Sauna').getByText('date 2 of 3').waitFor();
    await chooses(ann, 'Manage', 'Cancel this date');
    await button(sheet(ann), 'Cancel this date').click();
    await card(ann, 'Sauna').getByText('Canceled').waitFor();
    await until(1, () => rows(bob).filter({ hasNotText: 'Canceled' }).count());
    await looked(fixture, bob, 'mine');
    await goes(bob, '#/t/activity');
    await bob.page.getByRole('link', { name: /Event canceled.*Sauna/ }).waitFor();
    await looked(fixture, bob, 'activity');
    await goes(bob, `#/t/${conversation_id}/${seq}`); // A push notification opens this URL.
    await his.getByText('date 2 of 3').waitFor();
    await his.getByText('Canceled').waitFor();
    assert.equal(await button(his, 'Going').count(), 0);
    await looked(fixture, bob, 'called-off');
    await his.getByRole('radio').first().check();

    await card(ann, 'Sauna').getByRole('radio', { checked: true }).press('ArrowLeft');
    await card(ann, 'Sauna').getByText('date 1 of 3').waitFor();
    await button(ann.page, 'Guest list').click();
    const field = sheet(ann).getByRole('textbox', { name: 'Check-in code' });
    for (const [typed, said] of [
      ['1-AAAA', 'No matching reservation was found'],
      [code.toLowerCase(), 'Bob is checked in · + 1 guest'],
      [code, 'Bob already checked in'],
    ]) {
      await field.fill(typed);
      await field.press('Enter');
      await sheet(ann).getByRole('status').getByText(said).waitFor();
    }
    await his.getByText('Checked in · + 1 guest').waitFor();
    await button(sheet(ann), 'Remove Cat').click();
    await looked(fixture, ann, 'guests');
    await button(sheet(ann), 'Remove').click();
    await gone(button(sheet(ann), 'Check in Cat'));
    await until(
      'REMOVED_BY_ORGANISER',
      async () => (await cat.call('Meetups.Get', { conversation_id, seq })).meetup.mine.state,
    );
    await button(sheet(ann), 'Removed').click();
    await button(sheet(ann), 'Allow RSVP from Cat').waitFor();
    await looked(fixture, ann, 'turned-away');
    await button(sheet(ann), 'Allow RSVP from Cat').click();
    await sheet(ann).getByRole('status').getByText('Cat can RSVP again').waitFor();
    await cat.call('Meetups.Answer', { conversation_id, seq, state: 'GOING' });
  },
);

browserTest(
  'an event in the hour that clocks skip is refused in the language of the page, and nothing typed is lost',
  async (fixture) => {
    const ann = await fixture.person('Ann', { ...phone, locale: 'ru', timezoneId: 'Europe/Berlin' });
    const conversation_id = await tribeOf(fixture, ann);
    const year = new Date().getUTCFullYear() + 1;
    const night = `${year}-03-${31 - new Date(Date.UTC(year, 2, 31)).getUTCDay()}`; // The last Sunday of March.
    await goes(ann, `#/t/${conversation_id}`);
    await button(ann.page, 'Новое мероприятие').click();
    await sheet(ann).getByLabel('Название').fill('Ночной заплыв');
    await sheet(ann).getByLabel('Начало').fill(`${night}T02:30`);
    await button(sheet(ann), 'Создать').click();
    await sheet(ann).getByRole('alert').getByText('времени 02:30 в этот день нет').waitFor();
    await looked(fixture, ann, 'refused');
    await ann.page.keyboard.press('Escape');
    await button(ann.page, 'Новое мероприятие').click();
    await sheet(ann).getByLabel('Начало').fill(`${night}T03:30`);
    await button(sheet(ann), 'Создать').click();
    await card(ann, 'Ночной заплыв').getByText('03:30 – 05:30').waitFor();

    await chooses(ann, 'Управление', 'Перенести');
    await sheet(ann).getByLabel('Начало').fill(`${night}T12:00`);
    await button(sheet(ann), 'Сохранить').click();
    await card(ann, 'Ночной заплыв').getByText('12:00 – 14:00').waitFor();
    await chooses(ann, 'Управление', 'Изменить мероприятие');
    await sheet(ann).getByLabel('Название').fill('Дневной заплыв');
    await sheet(ann).getByRole('spinbutton', { name: 'Число мест' }).fill('5');
    await button(sheet(ann), 'Сохранить').click();
    await card(ann, 'Дневной заплыв').getByText('осталось 5 мест').waitFor();
  },
);

browserTest(
  'an event is shared in a chat, saved as a file, and in a calendar whose address ends when its owner says so',
  async (fixture) => {
    const { ann, bob, talk } = await fixture.chat();
    const conversation_id = await tribeOf(fixture, bob, ann);
    const { seq } = await bob.call('Meetups.Create', {
      request_id: 'picnic',
      conversation_id,
      title: 'Picnic',
      starts: wall(50 * hour),
      ends: wall(52 * hour),
      zone: 'UTC',
    });
    await bob.call('Messages.Send', { conversation_id: talk, content: { shared_post: { conversation_id, seq } } });
    await ann.log.getByRole('link', { name: /^Picnic.*\d\d:\d\d – / }).waitFor();
    await looked(fixture, ann, 'shared');
    await ann.log.getByRole('link', { name: /^Picnic/ }).click();
    await button(card(ann, 'Picnic'), 'Going').click();
    await card(ann, 'Picnic').getByRole('group', { name: 'Your ticket' }).waitFor();
    const [file] = await Promise.all([
      ann.page.waitForEvent('download'),
      chooses(ann, 'Add to calendar', 'Download .ics file'),
    ]);
    assert.equal(file.suggestedFilename(), 'Picnic.ics');
    assert.match(await readFile(await file.path(), 'utf8'), /^SUMMARY:Picnic/m);

    await chooses(ann, 'Add to calendar', 'Subscribe to my events');
    await sheet(ann).getByText('Keep this link private').waitFor();
    await button(sheet(ann), 'Get link').click();
    const address = () => sheet(ann).getByRole('textbox', { name: 'Calendar link' }).inputValue();
    const read = (url) => fetch(url).then(async (r) => (r.ok ? /^SUMMARY:(.*)/m.exec(await r.text())?.[1] : r.status));
    const first = await address();
    assert.equal(
      await sheet(ann).getByRole('link', { name: 'Open in calendar app' }).getAttribute('href'),
      first.replace('http:', 'webcal:'),
    );
    assert.equal(await read(first), 'Picnic');
    await looked(fixture, ann, 'calendar');
    await button(sheet(ann), 'Reset link').click();
    await sheet(ann).getByText('The old link no longer works').waitFor();
    const second = await address();
    assert.deepEqual([await read(first), await read(second)], [404, 'Picnic']);
    await button(sheet(ann), 'Unsubscribe').click();
    await sheet(ann).getByText('The link no longer works.').waitFor();
    assert.equal(await read(second), 404);
  },
);

browserTest('an event that is on its way is not offered to be announced again', async (fixture) => {
  const ann = await fixture.person('Ann', desktop);
  const conversation_id = await tribeOf(fixture, ann);
  await goes(ann, `#/t/${conversation_id}/events`);
  await button(ann.page, 'New event').click();
  await sheet(ann).getByLabel('Title').fill('Picnic');
  ann.link.silence();
  await button(sheet(ann), 'Create event').click();
  await until(1, async () => (await ann.call('Meetups.List', { conversation_id })).meetups?.length);
  await ann.page.keyboard.press('Escape');
  await button(ann.page, 'New event').click();
  assert.equal(await sheet(ann).getByLabel('Title').inputValue(), '');
  ann.link.restore();
});

browserTest('an event repeats on the last Friday of each month', async (fixture) => {
  const ann = await fixture.person('Ann', phone);
  const conversation_id = await tribeOf(fixture, ann);
  const lastFriday = (month) => {
    const date = new Date(Date.UTC(new Date().getUTCFullYear() + 1, month, 0, 19));
    return date.setUTCDate(date.getUTCDate() - ((date.getUTCDay() + 2) % 7));
  };
  await goes(ann, `#/t/${conversation_id}/events`);
  await button(ann.page, 'New event').click();
  await sheet(ann).getByLabel('Title').fill('Quiz');
  await sheet(ann).getByRole('combobox', { name: 'Time zone' }).selectOption('UTC');
  await sheet(ann)
    .getByLabel('Starts')
    .fill(new Date(lastFriday(2)).toISOString().slice(0, 16));
  await sheet(ann).getByRole('combobox', { name: 'Repeats' }).selectOption('Every month on the last Friday');
  await looked(fixture, ann, 'recurrence');
  await button(sheet(ann), 'Create event').click();
  await gone(sheet(ann));
  const { meetups } = await ann.call('Meetups.List', { conversation_id });
  assert.deepEqual(
    meetups.map((m) => m.starts_at),
    [2, 3, 4, 5].map(lastFriday),
  );
});
