"""Extends aiogram_bot.py to call every supported method and to receive every kind of update.

aiogram validates each response and update against Telegram's schema. The script prints the name of each method that
succeeded and of each kind of update that it received, for comparison with the guide.
"""

import asyncio
from pathlib import Path

from aiogram import types
from aiogram.filters import Command
from aiogram_bot import InlineKeyboardBuilder, bot, dispatcher, main
from pydantic import BaseModel

MEDIA = Path(__file__).parents[3] / "internal/media/testdata"

# Telegram still sends these fields, but no longer documents them.
LEGACY_FIELDS = {"thumb", "can_send_media_messages", "new_chat_member", "new_chat_participant", "left_chat_participant"}


def check_fields(value):
    """Fails on unknown fields, which aiogram would accept. They reveal misspelled optional fields."""
    if isinstance(value, BaseModel):
        assert value.model_extra.keys() <= LEGACY_FIELDS, f"{type(value).__name__} has unknown fields: {value.model_extra}"
        value = [field for _, field in value]
    if isinstance(value, list):
        for item in value:
            check_fields(item)


@bot.session.middleware
async def record_method(make_request, bot, method):
    result = await make_request(bot, method)
    check_fields(result)
    print(method.__api_method__, flush=True)
    return result


@dispatcher.update.outer_middleware
async def record_update(handler, update, data):
    print(update.event_type, flush=True)
    return await handler(update, data)


@dispatcher.edited_message()
@dispatcher.channel_post()
@dispatcher.edited_channel_post()
async def acknowledge(message):
    await bot.get_chat(message.chat.id)
    await message.answer(f"Received {message.text}")


@dispatcher.chat_join_request()
async def decline(request):
    await request.decline()
    await request.answer(f"Declined {request.from_user.first_name}")


@dispatcher.inline_query()
async def search(query):
    content = types.InputTextMessageContent(message_text=query.query)
    await query.answer([types.InlineQueryResultArticle(id="1", title=query.query, input_message_content=content)])


@dispatcher.message(Command("profile"))
async def profile(message):
    await bot.set_my_name("Renamed")
    assert (await bot.get_my_name()).name == "Renamed"
    await bot.set_my_description("Tests everything")
    assert (await bot.get_my_description()).description == "Tests everything"
    await bot.set_my_short_description("Tests")
    assert (await bot.get_my_short_description()).short_description == "Tests"
    await bot.set_chat_menu_button(menu_button=types.MenuButtonCommands())
    assert isinstance(await bot.get_chat_menu_button(), types.MenuButtonCommands)
    assert [c.command for c in await bot.get_my_commands()] == ["quiz"]
    await bot.delete_my_commands()
    assert await bot.get_my_commands() == []
    assert (await bot.get_chat(message.chat.id)).first_name == message.from_user.first_name
    await message.from_user.get_profile_photos()
    await message.answer("Done /profile")


@dispatcher.message(Command("media"))
async def media(message):
    def file(name):
        return types.FSInputFile(MEDIA / name)

    photo = await message.reply_photo(file("lossy.webp"))
    assert (await photo.edit_caption(caption="<i>New</i>", parse_mode="HTML")).html_text == "<i>New</i>"
    keyboard = InlineKeyboardBuilder().button(text="Open", url="https://example.com/").as_markup()
    assert (await photo.edit_reply_markup(reply_markup=keyboard)).reply_markup.inline_keyboard[0][0].text == "Open"
    assert (await message.answer_video(file("video.mp4"))).video
    assert (await message.answer_animation(file("video.mp4"))).animation
    assert (await message.answer_audio(file("untagged.mp3"))).audio
    assert (await message.answer_voice(file("voice.mp3"))).voice
    assert (await message.answer_sticker(file("transparent.webp"))).sticker
    album = [types.InputMediaPhoto(media=photo.photo[-1].file_id), types.InputMediaVideo(media=file("video.mp4"))]
    assert len(await message.answer_media_group(album)) == 2
    await message.answer("Done /media")


@dispatcher.message(Command("messages"))
async def messages(message):
    await message.chat.do("typing")
    await bot.send_message_draft(chat_id=message.chat.id, draft_id=1, text="Thinking")
    await message.react([types.ReactionTypeEmoji(emoji="👍")])
    assert (await message.forward(message.chat.id)).forward_origin
    await message.copy_to(message.chat.id)
    assert (await message.answer_location(51.5, -0.25)).location.longitude == -0.25
    poll = await message.answer_poll("Tea?", ["Yes", "No"])
    assert (await bot.stop_poll(message.chat.id, poll.message_id)).is_closed
    await message.answer("Done /messages")


@dispatcher.message(Command("group"))
async def group(message):
    chat = message.chat
    await message.pin()
    assert (await bot.get_chat(chat.id)).pinned_message.text == "/group"
    await chat.unpin_message()
    assert await chat.get_member_count() == 2
    assert {type(m) for m in await chat.get_administrators()} == {types.ChatMemberOwner, types.ChatMemberAdministrator}
    assert (await chat.revoke_invite_link((await chat.create_invite_link()).invite_link)).is_revoked
    await chat.unban(message.from_user.id, only_if_banned=True)
    await message.answer("Done /group")
    await chat.leave()


async def run():
    await bot.set_webhook("http://127.0.0.1:1/")
    assert (await bot.get_webhook_info()).url == "http://127.0.0.1:1/"
    await bot.close()
    await bot.log_out()
    await main()


asyncio.run(run())
