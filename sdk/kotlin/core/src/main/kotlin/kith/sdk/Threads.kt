package kith.sdk

import io.github.centrifugal.centrifuge.internal.protocol.Protocol.SubscribeRequest
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.SubscribeResult
import kith.api.v1.Api
import kith.api.v1.Event
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_SENT
import kith.api.v1.GetThreadRequest
import kith.api.v1.ListThreadsRequest
import kith.api.v1.MarkThreadReadRequest
import kith.api.v1.ThreadItem
import kotlin.time.Duration.Companion.milliseconds
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow

/** The threads that have been opened, and the watched thread lists. A sync covers neither. */
internal class Threads(private val client: KithClient) {
    private val byId = HashMap<Long, OpenedThread>()

    /** The refresh requests of each collected list, with its chat. */
    private val lists = HashMap<Channel<Unit>, Long>()

    operator fun get(threadId: Long) = byId[threadId]

    suspend fun open(chatId: Long, seq: Long): Long {
        val request = GetThreadRequest.newBuilder().setConversationId(chatId).setSeq(seq).build()
        val id = client.call(Api.Threads.open(), request).thread.threadId
        byId.getOrPut(id) { OpenedThread(client, id, chatId, seq) }
        return id
    }

    /** Refreshes a chat's thread lists, or all lists if [chatId] is null. */
    fun invalidate(chatId: Long?) {
        for ((requests, id) in lists) if (chatId == null || id == chatId) requests.trySend(Unit)
    }

    fun clear() = byId.values.forEach(OpenedThread::reset)

    /** Forgets the read markers, whose seqs a restored server may reuse. */
    fun forgetMarkers() = byId.values.forEach { it.lastMarker = 0 }

    fun watch(chatId: Long): Flow<List<ThreadItem>> = flow {
        val requests = Channel<Unit>(Channel.CONFLATED)
        lists[requests] = chatId
        try {
            while (true) {
                emit(fetch(chatId))
                delay(MIN_INTERVAL)
                requests.receive()
            }
        } finally {
            lists -= requests
        }
    }

    /** Returns an empty list if the user has lost access. */
    private suspend fun fetch(chatId: Long): List<ThreadItem> {
        val backoff = Backoff(client.options)
        while (true) {
            client.awaitOnline()
            try {
                return client.callOnce(Api.Threads.list(), ListThreadsRequest.newBuilder().setConversationId(chatId).build()).threadsList
            } catch (e: KithError) {
                if (!e.retryable) return emptyList()
                backoff.pause()
            }
        }
    }

    private companion object {
        /** Keeps other users' replies from using more than a tenth of the default rate limit. */
        val MIN_INTERVAL = 500.milliseconds
    }
}

/** A thread's replies. They are kept only while a timeline is open, and its subscription delivers every change. */
internal class OpenedThread(private val client: KithClient, private val id: Long, val chatId: Long, val root: Long) : Connection.Recovery {
    var log = MessageLog(id, 0)
        private set

    /** The epoch of the subscription that [log] follows, or empty. */
    private var epoch = ""

    /** The events that have overtaken the subscribe reply, or null if no reply is expected. */
    private var early: MutableList<Event>? = null

    /** The last read marker that was queued. */
    var lastMarker = 0L

    override fun prepare(request: SubscribeRequest.Builder) {
        early = ArrayList()
        request.setRecover(epoch.isNotEmpty()).setEpoch(epoch).setOffset(log.through)
    }

    override fun onSubscribed(result: SubscribeResult) {
        if (!result.recovered) log = MessageLog(id, result.offset)
        epoch = result.epoch
        val events = early.orEmpty()
        early = null
        events.forEach(::onEvent)
        client.timelines.invalidateStreams(id)
        client.changed(id)
    }

    /** Drops the replies, after the timeline has closed or the user has lost access. */
    override fun reset() {
        log = MessageLog(id, 0)
        epoch = ""
        client.timelines.invalidateStreams(id)
        client.changed(id)
    }

    fun onEvent(event: Event) {
        if (early?.add(event) == true) return
        log.apply(event)
        if (event.eventType == EVENT_TYPE_MESSAGE_SENT) log.trim(Timeline.MAX_MESSAGES)
        client.changed(id)
        client.emit(KithEvent(id, event))
    }

    fun markRead() {
        if (log.through <= lastMarker) return
        val request = MarkThreadReadRequest.newBuilder().setConversationId(chatId).setSeq(root).setThrough(log.through)
        client.outbox.add(Api.Threads.markRead(), request.build())
        lastMarker = log.through
    }
}
