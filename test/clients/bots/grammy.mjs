// An echo, moderator, quiz and shop bot, written with grammY. See ../bots_test.go.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { Bot, InlineKeyboard, InputFile, webhookCallback } from 'grammy';

const { KITH, BOT_TOKEN, PROVIDER_TOKEN, WEBHOOK_SECRET } = process.env;
const bot = new Bot(BOT_TOKEN, { client: { apiRoot: KITH } });

// Moderator
bot.on('my_chat_member', async (ctx) => {
  if (ctx.myChatMember.new_chat_member.status !== 'administrator') return;
  const link = await ctx.createChatInviteLink({ creates_join_request: true });
  const message = await ctx.reply(`Join at ${link.invite_link}`);
  await ctx.pinChatMessage(message.message_id);
});
bot.on('chat_join_request', (ctx) => ctx.approveChatJoinRequest(ctx.from.id));
bot.on('message:new_chat_members', (ctx) => ctx.reply(`Welcome, ${ctx.msg.new_chat_members[0].first_name}`));
bot.command('ban', async (ctx) => {
  if ((await ctx.getAuthor()).status !== 'creator') return ctx.reply('Only the owner can ban');
  const { id, first_name } = ctx.msg.reply_to_message.from;
  await ctx.banChatMember(id);
  await ctx.reply(`${first_name} is ${(await ctx.getChatMember(id)).status}`);
});
bot.chatType('supergroup').on('message::url', async (ctx) => {
  await ctx.deleteMessage();
  await ctx.restrictAuthor({ can_send_messages: false }, { until_date: ctx.msg.date + 3600 });
  await ctx.reply(`${ctx.from.first_name} is ${(await ctx.getAuthor()).status}`);
});

// Quiz
bot.command('quiz', (ctx) => ctx.reply('Choose a topic', { reply_markup: new InlineKeyboard().text('Math', 'math') }));
bot.callbackQuery('math', async (ctx) => {
  await ctx.answerCallbackQuery('Good luck');
  await ctx.editMessageText('Topic: math');
  await ctx.replyWithPoll('2 + 2?', ['3', '4'], { type: 'quiz', correct_option_ids: [1], is_anonymous: false });
});
bot.on('poll_answer', ({ api, pollAnswer }) => api.sendMessage(pollAnswer.user.id, `You chose ${pollAnswer.option_ids}`));

// Shop
bot.command('buy', (ctx) =>
  ctx.replyWithInvoice('T-shirt', 'Blue cotton', 'shirt', 'USD', [{ label: 'T-shirt', amount: 2000 }], {
    provider_token: PROVIDER_TOKEN,
    need_shipping_address: true,
    is_flexible: true,
  }),
);
bot.on('shipping_query', (ctx) =>
  ctx.answerShippingQuery(true, { shipping_options: [{ id: 'post', title: 'Post', prices: [{ label: 'Post', amount: 500 }] }] }),
);
bot.preCheckoutQuery('shirt', (ctx) => ctx.answerPreCheckoutQuery(true));
bot.on('message:successful_payment', (ctx) => {
  const { total_amount, currency, order_info } = ctx.msg.successful_payment;
  return ctx.reply(`Paid ${total_amount} ${currency}, shipping to ${order_info.shipping_address.city}`);
});

// Echo
bot.command('start', (ctx) => ctx.reply(`Hello, <b>${ctx.from.first_name}</b>!`, { parse_mode: 'HTML' }));
bot.on('message:photo', (ctx) => ctx.replyWithPhoto(ctx.msg.photo.at(-1).file_id, { caption: ctx.msg.caption }));
bot.on('message:document', async (ctx) => {
  const url = new URL(`${KITH}/file/bot${BOT_TOKEN}/${(await ctx.getFile()).file_path}`);
  await ctx.replyWithDocument(new InputFile(url, `copy of ${ctx.msg.document.file_name}`));
});
bot.chatType('private').on('message:text', (ctx) => ctx.reply(ctx.msg.text, { entities: ctx.msg.entities }));

await bot.api.setMyCommands([{ command: 'quiz', description: 'Start a quiz' }]);
if (WEBHOOK_SECRET) {
  const handler = webhookCallback(bot, 'http', { secretToken: WEBHOOK_SECRET, timeoutMilliseconds: Infinity });
  const server = createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  await bot.api.setWebhook(`http://127.0.0.1:${server.address().port}/`, { secret_token: WEBHOOK_SECRET });
} else {
  await bot.start();
}
