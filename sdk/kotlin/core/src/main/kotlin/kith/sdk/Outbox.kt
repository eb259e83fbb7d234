package kith.sdk

import com.google.protobuf.ByteString
import com.google.protobuf.MessageLite
import kith.api.v1.Api
import kith.api.v1.Content
import kith.api.v1.CreatePollRequest
import kith.api.v1.DeleteRequest
import kith.api.v1.EditRequest
import kith.api.v1.ForwardRequest
import kith.api.v1.GetThreadRequest
import kith.api.v1.MarkReadRequest
import kith.api.v1.Media
import kith.api.v1.MessageSent
import kith.api.v1.Method
import kith.api.v1.ReactRequest
import kith.api.v1.RevokeRequest
import kith.api.v1.SendRequest
import kith.sdk.stored.StoredCommand
import kith.sdk.stored.StoredUpload
import kotlin.time.Duration.Companion.milliseconds
import kotlinx.coroutines.Job
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.delay
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.flow.combine
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeoutOrNull

/**
 * A command in the [Outbox].
 *
 * @property id The request ID.
 * @property method The method's name, such as `Messages.Send`.
 * @property error The permanent error of a failed item.
 * @property progress The uploaded fraction of the item's file, from 0 to 1, or null if it has no file.
 */
data class OutboxItem(val id: String, val method: String, val chatId: Long?, val error: KithError?, val progress: Float?) {
    val status: MessageStatus get() = if (error == null) MessageStatus.PENDING else MessageStatus.FAILED
}

/**
 * A durable queue of commands. Each chat's commands are sent in order, one at a time, and take effect once despite lost
 * replies and restarts. A failed item stays until it is retried or discarded, and does not block later items.
 */
class Outbox internal constructor(private val client: KithClient) {
    private val entries = LinkedHashMap<String, Entry>()
    private val senders = HashMap<Long, Job>()
    private val itemsState = MutableStateFlow(emptyList<OutboxItem>())

    /** Also has the acknowledged messages that the cache lacks. */
    private val unsettled = MutableStateFlow(emptyList<OutboxItem>())
    private var lastOrder = 0L

    /** The encrypted chats that have refused their next item, until their status changes. */
    private val blockedChats = HashSet<Long>()

    /** The pending and failed items, oldest first. */
    val items: StateFlow<List<OutboxItem>> = itemsState.asStateFlow()

    /** Queues a command, and returns its ID once it is stored. If it throws `storage` or `outbox_full`, nothing was queued. */
    suspend fun <Req : MessageLite> enqueue(method: Method<Req, *>, request: Req): String = client.perform { add(method, request) }

    /** Sends a failed item again. Ask the user before retrying an `expired` item, because it may take effect twice. */
    suspend fun retry(id: String): Unit = client.perform {
        val entry = entries[id]?.takeIf { it.item.error != null } ?: return@perform
        val command = entry.command.toBuilder().clearError().clearFirstSentAt().build()
        client.store.write(mapOf(Keys.OUTBOX + id to command.toRecord()))
        put(command)
        client.lifecycle.flush()
    }

    /** Removes an item. One that is already on its way to the server can still take effect. */
    suspend fun discard(id: String): Unit = client.perform {
        val command = entries[id]?.command ?: return@perform
        client.store.write(mapOf(Keys.OUTBOX + id to null))
        if (command.hasUpload() && next(command.chatId) === command) senders.remove(command.chatId)?.cancel()
        entries.remove(id)
        changed(command.chatId)
    }

    /**
     * Waits until no item is pending, however long the device is offline. Meanwhile, the client stays connected even in the
     * background. It throws if the client is signed out or closed.
     */
    suspend fun flush(): Unit = client.perform {
        val finished = combine(unsettled, client.status) { items, status ->
            val done = items.all { it.error != null }
            if (!done && status == Status.SIGNED_OUT) throw signedOut()
            if (!done) client.engine?.failure?.let { throw it }
            done
        }
        if (unsettled.value.any { it.error == null }) client.lifecycle.withConnection { finished.first { it } }
        client.store.flush()
    }

    internal fun add(method: Method<*, *>, request: MessageLite, upload: StoredUpload? = null): String {
        if (method.requestIdField == 0) throw KithError("invalid", "${method.name} has no request_id, so it cannot be queued")
        val encoded = EncodedRequest(method, withLastSeen(request))
        client.guard.checkCached(method.name, encoded.chatId)
        if (encoded.id in entries) throw KithError("conflict", "the outbox already has this request_id", "request_id_reused")
        val obsolete = when (request) {
            is MarkReadRequest -> earlierMarkers(request)
            is ReactRequest -> earlierReactions(request)
            else -> emptySet()
        }
        if (entries.size - acknowledged().size - obsolete.size >= MAX_ITEMS) {
            throw KithError(KithError.OUTBOX_FULL, "the outbox is full", params = mapOf("limit" to "$MAX_ITEMS"))
        }
        lastOrder = maxOf(lastOrder + 1, client.options.clock()) // Also after the items that the first token may restore.
        val thread = client.threads[encoded.chatId]
        val command = StoredCommand.newBuilder().setId(encoded.id).setOrder(lastOrder).setChatId(encoded.chatId)
            .setMethod(method.name).setHttpOnly(method.isHttpOnly).setRequest(ByteString.copyFrom(encoded.bytes))
            .setEpoch(client.epoch).setRootChat(thread?.chatId ?: 0).setRootSeq(thread?.root ?: 0)
            .setQueuedAt(client.options.clock()).also { if (upload != null) it.upload = upload }.build()
        client.store.write(obsolete.associate { Keys.OUTBOX + it to null } + (Keys.OUTBOX + command.id to command.toRecord()))
        entries.keys.removeAll(obsolete)
        put(command)
        client.lifecycle.flush()
        return command.id
    }

    /** Whether the items must wait for a sync, because their seqs come from a cache whose epoch is unknown. */
    internal val awaitsEpoch get() = client.epoch.isEmpty() && client.cache.position.syncToken.isNotEmpty()

    /** Gives the items without an epoch the one in which they were queued. */
    internal fun adoptEpoch(queuedIn: String) {
        for (id in entries.filterValues { it.command.epoch.isEmpty() }.keys) update(id) { epoch = queuedIn }
    }

    /** Loads the stored items, and moves unreadable ones out of the queue. */
    internal fun load() {
        val commands = ArrayList<StoredCommand>()
        for ((key, record) in client.store.read(Keys.OUTBOX)) {
            val command = StoredCommand.parser().parseRecord(record)
            if (command != null) {
                commands += command
                continue
            }
            client.store.flush(mapOf(key to null, Keys.UNREADABLE + key to record))
            client.options.report(KithError(KithError.STORAGE, "an outbox item is corrupt, and will not be sent"))
        }
        clear()
        commands.sortedBy { it.order }.forEach(::put)
        lastOrder = commands.maxOfOrNull { it.order } ?: 0
    }

    /** Aborts uploads and backoffs. Sending continues as soon as the client is connected. */
    internal fun restart() {
        for ((chatId, sender) in senders.toMap()) {
            sender.cancel()
            changed(chatId)
        }
    }

    /** Returns the user's queued reactions in a chat, by the seq of their message. */
    internal fun pendingReactions(chatId: Long): Map<Long, List<String>> =
        entries.values.filter { it.command.chatId == chatId && it.isWaiting }.mapNotNull { it.reaction }.associate { it.seq to it.emojiList }

    internal fun uploadOf(id: String): StoredUpload? = entries[id]?.command?.takeIf { it.hasUpload() }?.upload

    /** Fails a chat's pending items. */
    internal fun failAll(chatId: Long, cause: KithError) {
        senders.remove(chatId)?.cancel()
        for (id in entries.filterValues { it.command.chatId == chatId && it.isWaiting }.keys) update(id) { error = cause.toJson() }
        client.store.flush()
    }

    internal fun saveAll() {
        for ((id, entry) in entries) client.store.defer(Keys.OUTBOX + id) { entry.command }
    }

    internal fun clear() {
        for (entry in entries.values) client.changed(entry.command.chatId)
        entries.clear()
    }

    /** Returns the messages that the server has accepted. They stay until the cache has them, so that they never flicker. */
    internal fun acknowledged(): List<StoredCommand> = entries.values.map { it.command }.filter { it.seq > 0 }

    /** Removes acknowledged messages, and passes their IDs to the cached messages. */
    internal fun settle(commands: List<StoredCommand>) {
        for (command in commands.filterNot(::isAwaitingHistory)) {
            client.logOf(command.chatId)?.messages?.computeIfPresent(command.seq) { _, message -> message.copy(id = command.id) }
            remove(command)
        }
    }

    internal fun settleCached() = settle(acknowledged().filter { it.seq <= (client.logOf(it.chatId)?.through ?: 0) })

    internal fun publish() {
        itemsState.value = entries.values.filter { it.command.seq == 0L }.map { it.item }
        unsettled.value = entries.values.map { it.item }
    }

    /** Waits until the server has answered the items that are pending now, except for uploads, the items behind them and blocked chats. */
    internal suspend fun awaitReplies() {
        val queues = entries.values.filter { it.isWaiting && it.command.chatId !in blockedChats }.map { it.command }.groupBy { it.chatId }.values
        val ids = queues.flatMap { queue -> queue.takeWhile { !it.hasUpload() } }.map { it.id }
        items.first { ids.none { id -> entries[id]?.isWaiting == true } }
    }

    /**
     * Returns a chat's cached messages, followed by its queued ones. Events have no request ID, so a message that awaits
     * its reply is matched with the user's first equal message since it was sent.
     */
    internal fun withPending(chatId: Long, log: MessageLog?): List<Message> {
        val ids = HashMap<Long?, String>()
        val queued = ArrayList<Message>()
        for (entry in entries.values.filter { it.command.chatId == chatId }) {
            val message = entry.message ?: continue
            val inFlight = entry.isWaiting && entry.command.firstSentAt != 0L
            val candidates = if (inFlight) log?.messages?.tailMap(entry.command.head, false)?.values else null
            val sent = candidates?.find { it.seq !in ids && it.sender == client.userId && isSame(it.content, message.content) }
            if (sent != null) ids[sent.seq] = message.id else queued += message.copy(sender = client.userId)
        }
        val cached = log?.messages?.values.orEmpty().map { message -> ids[message.seq]?.let { message.copy(id = it) } ?: message }
        return withChanges(chatId, cached) + queued
    }

    /** Compares the parts of content that the server does not fill in. */
    private fun isSame(a: Content, b: Content) = a.typeCase == b.typeCase && a.plainText.text == b.plainText.text && a.fileRef == b.fileRef

    /**
     * Adds the user's read position to a new message. A request stays unchanged if the app has set the position or the request
     * ID, because the server rejects a repeated ID with another request.
     */
    private fun withLastSeen(request: MessageLite): MessageLite = when {
        request is SendRequest && request.lastSeenSeq == 0L && request.requestId.isEmpty() ->
            request.toBuilder().setLastSeenSeq(lastSeen(request.conversationId)).build()
        request is ForwardRequest && request.lastSeenSeq == 0L && request.requestId.isEmpty() ->
            request.toBuilder().setLastSeenSeq(lastSeen(request.toConversationId)).build()
        request is CreatePollRequest && request.lastSeenSeq == 0L && request.requestId.isEmpty() ->
            request.toBuilder().setLastSeenSeq(lastSeen(request.conversationId)).build()
        else -> request
    }

    private fun lastSeen(chatId: Long) = client.cache[chatId]?.dialog?.state?.read ?: client.threads[chatId]?.lastMarker ?: 0L

    /** Applies the user's queued edits and deletions to a chat's messages. */
    private fun withChanges(chatId: Long, messages: List<Message>): List<Message> {
        val waiting = entries.values.filter { it.command.chatId == chatId && it.isWaiting }
        val deleted = waiting.flatMap { it.deletedSeqs }.toSet()
        val edits = waiting.mapNotNull { it.edit }.filter { it.hasContent() }.associate { it.seq to it.content }
        return messages.filter { it.seq !in deleted }.map { message ->
            edits[message.seq]?.let { message.copy(body = message.body.toBuilder().setContent(it).build()) } ?: message
        }
    }

    private fun isReply(command: StoredCommand) = command.method == SEND && SendRequest.parseFrom(command.request).hasReply()

    private fun earlierMarkers(request: MarkReadRequest) = entries.filterValues {
        it.command.method == MARK_READ && it.command.chatId == request.conversationId &&
            MarkReadRequest.parseFrom(it.command.request).seq <= request.seq
    }.keys

    /** A request that may be in flight is kept, so that it cannot overtake the new one. */
    private fun earlierReactions(request: ReactRequest) = entries.filterValues {
        it.command.chatId == request.conversationId && it.reaction?.seq == request.seq && (!it.isWaiting || it.command.firstSentAt == 0L)
    }.keys

    private fun applyReaction(request: ReactRequest) {
        client.logOf(request.conversationId)?.reactions?.setMine(request.seq, request.emojiList, client.userId)
        client.logChanged(request.conversationId)
    }

    private fun next(chatId: Long) = entries.values.find { it.command.chatId == chatId && it.isWaiting }?.command

    private suspend fun sendAll(chatId: Long) {
        val backoff = Backoff(client.options)
        while (true) {
            client.status.first { it == Status.ONLINE || it in CONNECTED && !awaitsEpoch }
            val command = next(chatId)?.takeIf { client.engine?.failure == null } ?: break
            val revision = client.engine?.revision?.value
            try {
                if (command.firstSentAt == 0L) prepare(command)
                send(entries[command.id]?.command ?: continue)
                backoff.reset()
            } catch (e: KithError) {
                currentCoroutineContext().ensureActive() // After a restart, another sender has taken over.
                if (e.isUnreachable && !client.hasUnavailableChats.value) client.sync.request()
                when {
                    e.code == KithError.OFFLINE && client.status.value !in CONNECTED -> continue // The connection has its own backoff.
                    client.engine?.failure != null -> break // A client that can open the encryption store sends the item.
                    e.code == KithError.BLOCKED -> awaitUnblocked(command, revision, backoff)
                    e.retryable || e.code == KithError.UNAUTHORIZED -> backoff.pause()
                    command.method == MARK_READ || command.method == MARK_THREAD_READ -> remove(command)
                    command.method == REACT && e.code == "not_found" -> remove(command) // The message was deleted.
                    e.reason in TARGET_DELETED && isReply(entries[command.id]?.command ?: continue) -> update(command.id) {
                        request = SendRequest.parseFrom(request).toBuilder().clearReply().build().toByteString() // Send it without the quote.
                    }
                    else -> update(command.id) { error = e.toJson() }
                }
            }
        }
        senders.remove(chatId)
    }

    /** Waits until the engine's [revision] changes, or for a backoff. The command then never expires. */
    private suspend fun awaitUnblocked(command: StoredCommand, revision: Long?, backoff: Backoff) {
        if (!command.blocked) update(command.id) { blocked = true }
        blockedChats += command.chatId
        try {
            withTimeoutOrNull(backoff.nextDelay()) { client.engine?.revision?.first { it != revision } }
        } finally {
            blockedChats -= command.chatId
        }
    }

    /** Uploads the command's file, and records when the command is first sent. */
    private suspend fun prepare(command: StoredCommand) {
        client.guard.check(command.method, command.chatId)
        if (command.hasUpload()) {
            val send = SendRequest.parseFrom(command.request)
            val media = client.engine?.upload(command.id, command.chatId, command.upload, isMedia = !send.content.hasFile()) ?: uploadPlain(command)
            update(command.id) { request = send.toBuilder().setContent(send.content.withMedia(media)).build().toByteString() }
        }
        client.status.first { it in CONNECTED }
        update(command.id) { setFirstSentAt(client.options.clock()).setHead(headOf(command.chatId)) }
        client.store.flush() // If the storage is full, sending is what frees it.
    }

    private suspend fun uploadPlain(command: StoredCommand): Media {
        val ref = client.transfers.upload(command.upload, save = { update(command.id) { upload = it } }) { progress ->
            entries[command.id]?.let { it.item = it.item.copy(progress = progress) }
            client.changed(command.chatId)
        }
        return Media.newBuilder().setRef(ref).build()
    }

    private suspend fun send(command: StoredCommand) {
        if (client.options.clock() - command.firstSentAt > RETRY_WINDOW_MILLIS && command.method != MARK_READ && !command.blocked) {
            throw KithError(KithError.EXPIRED, "the request is too old to retry safely, and may have been sent")
        }
        client.guard.check(command.method, command.chatId)
        if (command.id !in entries) return
        if (headOf(command.chatId) < command.head) update(command.id) { head = headOf(command.chatId) } // The server was restored.
        val reply = transmit(command)
        if (command.method == REACT) applyReaction(ReactRequest.parseFrom(command.request))
        if (command.method == MARK_THREAD_READ) client.threads.invalidate(command.chatId)
        val sentSeq = if (command.method == SEND) Api.Messages.send().decode(reply).seq else 0
        if (sentSeq == 0L) return remove(command)
        update(command.id) { seq = sentSeq }
        acknowledged().dropLast(MAX_ITEMS).forEach(::remove)
        client.scope.launch {
            delay(EVENT_WAIT)
            if (command.id in entries) client.sync.request()
        }
    }

    /** Sends a command's request. If a restore has lost the command's thread but not its root, it opens the thread again. */
    private suspend fun transmit(command: StoredCommand): ByteArray {
        val request = withEpoch(command.method, command.request.toByteArray(), command.epoch)
        val error = try {
            return client.transmit(command.method, request, command.chatId, command.httpOnly)
        } catch (e: KithError) {
            e
        }
        if (command.rootSeq == 0L || command.epoch.isEmpty() || error.reason != "conversation_not_found") throw error
        val root = GetThreadRequest.newBuilder().setConversationId(command.rootChat).setSeq(command.rootSeq).setEpoch(command.epoch)
        try {
            client.callOnce(Api.Threads.open(), root.build())
        } catch (e: KithError) {
            throw if (e.retryable || e.reason == "message_lost") e else error
        }
        return client.transmit(command.method, request, command.chatId, command.httpOnly)
    }

    /** Whether an open timeline is about to load the message. A sync returns no messages of a new chat. */
    private fun isAwaitingHistory(command: StoredCommand): Boolean {
        val log = client.logOf(command.chatId) ?: return false
        return client.timelines.isOpen(command.chatId) && log.messages.isEmpty() && log.hasOlder && command.seq < log.from
    }

    private fun headOf(chatId: Long): Long {
        val cached = client.cache[chatId]?.let { maxOf(it.dialog.state.head, it.log.through) } ?: client.logOf(chatId)?.through ?: 0
        return maxOf(cached, entries.values.maxOfOrNull { if (it.command.chatId == chatId) it.command.seq else 0 } ?: 0)
    }

    /** Changes an item, unless it has been discarded. */
    private fun update(id: String, change: StoredCommand.Builder.() -> Unit) {
        val command = (entries[id] ?: return).command.toBuilder().apply(change).build()
        client.store.defer(Keys.OUTBOX + id) { command }
        put(command)
    }

    private fun put(command: StoredCommand) {
        entries[command.id] = Entry(command)
        changed(command.chatId)
    }

    private fun remove(command: StoredCommand) {
        entries.remove(command.id) ?: return
        client.store.defer(Keys.OUTBOX + command.id) { null }
        client.changed(command.chatId)
    }

    private fun changed(chatId: Long) {
        client.changed(chatId)
        if (senders[chatId]?.isActive != true) senders[chatId] = client.scope.launch { sendAll(chatId) }
    }

    private class Entry(val command: StoredCommand) {
        val isWaiting = command.error.isEmpty() && command.seq == 0L
        var item = OutboxItem(
            command.id,
            command.method,
            command.chatId.takeIf { it != 0L },
            if (command.error.isEmpty()) null else KithError.fromJson(command.error),
            if (!command.hasUpload()) null else if (command.firstSentAt == 0L) 0f else 1f,
        )
        val reaction = if (command.method == REACT) ReactRequest.parseFrom(command.request) else null
        val edit = if (command.method == "Messages.Edit") EditRequest.parseFrom(command.request) else null
        val deletedSeqs: List<Long> = when (command.method) {
            "Messages.Revoke" -> listOf(RevokeRequest.parseFrom(command.request).seq)
            "Messages.Delete" -> DeleteRequest.parseFrom(command.request).seqsList
            else -> emptyList()
        }
        val message = (if (command.method == SEND) SendRequest.parseFrom(command.request) else null)
            ?.takeUnless { it.content.custom.quiet }
            ?.let { MessageSent.newBuilder().setContent(it.content).setReplyTo(it.reply.seq).build() }
            ?.let { Message(command.id, command.chatId, null, "", command.queuedAt, it, item.status, item.error) }
    }

    companion object {
        /** Limits the pending and failed items, which are all kept in memory. Acknowledged messages do not count. */
        const val MAX_ITEMS = 1000

        /** The server remembers request IDs for at least 24 hours. */
        private const val RETRY_WINDOW_MILLIS = 23 * 3_600_000L

        /** How long to wait for a sent message's event before syncing. A large chat may send none. */
        private val EVENT_WAIT = 500.milliseconds
        private val CONNECTED = setOf(Status.SYNCING, Status.ONLINE)
        private val TARGET_DELETED = setOf("message_revoked", "message_not_found")
        private const val SEND = "Messages.Send"
        private const val REACT = "Reactions.React"
        private const val MARK_READ = "Receipts.MarkRead"
        private const val MARK_THREAD_READ = "Threads.MarkRead"
    }
}
