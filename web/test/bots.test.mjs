// Bots: from creating one in the settings to deleting it.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { accessibilityViolations, axe } from './accessibility.test.mjs';
import { Bot } from './bots-fixture.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { goTo } from './staff-actions.mjs';

const sheetOf = ({ page }) => page.getByRole('dialog');
const button = (within, name) => within.getByRole('button', { name, exact: true });

browserTest(
  'bots: a user creates a bot, uses its buttons and commands, adds it to a group and deletes it',
  async (fixture) => {
    const ann = await fixture.person('Ann', {
      geolocation: { latitude: 22.2, longitude: 114 },
      permissions: ['geolocation'],
    });
    const bot = await createInSettings(fixture, ann);
    const send = await startByLink(fixture, ann, bot);
    await useInlineKeyboard(fixture, ann, bot, send);
    await useReplyKeyboard(fixture, ann, bot, send);
    await useInGroup(fixture, ann, bot);

    await goTo(ann.page, '#/settings/bots');
    await ann.page.getByRole('button', { name: '@pizza_bot' }).click();
    await fixture.screenshot(ann, 'bots-settings');
    await button(ann.page, 'Edit bot').click();
    await sheetOf(ann).getByLabel('Name', { exact: true }).fill('Pizzeria');
    await button(sheetOf(ann), 'Save').click();
    await ann.page.getByText('Pizzeria').waitFor();
    await button(ann.page, 'New token').click();
    await button(sheetOf(ann), 'New token').click();
    const rotated = await readToken(ann);
    await assert.rejects(bot.call('getMe'), /Unauthorized/);
    assert.equal((await rotated.call('getMe')).first_name, 'Pizzeria');
    await button(ann.page, 'Delete bot').click();
    await button(sheetOf(ann), 'Delete bot').click();
    await until('getMe: Unauthorized', () => rotated.call('getMe').catch((error) => error.message));
    assert.ok(!(await ann.storedData()).includes(bot.token), 'the token is stored on the device');
  },
);

async function createInSettings(fixture, ann) {
  const sheet = sheetOf(ann);
  await goTo(ann.page, '#/settings');
  await ann.page.getByRole('link', { name: 'My bots' }).click();
  await button(ann.page, 'New bot').click();
  await sheet.getByLabel('Name', { exact: true }).fill('Pizza');
  await sheet.getByLabel('Username', { exact: true }).fill('pizza_bot');
  await sheet.getByLabel('Description').fill('Orders pizza to your door.');
  await fixture.screenshot(ann, 'bots-form');
  await button(sheet, 'Create').click();
  await sheet.getByText('API address').waitFor();
  await fixture.screenshot(ann, 'bots-token');
  const bot = await readToken(ann);
  const commands = [
    { command: 'menu', description: 'Show the menu' },
    { command: 'order', description: 'Order a pizza' },
  ];
  await bot.call('setMyCommands', { commands });
  return bot;
}

async function readToken(ann) {
  const token = await sheetOf(ann)
    .getByText(/^\d+:[\w-]{35}$/)
    .innerText();
  await button(sheetOf(ann), 'Close').click();
  return new Bot(ann.server, token);
}

/** startByLink returns a function that sends a message from the bot to Ann. */
async function startByLink(fixture, ann, bot) {
  await goTo(ann.page, '#/@pizza_bot?start=flyer-7');
  await ann.page.getByText('Orders pizza to your door.').waitFor();
  await ann.page.getByText('independent third parties').waitFor();
  await fixture.screenshot(ann, 'bots-start');
  assert.deepEqual(await bot.call('getUpdates'), []);
  await button(ann.page, 'Start').click();
  const { text, chat } = await bot.next('message');
  assert.equal(text, '/start flyer-7');
  return (text, reply_markup) => bot.call('sendMessage', { chat_id: chat.id, text, reply_markup });
}

async function useInlineKeyboard(fixture, ann, bot, send) {
  const website = [{ text: 'Website', url: 'https://pizza.example/menu' }];
  const sizes = ['Small', 'Large'].map((text) => ({ text, callback_data: text }));
  const { chat, message_id } = await send('Choose a size, or see the /menu', { inline_keyboard: [sizes, website] });
  await button(ann.log, 'Large').click();
  const query = await bot.next('callback_query');
  assert.equal(query.data, 'Large');
  assert.equal(await button(ann.log, 'Large').getAttribute('aria-busy'), 'true');
  await bot.call('answerCallbackQuery', { callback_query_id: query.id, text: 'Good choice' });
  await ann.page.getByRole('alert').getByText('Good choice').waitFor();

  const choices = [
    { text: 'Confirm', callback_data: 'yes', style: 'success' },
    { text: 'Cancel', callback_data: 'no', style: 'danger' },
  ];
  await bot.call('editMessageReplyMarkup', {
    chat_id: chat.id,
    message_id,
    reply_markup: { inline_keyboard: [choices, website] },
  });
  await button(ann.log, 'Confirm').click();
  const { id } = await bot.next('callback_query');
  await bot.call('answerCallbackQuery', { callback_query_id: id, text: 'In the oven', show_alert: true });
  await sheetOf(ann).getByText('In the oven').waitFor();
  await button(sheetOf(ann), 'Close').click();

  await button(ann.log, 'Website').click();
  await sheetOf(ann).getByText('https://pizza.example/menu').waitFor();
  await button(sheetOf(ann), 'Cancel').click();
  await button(ann.log, '/menu').click();
  assert.equal((await bot.next('message')).text, '/menu');
  await button(ann.page, 'Bot commands').click();
  await fixture.screenshot(ann, 'bots-commands');
  await ann.page.getByRole('option', { name: 'Order a pizza' }).click();
  assert.equal((await bot.next('message')).text, '/order');
}

async function useReplyKeyboard(fixture, ann, bot, send) {
  const keyboard = ann.page.getByRole('group', { name: 'Bot keyboard' });
  const toggle = button(ann.page, 'Bot keyboard');
  await send('Where should it go?', {
    keyboard: [
      ['Pick up'],
      [
        { text: 'Here', request_location: true },
        { text: 'Call me', request_contact: true },
      ],
    ],
    one_time_keyboard: true,
    input_field_placeholder: 'Your street and house number',
  });
  await ann.page.getByPlaceholder('Your street').waitFor();
  await fixture.screenshot(ann, 'bots-keyboard');
  await ann.page.evaluate(await readFile(axe, 'utf8'));
  assert.deepEqual(await ann.page.evaluate(accessibilityViolations), []);
  await button(keyboard, 'Pick up').click();
  assert.equal((await bot.next('message')).text, 'Pick up');
  await keyboard.waitFor({ state: 'detached' });
  await toggle.click();
  await button(keyboard, 'Here').click();
  await button(sheetOf(ann), 'Share').click();
  assert.equal((await bot.next('message')).location.latitude, 22.2);
  await button(keyboard, 'Call me').click();
  await sheetOf(ann).getByLabel('Phone number').fill('+442079460123');
  await button(sheetOf(ann), 'Share').click();
  assert.equal((await bot.next('message')).contact.phone_number, '+442079460123');
  await send('Thanks', { remove_keyboard: true });
  await toggle.waitFor({ state: 'detached' });

  await send('Any notes?', { force_reply: true, input_field_placeholder: 'Notes' });
  await ann.page.getByPlaceholder('Notes').waitFor();
  await ann.writes('No olives');
  assert.equal((await bot.next('message')).reply_to_message.text, 'Any notes?');
}

async function useInGroup(fixture, ann, bot) {
  const [{ page }, sheet] = [ann, sheetOf(ann)];
  const group = await fixture.group('Office', ann);
  await page.getByRole('heading', { name: 'Pizza' }).click();
  await button(page, 'Add to group').waitFor();
  assert.equal(await page.getByRole('button', { name: /friend|follow|secret/i }).count(), 0);
  await fixture.screenshot(ann, 'bots-profile');
  await button(page, 'Add to group').click();
  await sheet.getByText('Office').click();
  await button(sheet, 'Add').click();
  assert.ok((await bot.next('message')).new_chat_members);

  await ann.says(group, 'Who is hungry?');
  await ann.field.fill('/or');
  await page.getByRole('option', { name: '/order@pizza_bot' }).waitFor();
  await ann.field.press('Enter');
  const { text, chat } = await bot.next('message');
  assert.equal(text, '/order@pizza_bot');
  // The bot is in privacy mode, so it sees a button's text only as a reply.
  await bot.call('sendMessage', { chat_id: chat.id, text: 'How many?', reply_markup: { keyboard: [['One', 'Two']] } });
  await button(page, 'Two').click();
  assert.equal((await bot.next('message')).text, 'Two');

  await page.getByRole('heading', { name: 'Office' }).click();
  await page.getByText('has no access to messages').click();
  await button(sheet, 'My messages this bot can see').click();
  await sheet.getByText('/order@pizza_bot').waitFor();
  assert.equal(await sheet.getByText('Who is hungry?').count(), 0);
  await fixture.screenshot(ann, 'bots-disclosed');
  await button(sheet, 'Close').click();
  await page.getByText('has no access to messages').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Make admin' }).click();
  await button(sheet, 'Make admin').click();
  await page.getByText('has access to messages').waitFor();
  await fixture.screenshot(ann, 'bots-members');
  await page.goBack();
  await ann.log.getByText(/can read all messages in this group/).waitFor();
  await fixture.screenshot(ann, 'bots-promoted');
}
