"""An echo, moderator, quiz and shop bot, written with python-telegram-bot. See ../bots_test.go."""

import os
import socket
from datetime import timedelta

from telegram import ChatMember, ChatPermissions, InlineKeyboardButton, InlineKeyboardMarkup, LabeledPrice, ShippingOption, Update, ext
from telegram.ext import filters

KITH = os.environ["KITH"]


async def promoted(update, context):
    if update.my_chat_member.new_chat_member.status == ChatMember.ADMINISTRATOR:
        chat = await context.bot.get_chat(update.effective_chat.id)
        link = await chat.create_invite_link(creates_join_request=True)
        message = await chat.send_message(f"Join at {link.invite_link}")
        await message.pin()


async def approve(update, _):
    await update.chat_join_request.approve()


async def welcome(update, _):
    await update.message.reply_text(f"Welcome, {update.message.new_chat_members[0].first_name}")


async def ban(update, _):
    if (await update.effective_chat.get_member(update.effective_user.id)).status != ChatMember.OWNER:
        return await update.message.reply_text("Only the owner can ban")
    await update.effective_chat.ban_member(update.message.reply_to_message.from_user.id)
    await report_status(update.message.reply_to_message)


async def mute(update, _):
    message = update.message
    await message.delete()
    await message.chat.restrict_member(message.from_user.id, ChatPermissions.no_permissions(), message.date + timedelta(hours=1))
    await report_status(message)


async def report_status(message):
    member = await message.chat.get_member(message.from_user.id)
    await message.chat.send_message(f"{member.user.first_name} is {member.status}")


async def quiz(update, _):
    keyboard = InlineKeyboardMarkup.from_button(InlineKeyboardButton("Math", callback_data="math"))
    await update.message.reply_text("Choose a topic", reply_markup=keyboard)


async def ask(update, _):
    await update.callback_query.answer("Good luck")
    await update.callback_query.edit_message_text("Topic: math")
    await update.effective_chat.send_poll("2 + 2?", ["3", "4"], type="quiz", correct_option_ids=[1], is_anonymous=False)


async def answered(update, _):
    await update.effective_user.send_message(f"You chose {update.poll_answer.option_ids[0]}")


async def buy(update, _):
    await update.message.reply_invoice(
        "T-shirt", "Blue cotton", "shirt", "USD", [LabeledPrice("T-shirt", 2000)],
        provider_token=os.environ["PROVIDER_TOKEN"], need_shipping_address=True, is_flexible=True,
    )


async def shipping(update, _):
    await update.shipping_query.answer(True, [ShippingOption("post", "Post", [LabeledPrice("Post", 500)])])


async def pre_checkout(update, _):
    await update.pre_checkout_query.answer(True)


async def paid(update, _):
    payment = update.message.successful_payment
    await update.message.reply_text(f"Paid {payment.total_amount} {payment.currency}, shipping to {payment.order_info.shipping_address.city}")


async def start(update, _):
    await update.message.reply_html(f"Hello, <b>{update.effective_user.first_name}</b>!")


async def copy_document(update, _):
    file = await update.message.document.get_file()
    await update.message.reply_document(bytes(await file.download_as_bytearray()), filename=f"copy of {update.message.document.file_name}")


async def echo(update, _):
    await update.message.copy(update.effective_chat.id)


async def set_commands(app):
    await app.bot.set_my_commands([("quiz", "Start a quiz")])


builder = ext.Application.builder().token(os.environ["BOT_TOKEN"]).base_url(f"{KITH}/bot").base_file_url(f"{KITH}/file/bot")
app = builder.post_init(set_commands).build()
app.add_handlers([
    ext.ChatMemberHandler(promoted),
    ext.ChatJoinRequestHandler(approve),
    ext.MessageHandler(filters.StatusUpdate.NEW_CHAT_MEMBERS, welcome),
    ext.CommandHandler("ban", ban),
    ext.MessageHandler(filters.ChatType.GROUPS & filters.Entity("url"), mute),
    ext.CommandHandler("quiz", quiz),
    ext.CallbackQueryHandler(ask, "math"),
    ext.PollAnswerHandler(answered),
    ext.CommandHandler("buy", buy),
    ext.ShippingQueryHandler(shipping),
    ext.PreCheckoutQueryHandler(pre_checkout),
    ext.MessageHandler(filters.SUCCESSFUL_PAYMENT, paid),
    ext.CommandHandler("start", start),
    ext.MessageHandler(filters.Document.ALL, copy_document),
    ext.MessageHandler(filters.ChatType.PRIVATE, echo),
])
if secret := os.environ.get("WEBHOOK_SECRET"):
    listener = socket.create_server(("127.0.0.1", 0))
    listener.setblocking(False)
    # Despite its name, "unix" accepts any listening socket.
    app.run_webhook(unix=listener, webhook_url=f"http://127.0.0.1:{listener.getsockname()[1]}/", secret_token=secret)
else:
    app.run_polling(allowed_updates=Update.ALL_TYPES)
