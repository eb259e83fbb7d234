package kith.sdk

import java.util.TreeMap
import kith.api.v1.Event
import kith.api.v1.EventType.EVENT_TYPE_MESSAGES_EXPIRED
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_EDITED
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_REVOKED
import kith.api.v1.EventType.EVENT_TYPE_REACTED
import kith.api.v1.HistoryResponse
import kith.api.v1.MessageEdited
import kith.api.v1.MessageRevoked
import kith.api.v1.MessageSent
import kith.api.v1.MessagesExpired
import kith.api.v1.Reacted
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock

/** Returns a message after an edit or a deletion, or null if it is gone. It returns the same object if nothing changed. */
internal typealias Change = (Message) -> Message?

/** A chat's latest messages. It has every visible message from [from] to [through], and no others. */
internal class MessageLog(private val chatId: Long, through: Long) {
    val messages = TreeMap<Long, Message>()
    val reactions = LogReactions(messages)
    var from = through + 1
        private set
    var through = through
        private set
    var hasOlder = through > 0

    /** Allows one history request at a time. */
    private val loading = Mutex()

    /** The changes since the history request began. Its response may predate them. */
    private var changesWhileLoading: MutableList<Change>? = null

    /** Applies the next event, unless it was applied before. The caller ensures that no event is skipped. */
    fun apply(event: Event) {
        if (event.seq <= through) return
        through = event.seq
        event.toMessage(chatId)?.let { messages[event.seq] = it }
        changeOf(event)?.let(::change)
        if (event.eventType == EVENT_TYPE_REACTED) reactions.invalidate(Reacted.parseFrom(event.body).seq)
    }

    fun advanceTo(seq: Long) {
        through = maxOf(through, seq)
    }

    fun change(change: Change) {
        changesWhileLoading?.add(change)
        val entries = messages.entries.iterator()
        for (entry in entries) change(entry.value)?.let(entry::setValue) ?: entries.remove()
        reactions.prune()
    }

    /** Drops the oldest messages beyond [limit]. */
    fun trim(limit: Int) {
        while (messages.size > limit) {
            from = messages.pollFirstEntry().key + 1
            hasOlder = true
        }
        reactions.prune()
    }

    /** Adds the page before [from], and returns the number of messages added. */
    suspend fun loadOlder(fetch: suspend (before: Long) -> HistoryResponse): Int = loading.withLock {
        if (!hasOlder) return 0
        val before = from
        val changes = ArrayList<Change>().also { changesWhileLoading = it }
        val page = try {
            fetch(before)
        } finally {
            changesWhileLoading = null
        }
        if (from != before) return 0 // The log was trimmed, so the page would leave a gap.
        val older = page.eventsList.mapNotNull { changes.fold(it.toMessage(chatId)) { message, change -> message?.let(change) } }
        older.associateByTo(messages) { it.seq!! }
        for (message in older) reactions.invalidate(message.seq!!)
        from = page.eventsList.firstOrNull()?.firstSeq ?: from
        hasOlder = page.moreBefore && from < before
        older.size
    }
}

/** Returns what an event does to earlier messages, if anything. */
internal fun changeOf(event: Event): Change? = when (event.eventType) {
    EVENT_TYPE_MESSAGE_EDITED -> MessageEdited.parseFrom(event.body).takeIf { it.hasMessage() }?.let { edit(it.seq, it.message) }
    EVENT_TYPE_MESSAGE_REVOKED -> MessageRevoked.parseFrom(event.body).let { revoked -> deletion { it == revoked.seq } }
    EVENT_TYPE_MESSAGES_EXPIRED -> MessagesExpired.parseFrom(event.body).let { range -> deletion { it in range.from..range.through } }
    else -> null
}

/** Deletes the matching messages and their quotes. */
internal fun deletion(isGone: (seq: Long) -> Boolean): Change = {
    when {
        isGone(it.seq!!) -> null
        it.body.hasReplied() && isGone(it.body.replyTo) -> it.copy(body = it.body.toBuilder().clearReplied().clearRepliedBy().build())
        else -> it
    }
}

private fun edit(seq: Long, edited: MessageSent): Change {
    if (edited.revoked) return deletion { it == seq }
    val unquoted = edited.toBuilder().clearReplied().build()
    return {
        when {
            it.seq == seq && it.body.hasReplied() ->
                it.copy(body = edited.toBuilder().setReplied(it.body.replied).setRepliedBy(it.body.repliedBy).build())
            it.seq == seq -> it.copy(body = unquoted)
            it.body.replyTo == seq && it.body.hasReplied() -> it.copy(body = it.body.toBuilder().setReplied(unquoted).build())
            else -> it
        }
    }
}
