package kith.sdk

import kith.api.v1.CallRecord
import kith.api.v1.Conversation
import kith.api.v1.DialogItem
import kith.api.v1.DialogState
import kith.api.v1.Event
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_EDITED
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_SENT
import kith.api.v1.EventType.EVENT_TYPE_STUB
import kith.api.v1.MessageEdited
import kith.api.v1.MessageSent
import kith.api.v1.PersonItem
import kith.api.v1.Side
import kith.api.v1.SyncedDialog
import kith.engine.v1.ChatUpdate
import kith.sdk.stored.StoredChat

/** A chat's list entry and messages. They have separate positions, because a sync's state can be newer than its events. */
internal class CachedChat(synced: SyncedDialog, private val me: String) {
    val id = synced.dialog.conversationId
    var dialog: DialogItem = synced.dialog
        private set
    var log = logOf(synced)
        private set
    var peer: PersonItem? = null

    /** Whether the chat comes from the encryption engine, because the server does not list it. */
    var isLocal = false
    private var snapshot: Chat? = null

    /** The seq of the last message that an incremental sync returned. A new chat has no events, so the [log] may lack it. */
    var lastSynced = 0L

    val activeAt get() = if (dialog.state.hasLast()) dialog.state.last.at else dialog.joinedAt

    /** Whether a stranger has opened the chat without writing. As in `Dialogs.List`, the user does not see it. */
    val isEmptyRequest get() = dialog.side == Side.ASKED && !dialog.state.hasLast()

    fun toChat(): Chat = snapshot?.takeIf { it.dialog === dialog && it.peer === peer }
        ?: Chat(dialog, peer, dialog.state.last.toMessage(id)?.let(::withReceipt)).also { snapshot = it }

    fun withReceipt(message: Message): Message = when {
        message.seq == null || message.sender != me -> message
        message.seq <= dialog.state.peerRead -> message.copy(receipt = Receipt.READ)
        message.seq <= dialog.state.peerDelivered -> message.copy(receipt = Receipt.DELIVERED)
        else -> message.copy(receipt = Receipt.SENT)
    }

    /** Returns the seq to report as delivered, or null. A full sync does not count, because it would take a request for each chat. */
    fun unreportedDelivery(): Long? {
        if (dialog.info.type != Conversation.Type.DIRECT || dialog.side == Side.ASKED) return null
        return maxOf(lastSynced, log.messages.lastEntry()?.key ?: 0L).takeIf { it > maxOf(dialog.state.delivered, dialog.state.read) }
    }

    fun applySync(synced: SyncedDialog) {
        val read = dialog.state.read
        dialog = synced.dialog
        if (synced.reset || (synced.more && startOf(synced) > log.through)) log = logOf(synced)
        synced.eventsList.forEach(log::apply)
        log.advanceTo(synced.through)
        if (synced.hiddenCount > 0) log.change(deletion(synced.hiddenList.toSet()::contains))
        markRead(read) // The marker may still be in the outbox.
    }

    /** Applies a live event. It returns false if a sync must supply the event, because it is incomplete or follows a gap. */
    fun applyLive(event: Event): Boolean {
        if (!isComplete(event)) return event.seq <= log.through
        if (log.through + 1 >= event.firstSeq) log.apply(event)
        if (dialog.state.head + 1 in event.firstSeq..event.seq) {
            updateState { head = event.seq }
            if (event.eventType == EVENT_TYPE_MESSAGE_SENT) countMessage(event)
            changeOf(event)?.let(::changeLast)
        }
        return minOf(log.through, dialog.state.head) >= event.seq
    }

    fun change(change: Change) {
        log.change(change)
        changeLast(change)
    }

    fun markRead(seq: Long) {
        if (seq <= dialog.state.read) return
        updateState {
            read = seq
            // If some later messages are not cached, the next sync corrects the count.
            if (seq >= last.seq) {
                unread = 0
            } else if (log.from <= seq + 1 && log.through >= head) {
                unread = log.messages.subMap(seq, false, head, true).values.count(::canBeUnread)
            }
            mentions = minOf(mentions, unread)
        }
    }

    /** Deletes the disappearing messages that are due, and returns whether there were any. */
    fun expire(now: Long): Boolean {
        val due = HashSet<Long>()
        for (message in log.messages.values + listOfNotNull(toChat().lastMessage)) {
            val ageSeconds = (now - message.at) / 1000
            if (message.body.autoDeleteSeconds in 1..ageSeconds) due += message.seq!!
            if (message.body.replied.autoDeleteSeconds in 1..ageSeconds) due += message.body.replyTo // A quote is older than its reply.
        }
        if (due.isNotEmpty()) change(deletion(due::contains))
        return due.isNotEmpty()
    }

    fun updateState(update: DialogState.Builder.() -> Unit) {
        dialog = dialog.toBuilder().setState(dialog.state.toBuilder().apply(update)).build()
    }

    /** Drops the messages in memory. An open timeline loads them again. */
    fun reload(through: Long = log.through) {
        log = MessageLog(id, through)
    }

    fun markUnencrypted() {
        if (dialog.hasInfo()) dialog = dialog.toBuilder().setInfo(dialog.info.toBuilder().clearEncrypted()).build()
    }

    /** Replaces the last message and the draft, which the server cannot read in an encrypted chat. */
    fun applyDecrypted(update: ChatUpdate) {
        dialog = dialog.withDecrypted(update)
    }

    /** Returns the stored form without any message or draft. */
    fun toStoredWithoutContent(): StoredChat {
        val synced = SyncedDialog.newBuilder().setDialog(dialog.withDecrypted(ChatUpdate.getDefaultInstance()))
            .setThrough(log.through).setMore(log.through > 0)
        return StoredChat.newBuilder().setSynced(synced).also { if (peer != null) it.peer = peer }.build()
    }

    /** Returns the stored form, with up to [limit] of the latest messages. */
    fun toStored(limit: Int): StoredChat {
        // Posts are not stored, because a reader can lose access to them without an event.
        val hasPosts = dialog.info.type == Conversation.Type.TRIBE || dialog.info.type == Conversation.Type.PAGE
        val messages = log.messages.descendingMap().values.take(if (hasPosts) 0 else limit).asReversed()
        val events = messages.map { it.toEvent() }
        val synced = SyncedDialog.newBuilder().setDialog(dialog).addAllEvents(events).setThrough(log.through)
            .setMore(log.hasOlder || events.size < log.messages.size)
        val stored = StoredChat.newBuilder().setSynced(synced)
            .addAllReactions(messages.filter { it.reactions.isNotEmpty() }.map { it.storedReactions() })
            .addAllFreshReactions(events.map { it.seq }.filter(log.reactions::isFresh))
        if (peer != null) stored.setPeer(peer)
        return stored.build()
    }

    private fun DialogItem.withDecrypted(update: ChatUpdate): DialogItem {
        val nextState = state.toBuilder().apply { if (update.hasLast()) last = update.last else clearLast() }
        val nextSettings = settings.toBuilder().apply { if (update.hasDraft()) draft = update.draft else clearDraft() }
        return toBuilder().setState(nextState).setSettings(nextSettings).build()
    }

    private fun countMessage(event: Event) = updateState {
        if (event.by == me && unread == 0) read = event.seq // If it marks others as read, the server sends ReadMoved instead.
        val message = event.toMessage(id) ?: return@updateState
        last = event
        deleted = false
        if (message.sender == me) {
            if (dialog.info.slowModeSeconds > 0) slowModeUntil = event.at + dialog.info.slowModeSeconds * 1000L
            if (requestMessagesLeft > 0) requestMessagesLeft--
        }
        if (event.seq > read && canBeUnread(message)) {
            unread = minOf(unread + 1, MAX_UNREAD)
            if (mentionsMe(message.body)) mentions = minOf(mentions + 1, MAX_UNREAD)
        }
    }

    private fun changeLast(change: Change) {
        val old = dialog.state.last.toMessage(id) ?: return
        val next = change(old) ?: log.messages.lowerEntry(old.seq!!)?.value
        if (next !== old) updateState { if (next == null) clearLast() else setLast(next.toEvent()) }
    }

    private fun canBeUnread(message: Message) =
        message.sender != me && (!message.content.hasCall() || message.content.call.outcome in MISSED_CALL)

    private fun mentionsMe(body: MessageSent): Boolean {
        val inGroup = dialog.info.type == Conversation.Type.GROUP
        if (inGroup && body.repliedBy == me && (!body.hasGenerated() || body.generated.agent)) return true
        return !body.hasForwarded() &&
            body.content.plainText.entitiesList.any { (it.type == "mention" && it.value == me) || (inGroup && it.type == "mention_all") }
    }

    /** Live events omit the parts that any member may not read. */
    private fun isComplete(event: Event) = when (event.eventType) {
        EVENT_TYPE_STUB -> false
        EVENT_TYPE_MESSAGE_EDITED -> MessageEdited.parseFrom(event.body).hasMessage()
        EVENT_TYPE_MESSAGE_SENT -> MessageSent.parseFrom(event.body).let { it.replyTo == 0L || it.hasReplied() }
        else -> true
    }

    private fun logOf(synced: SyncedDialog) = MessageLog(id, startOf(synced)).also {
        synced.eventsList.forEach(it::apply)
        it.advanceTo(synced.through)
    }

    private fun startOf(synced: SyncedDialog) = synced.eventsList.firstOrNull()?.let { it.firstSeq - 1 } ?: synced.through

    companion object {
        /** The server's counts stop here. */
        private const val MAX_UNREAD = 9999
        private val MISSED_CALL = setOf(CallRecord.Outcome.MISSED, CallRecord.Outcome.CANCELED, CallRecord.Outcome.BUSY)

        fun fromStored(stored: StoredChat, me: String) = CachedChat(stored.synced, me).apply {
            log.hasOlder = stored.synced.more
            peer = stored.peer.takeIf { stored.hasPeer() }
            stored.reactionsList.forEach(log.reactions::set)
            for (seq in log.messages.keys - stored.freshReactionsList.toSet()) log.reactions.invalidate(seq)
        }
    }
}
