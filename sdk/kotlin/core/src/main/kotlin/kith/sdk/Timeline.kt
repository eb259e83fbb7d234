package kith.sdk

import java.io.Closeable
import kith.api.v1.Api
import kith.api.v1.ConfirmToolCallRequest
import kith.api.v1.Event
import kith.api.v1.HistoryRequest
import kith.api.v1.ListReactionsRequest
import kith.api.v1.MarkReadRequest
import kith.api.v1.MessageReactions
import kith.api.v1.StopAnswerRequest
import kotlin.time.Duration.Companion.milliseconds
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.Job
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.launch

/** The messages of a chat in [KithClient.chats], or of a thread. It loads the latest page by itself. Close it when the chat leaves the screen. */
class Timeline internal constructor(private val client: KithClient, val chatId: Long) : Closeable {
    private val messagesState = MutableStateFlow(emptyList<Message>())
    private val hasOlderState = MutableStateFlow(true)
    private val typingState = MutableStateFlow(emptySet<String>())
    private val typingTimers = HashMap<String, Job>()
    private var filling: Job? = null
    private var refreshing: Job? = null
    private var reactionsPerRequest = PAGE_SIZE
    internal val streamList = Streams(client, chatId)
    private val log get() = client.logOf(chatId)

    /** The sent messages, oldest first and without gaps, followed by the pending and failed ones. */
    val messages: StateFlow<List<Message>> = messagesState.asStateFlow()

    /** Whether [loadOlder] may find more messages. */
    val hasOlder: StateFlow<Boolean> = hasOlderState.asStateFlow()

    /** The IDs of the other users who are typing, recording or uploading. */
    val typing: StateFlow<Set<String>> = typingState.asStateFlow()

    /** The messages that are being streamed, oldest first. Show them after [messages]. */
    val streams: StateFlow<List<Stream>> = streamList.state.asStateFlow()

    /** Ends a stream that has [Stream.canStop]. It throws `offline` without a connection. */
    suspend fun stopStream(id: Long) {
        client.call(Api.Assistants.stop(), StopAnswerRequest.newBuilder().setConversationId(chatId).setQuestion(id).build())
    }

    /** Allows or declines a stream's waiting tool call, by its number. It throws `offline` without a connection. */
    suspend fun confirmToolCall(id: Long, call: Int, allow: Boolean) {
        val request = ConfirmToolCallRequest.newBuilder().setConversationId(chatId).setQuestion(id).setCall(call).setAllow(allow)
        client.call(Api.Assistants.confirm(), request.build())
    }

    /** Adds a page of older messages, if there are any. It throws `offline` without a connection. */
    suspend fun loadOlder(): Unit = client.perform {
        while (log?.hasOlder == true) {
            val added = client.lifecycle.withConnection { loadPage() }
            if (added > 0) break // A page can consist of deleted messages.
        }
    }

    /** Marks the timeline's messages as read. The unread count changes at once, and the outbox tells the server. */
    suspend fun markRead(): Unit = client.perform {
        client.threads[chatId]?.markRead()
        val chat = client.cache[chatId] ?: return@perform
        val state = chat.dialog.state
        val seq = chat.log.through
        if (seq <= state.read || (state.unread == 0 && state.last.seq <= state.read)) return@perform
        client.outbox.add(Api.Receipts.markRead(), MarkReadRequest.newBuilder().setConversationId(chatId).setSeq(seq).build())
        chat.markRead(seq)
        client.cache.changed(chat)
        client.store.flush()
    }

    /** Stops updating the timeline. Its pending messages are still sent. */
    override fun close() {
        client.scope.launch {
            filling?.cancel()
            refreshing?.cancel()
            streamList.stop()
            client.timelines.remove(this@Timeline)
        }
    }

    internal fun publish() {
        val chat = client.cache[chatId]
        val reactions = client.outbox.pendingReactions(chatId)
        messagesState.value = client.outbox.withPending(chatId, log).map {
            val message = chat?.withReceipt(it) ?: it
            val mine = it.seq?.let(reactions::get)
            if (mine == null) message else message.copy(reactions = message.reactions.withMine(mine, client.userId))
        }
        streamList.publish()
        hasOlderState.value = log?.hasOlder ?: false
        if (isShort() && filling?.isActive != true) filling = client.scope.launch { fill() }
        if (refreshing?.isActive != true && staleReactions().isNotEmpty()) refreshing = client.scope.launch { refreshReactions() }
    }

    internal fun setTyping(userId: String, active: Boolean) {
        typingTimers.remove(userId)?.cancel()
        if (active) {
            typingTimers[userId] = client.scope.launch {
                delay(TYPING_TTL)
                setTyping(userId, false)
            }
        }
        typingState.value = typingTimers.keys.toSet()
    }

    private fun isShort() = log?.let { it.hasOlder && it.messages.size < PAGE_SIZE } == true

    /** Waits until history can be loaded. The messages of an encrypted chat are on the device. */
    private suspend fun awaitSource() {
        if (client.cache[chatId]?.let(client.cache::isDecrypted) != true) client.awaitOnline()
    }

    private suspend fun fill() {
        val backoff = Backoff(client.options)
        while (true) {
            awaitSource()
            if (!isShort()) return
            try {
                loadPage()
            } catch (e: KithError) {
                if (!e.retryable) return client.options.report(e)
                backoff.pause()
            }
        }
    }

    private suspend fun loadPage(): Int {
        val log = log ?: return 0
        val request = HistoryRequest.newBuilder().setConversationId(chatId).setLimit(PAGE_SIZE)
        val added = log.loadOlder { client.callWithRetries(Api.Messages.history(), request.setBefore(it).build()) }
        client.logChanged(chatId)
        return added
    }

    private fun staleReactions() = log.takeUnless { client.cache[chatId]?.let(client.cache::isUnreadable) == true }?.reactions?.staleSeqs().orEmpty()

    private suspend fun refreshReactions() {
        val backoff = Backoff(client.options)
        while (true) {
            awaitSource()
            val log = log ?: return
            val seqs = staleReactions().take(reactionsPerRequest).ifEmpty { return }
            try {
                log.reactions.load(seqs) { fetchReactions(seqs) }
                client.logChanged(chatId)
                backoff.reset()
                delay(REACTIONS_INTERVAL)
            } catch (e: KithError) {
                if (!e.retryable) reactionsPerRequest = maxOf(1, seqs.size / 2) // The tenant's `history_page` may be smaller.
                backoff.pause()
            }
        }
    }

    private suspend fun fetchReactions(seqs: List<Long>): List<MessageReactions> = try {
        client.callOnce(Api.Reactions.list(), ListReactionsRequest.newBuilder().setConversationId(chatId).addAllSeqs(seqs).build()).messagesList
    } catch (e: KithError) {
        if (e.code in NO_ACCESS) emptyList() else throw e
    }

    companion object {
        /** When a message arrives, a timeline drops its oldest messages beyond this limit. [loadOlder] brings them back. */
        const val MAX_MESSAGES = 5000
        private const val PAGE_SIZE = 50
        private val TYPING_TTL = 6.seconds

        /** Keeps other users' reactions from using more than a tenth of the default rate limit. */
        private val REACTIONS_INTERVAL = 500.milliseconds
    }
}

/** The open timelines. It subscribes to threads, and to chats while they are large. */
internal class Timelines(private val client: KithClient) {
    private val open = LinkedHashSet<Timeline>()

    fun isOpen(chatId: Long) = open.any { it.chatId == chatId }

    fun add(timeline: Timeline) {
        open += timeline
        publish(setOf(timeline.chatId))
    }

    fun remove(timeline: Timeline) {
        if (!open.remove(timeline) || isOpen(timeline.chatId)) return
        client.connection.unwatch("c:${timeline.chatId}")
        client.cache[timeline.chatId]?.let(client.cache::changed)
        client.threads[timeline.chatId]?.reset()
    }

    fun publish(chatIds: Set<Long>) {
        for (timeline in open.filter { it.chatId in chatIds }) {
            timeline.publish()
            val channel = "c:${timeline.chatId}"
            val chat = client.cache[timeline.chatId]
            val thread = client.threads[timeline.chatId]
            if (thread != null) {
                client.connection.watch(channel, recovery = thread) { if (it.isNotEmpty()) client.sync.onEvent(channel, Event.parseFrom(it)) }
            } else if (chat == null) {
                client.connection.unwatch(channel)
            } else if (chat.dialog.info.large) {
                client.connection.watch(channel) {
                    if (it.isEmpty()) invalidateStreams(chat.id)
                    if (it.isEmpty()) client.sync.request() else client.sync.onEvent(channel, Event.parseFrom(it))
                }
            }
        }
    }

    fun onEvent(event: KithEvent) = open.filter { it.chatId == event.chatId }.forEach { it.streamList.onEvent(event) }

    /** Fetches a chat's streams again, or those of all chats if [chatId] is null. */
    fun invalidateStreams(chatId: Long?) = open.filter { chatId == null || it.chatId == chatId }.forEach { it.streamList.invalidate() }

    fun setTyping(chatId: Long?, userId: String, active: Boolean) {
        if (userId != client.userId) open.filter { it.chatId == chatId }.forEach { it.setTyping(userId, active) }
    }
}
