"""An echo, moderator, quiz and shop bot, written with aiogram. See ../bots_test.go."""

import asyncio
import os
from datetime import timedelta

from aiogram import Bot, Dispatcher, F, types
from aiogram.client.session.aiohttp import AiohttpSession
from aiogram.client.telegram import TelegramAPIServer
from aiogram.filters import PROMOTED_TRANSITION, ChatMemberUpdatedFilter, Command, CommandStart
from aiogram.utils.keyboard import InlineKeyboardBuilder
from aiogram.webhook.aiohttp_server import SimpleRequestHandler
from aiohttp import web

bot = Bot(os.environ["BOT_TOKEN"], session=AiohttpSession(api=TelegramAPIServer.from_base(os.environ["KITH"])))
dispatcher = Dispatcher()


@dispatcher.my_chat_member(ChatMemberUpdatedFilter(PROMOTED_TRANSITION))
async def promoted(update):
    link = await update.chat.create_invite_link(creates_join_request=True)
    message = await update.answer(f"Join at {link.invite_link}")
    await message.pin()


@dispatcher.chat_join_request(F.invite_link.creator.id == bot.id)
async def approve(request):
    await request.approve()


@dispatcher.message(F.new_chat_members)
async def welcome(message):
    await message.answer(f"Welcome, {message.new_chat_members[0].first_name}")


@dispatcher.message(Command("ban"))
async def ban(message):
    if not isinstance(await message.chat.get_member(message.from_user.id), types.ChatMemberOwner):
        return message.answer("Only the owner can ban")
    await message.chat.ban(message.reply_to_message.from_user.id)
    await report_status(message.reply_to_message)


@dispatcher.message(F.chat.type == "supergroup", F.entities[...].type == "url")
async def mute(message):
    await message.delete()
    await message.chat.restrict(message.from_user.id, types.ChatPermissions(can_send_messages=False), until_date=timedelta(hours=1))
    await report_status(message)


async def report_status(message):
    member = await message.chat.get_member(message.from_user.id)
    await message.answer(member.user.first_name + " is " + member.status)


@dispatcher.message(Command("quiz"))
async def quiz(message):
    await message.answer("Choose a topic", reply_markup=InlineKeyboardBuilder().button(text="Math", callback_data="math").as_markup())


@dispatcher.callback_query(F.data == "math")
async def ask(query):
    await query.answer("Good luck")
    await query.message.edit_text("Topic: math")
    await query.message.answer_poll("2 + 2?", ["3", "4"], type="quiz", correct_option_ids=[1], is_anonymous=False)


@dispatcher.poll_answer()
async def answered(answer):
    await bot.send_message(answer.user.id, f"You chose {answer.option_ids[0]}")


@dispatcher.message(Command("buy"))
async def buy(message):
    await message.answer_invoice(
        "T-shirt", "Blue cotton", "shirt", "USD", [types.LabeledPrice(label="T-shirt", amount=2000)],
        provider_token=os.environ["PROVIDER_TOKEN"], need_shipping_address=True, is_flexible=True,
    )


@dispatcher.shipping_query()
async def shipping(query):
    await query.answer(True, [types.ShippingOption(id="post", title="Post", prices=[types.LabeledPrice(label="Post", amount=500)])])


@dispatcher.pre_checkout_query(F.invoice_payload == "shirt")
async def pre_checkout(query):
    await query.answer(True)


@dispatcher.message(F.successful_payment.as_("payment"))
async def paid(message, payment):
    await message.answer(f"Paid {payment.total_amount} {payment.currency}, shipping to {payment.order_info.shipping_address.city}")


@dispatcher.message(CommandStart())
async def start(message):
    # With a webhook, aiogram sends a returned method in its HTTP response, as a multipart form.
    return message.answer(f"Hello, *{message.from_user.first_name}*!", parse_mode="Markdown")


@dispatcher.message(F.document.as_("document"))
async def copy_document(message, document):
    data = await bot.download(document)
    await message.answer_document(types.BufferedInputFile(data.read(), f"copy of {document.file_name}"))


@dispatcher.message(F.chat.type == "private", ~F.text.startswith("/"))
async def echo(message):
    await message.send_copy(message.chat.id)


async def main():
    await bot.set_my_commands([types.BotCommand(command="quiz", description="Start a quiz")])
    secret = os.environ.get("WEBHOOK_SECRET")
    if not secret:
        await bot.delete_webhook()
        return await dispatcher.start_polling(bot)
    app = web.Application()
    SimpleRequestHandler(dispatcher, bot, handle_in_background=False, secret_token=secret).register(app, path="/")
    runner = web.AppRunner(app)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    await bot.set_webhook(f"http://127.0.0.1:{runner.addresses[0][1]}/", secret_token=secret)
    await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(main())
