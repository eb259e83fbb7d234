package kith.sdk

import com.google.protobuf.MessageLite
import kith.api.v1.Content
import kith.api.v1.DialogItem
import kith.api.v1.Event
import kith.api.v1.EventType
import kith.api.v1.EventType.EVENT_TYPE_HOLE
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_SENT
import kith.api.v1.Events
import kith.api.v1.Hole
import kith.api.v1.Imported
import kith.api.v1.Media
import kith.api.v1.MessageSent
import kith.api.v1.PersonItem
import kith.api.v1.Side
import kith.api.v1.Text
import kith.api.v1.TextEntity

/** The state of a client. Stored chats are readable, and messages can be queued, before it is [ONLINE]. */
enum class Status {
    /** Not connected. This includes a client that has disconnected in the background. */
    CONNECTING,

    /** Connected, and fetching missed changes. */
    SYNCING,
    ONLINE,

    /** The client has stopped connecting. Close it, sign the user in, and open a new one. */
    SIGNED_OUT,
    CLOSED,
}

/**
 * An entry of the chat list.
 *
 * @property dialog The API's item, which has the chat's type and the user's settings.
 * @property peer The other user's card in a direct chat. Use [KithClient.watchUser] for their current presence.
 */
data class Chat(val dialog: DialogItem, val peer: PersonItem?, val lastMessage: Message?) {
    val id: Long get() = dialog.conversationId

    /** The group's name, or the other user's name or ID. It is empty for saved messages. */
    val title: String get() = dialog.info.name.ifEmpty { peer?.displayName.orEmpty() }.ifEmpty { dialog.peer }

    /** The number of unread messages, up to 9,999. */
    val unread: Int get() = dialog.state.unread
    val mentions: Int get() = dialog.state.mentions

    /** Whether the chat is end-to-end encrypted. Reading and sending its messages needs [KithOptions.encryption]. */
    val encrypted: Boolean get() = dialog.info.encrypted

    /** Whether the chat is a message request that the user can [accept][KithClient.accept] or [decline][KithClient.decline]. */
    val isRequest: Boolean get() = dialog.side == Side.ASKED

    /** The chat's ID in your app, such as `booking:1042`, or empty. */
    val externalId: String get() = dialog.info.details.externalId

    /** The kind of chat in your app, such as `booking`, or empty. Only your backend can set it. */
    val customType: String get() = dialog.info.details.customType

    /** Your app's data for the chat, or empty. */
    val metadata: String get() = dialog.info.details.metadata
}

enum class MessageStatus { PENDING, SENT, FAILED }

/** The progress of the user's own message. It stays [SENT], except in a direct chat where both users have read receipts on. */
enum class Receipt { SENT, DELIVERED, READ }

/**
 * A message in a [Timeline].
 *
 * @property id A key for a list view, which stays the same when a pending message is sent. For a pending or failed
 *   message, it is also the ID of its [OutboxItem].
 * @property seq The message's position in the chat, or null until it is sent.
 * @property at When the message was sent or queued, in Unix milliseconds.
 * @property body The API's message, which includes the quoted message and the time of the last edit.
 * @property error Why the message failed.
 * @property reactions The reactions in order of first use, including the user's queued ones. It is empty in [Chat.lastMessage].
 * @property receipt Null unless the message is the user's own, and has been sent.
 */
data class Message(
    val id: String,
    val chatId: Long,
    val seq: Long?,
    val sender: String,
    val at: Long,
    val body: MessageSent,
    val status: MessageStatus = MessageStatus.SENT,
    val error: KithError? = null,
    val reactions: List<Reaction> = emptyList(),
    val receipt: Receipt? = null,
) {
    /** The content. Its `typeCase` is `TYPE_NOT_SET` if the type is newer than this SDK. */
    val content: Content get() = body.content

    /** The text or caption. It is empty for other content. */
    val text: String get() = content.plainText.text

    /** Set for a message from another service, which a UI must label. If [sender] is empty, show its `authorName`. */
    val imported: Imported? get() = if (body.hasImported()) body.imported else null
}

/** A live event or signal. [chatId] is null if it is about the user. */
class KithEvent internal constructor(val chatId: Long?, val event: Event) {
    /** The event's type, or `UNRECOGNIZED` if it is newer than this SDK. */
    val type: EventType get() = event.eventType

    /** The decoded body, such as a [MessageSent], or null if the type is unknown. */
    val body: MessageLite? get() = Events.parse(event.type, event.body)
}

/** The name in the user's contacts, or else the profile's name, the username or the ID. */
val PersonItem.displayName: String
    get() = "${contactName.firstName} ${contactName.lastName}".ifBlank { "$firstName $lastName" }
        .ifBlank { username }.ifBlank { userId }.trim()

internal val Event.eventType: EventType get() = EventType.forNumber(type) ?: EventType.UNRECOGNIZED

/** The first seq that an event covers. Only a Hole covers more than one. */
internal val Event.firstSeq: Long get() = if (eventType == EVENT_TYPE_HOLE) Hole.parseFrom(body).from else seq

/** Returns the event's message, or null if it has none to display. */
internal fun Event.toMessage(chatId: Long): Message? {
    if (eventType != EVENT_TYPE_MESSAGE_SENT) return null
    val sent = MessageSent.parseFrom(body)
    if (sent.revoked || sent.content.custom.quiet || sent.content.encrypted.quiet) return null
    return Message("$chatId:$seq", chatId, seq, by, at, sent)
}

internal fun Message.toEvent(): Event = Event.newBuilder()
    .setType(EVENT_TYPE_MESSAGE_SENT.number).setSeq(seq ?: 0).setBy(sender).setAt(at).setBody(body.toByteString()).build()

internal fun textContent(text: String): Content = Content.newBuilder().setText(textOf(text)).build()

internal val Content.plainText: Text
    get() = when (typeCase) {
        Content.TypeCase.IMAGE -> textOf(image.caption, image.captionEntitiesList)
        Content.TypeCase.VIDEO -> textOf(video.caption, video.captionEntitiesList)
        Content.TypeCase.VOICE -> textOf(voice.caption, voice.captionEntitiesList)
        Content.TypeCase.FILE -> textOf(file.caption, file.captionEntitiesList)
        Content.TypeCase.ALBUM -> textOf(album.caption, album.captionEntitiesList)
        Content.TypeCase.POST -> post.text
        else -> text
    }

/** Replaces the text or caption, and keeps any media. */
internal fun Content.withText(text: String): Content = when (typeCase) {
    Content.TypeCase.TEXT -> toBuilder().setText(textOf(text))
    Content.TypeCase.IMAGE -> toBuilder().setImage(image.toBuilder().setCaption(text).clearCaptionEntities())
    Content.TypeCase.VIDEO -> toBuilder().setVideo(video.toBuilder().setCaption(text).clearCaptionEntities())
    Content.TypeCase.VOICE -> toBuilder().setVoice(voice.toBuilder().setCaption(text).clearCaptionEntities())
    Content.TypeCase.FILE -> toBuilder().setFile(file.toBuilder().setCaption(text).clearCaptionEntities())
    Content.TypeCase.ALBUM -> toBuilder().setAlbum(album.toBuilder().setCaption(text).clearCaptionEntities())
    Content.TypeCase.POST -> toBuilder().setPost(post.toBuilder().setText(textOf(text)))
    else -> throw KithError("invalid", "the message has no text or caption")
}.build()

private fun textOf(text: String, entities: List<TextEntity> = emptyList()): Text =
    Text.newBuilder().setText(text).addAllEntities(entities).build()

internal val Content.fileRef: String
    get() = image.media.ref.ifEmpty { video.media.ref }.ifEmpty { voice.media.ref }.ifEmpty { file.media.ref }

internal fun Content.withMedia(media: Media): Content = when (typeCase) {
    Content.TypeCase.IMAGE -> toBuilder().setImage(image.toBuilder().setMedia(media))
    Content.TypeCase.VIDEO -> toBuilder().setVideo(video.toBuilder().setMedia(media))
    Content.TypeCase.VOICE -> toBuilder().setVoice(voice.toBuilder().setMedia(media))
    Content.TypeCase.FILE -> toBuilder().setFile(file.toBuilder().setMedia(media))
    else -> throw KithError("invalid", "the content must be an image, a video, a voice message or a file")
}.build()
