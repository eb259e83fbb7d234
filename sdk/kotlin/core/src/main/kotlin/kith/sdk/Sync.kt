package kith.sdk

import kith.api.v1.Activity
import kith.api.v1.Api
import kith.api.v1.ContactChanged
import kith.api.v1.DeliveredMoved
import kith.api.v1.DialogState
import kith.api.v1.Event
import kith.api.v1.EventType.EVENT_TYPE_CONTACT_CHANGED
import kith.api.v1.EventType.EVENT_TYPE_DELIVERED_MOVED
import kith.api.v1.EventType.EVENT_TYPE_HOLE
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_EDITED
import kith.api.v1.EventType.EVENT_TYPE_MESSAGE_SENT
import kith.api.v1.EventType.EVENT_TYPE_OWN_RIGHTS_CHANGED
import kith.api.v1.EventType.EVENT_TYPE_REACTED
import kith.api.v1.EventType.EVENT_TYPE_REACTION_COUNTS_CHANGED
import kith.api.v1.EventType.EVENT_TYPE_READ_MOVED
import kith.api.v1.EventType.EVENT_TYPE_THREAD_CHANGED
import kith.api.v1.EventType.EVENT_TYPE_TYPED
import kith.api.v1.GetPeopleRequest
import kith.api.v1.MarkDeliveredRequest
import kith.api.v1.PersonItem
import kith.api.v1.ReactionCountsChanged
import kith.api.v1.ReadMoved
import kith.api.v1.SyncRequest
import kith.api.v1.SyncResponse
import kith.api.v1.Typed
import kotlin.time.Duration
import kotlin.time.Duration.Companion.milliseconds
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.Job
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeoutOrNull

/**
 * Keeps the cache up to date with `Dialogs.Sync` and live events. See docs/sync.md.
 *
 * A live event is applied only if it is complete and next in its log. A sync supplies all others, so one mechanism handles
 * gaps, reconnects and edits without content. Centrifuge's recovery is not used.
 */
internal class Sync(private val client: KithClient) : Connection.Listener {
    private val cache get() = client.cache
    private val requests = Channel<Unit>(Channel.CONFLATED)
    private val deliveries = Channel<Unit>(Channel.CONFLATED)
    private var job: Job? = null

    /** The chat events since the running sync began, or null between syncs. Its pages may predate them. */
    private var received: MutableList<Pair<Long, Event>>? = null

    /** The users whose cards have changed, or were unavailable. */
    private val stalePeers = HashSet<String>()

    /** Whether the latest sync skipped chats, because a part of the cluster is down. */
    val hasUnavailableChats = MutableStateFlow(false)

    /** Schedules a sync. Requests are coalesced. */
    fun request() {
        requests.trySend(Unit)
    }

    /** Schedules a delivery receipt if the chat needs one. */
    fun checkDelivery(chatId: Long) {
        if (cache[chatId]?.let(::unreportedDelivery) != null) deliveries.trySend(Unit)
    }

    override fun onConnected() {
        client.engine?.setConnected(true)
        client.guard.onConnected()
        client.threads.invalidate(null) // Signals are not recovered.
        client.setStatus(Status.SYNCING)
        client.timelines.invalidateStreams(null)
        job = client.scope.launch {
            launch { reportDeliveries() }
            if (!client.outbox.awaitsEpoch) withTimeoutOrNull(OUTBOX_WAIT) { client.outbox.awaitReplies() }
            run()
        }
        client.lifecycle.report()
    }

    override fun onDisconnected() {
        client.engine?.setConnected(false)
        job?.cancel()
        received = null
        client.setStatus(Status.CONNECTING)
    }

    override fun onHeartbeat() = client.lifecycle.report()

    /** The server announces each chat before its first event. That is news only if the chat is unknown, or no longer large. */
    override fun onSubscribed(channel: String) {
        val chat = chatIdOf(channel)?.let(cache::get)
        if (chat == null || chat.dialog.info.large) request()
    }

    override fun onUnsubscribed() = request()

    override fun onEvent(channel: String, event: Event) = receive(chatIdOf(channel), event, isSignal = false)

    override fun onSignal(event: Event) = receive(chatIdOf(event.channel), event, isSignal = true)

    /** Applies an event that has passed the encryption engine, or needs none. */
    fun dispatch(chatId: Long?, event: Event, isSignal: Boolean) = when {
        isSignal -> applySignal(chatId, event)
        chatId != null && isOpenThread(chatId) -> client.threads[chatId]!!.onEvent(event)
        else -> applyPublication(chatId, event)
    }

    private fun receive(chatId: Long?, event: Event, isSignal: Boolean) =
        client.engine?.onEvent(chatId, event, isSignal) ?: dispatch(chatId, event, isSignal)

    private fun applyPublication(chatId: Long?, event: Event) {
        if (chatId != null && cache[chatId]?.isLocal == true) {
            apply(chatId, event)
        } else if (chatId != null) {
            received?.let { if (it.size < MAX_RECEIVED) it += chatId to event else request() }
            // Until the first sync, the cache may be from before a restore, when the same seqs were other events.
            if (client.status.value == Status.ONLINE && !apply(chatId, event)) request()
        }
        when (event.eventType) {
            EVENT_TYPE_MESSAGE_SENT -> client.timelines.setTyping(chatId, event.by, false)
            EVENT_TYPE_MESSAGE_EDITED, EVENT_TYPE_REACTED, EVENT_TYPE_HOLE -> {}
            EVENT_TYPE_CONTACT_CHANGED -> {
                val userId = ContactChanged.parseFrom(event.body).userId
                stalePeers += cache.chats.map { it.dialog.peer }.filter { userId.isEmpty() || it == userId }
                request()
            }
            else -> { // Any other event may affect the chat list or a thread list, including one of an unknown type.
                request()
                client.threads.invalidate(chatId)
            }
        }
        client.emit(KithEvent(chatId, event))
    }

    private fun applySignal(chatId: Long?, event: Event) {
        val chat = chatId?.let(cache::get)
        when (event.eventType) {
            EVENT_TYPE_TYPED -> client.timelines.setTyping(chatId, event.by, Typed.parseFrom(event.body).activity != Activity.IDLE)
            EVENT_TYPE_OWN_RIGHTS_CHANGED -> request()
            EVENT_TYPE_THREAD_CHANGED -> client.threads.invalidate(chatId)
            EVENT_TYPE_READ_MOVED -> ReadMoved.parseFrom(event.body).let {
                if (it.userId == client.userId) request() else update(chat) { peerRead = maxOf(peerRead, it.seq) }
            }
            EVENT_TYPE_DELIVERED_MOVED -> DeliveredMoved.parseFrom(event.body).let {
                if (it.userId != client.userId) update(chat) { peerDelivered = maxOf(peerDelivered, it.seq) }
            }
            EVENT_TYPE_REACTION_COUNTS_CHANGED -> if (chat != null) updateCounts(chat, ReactionCountsChanged.parseFrom(event.body))
            else -> {}
        }
        client.emit(KithEvent(chatId, event))
    }

    private suspend fun run() {
        val backoff = Backoff(client.options)
        val catchUp = Backoff(client.options)
        while (true) {
            try {
                sync()
                fetchPeers()
                backoff.reset()
            } catch (e: KithError) {
                if (client.engine?.failure != null) return // It has been reported.
                if (e.reason == "invalid_sync_token") cache.clear() else if (!e.retryable) client.options.report(e)
                backoff.pause()
                continue
            }
            delay(MIN_INTERVAL)
            val isIncomplete = hasUnavailableChats.value || stalePeers.isNotEmpty()
            if (!isIncomplete) catchUp.reset()
            val timeout = when {
                isIncomplete && !client.lifecycle.isOnDemand -> catchUp.nextDelay()
                cache.chats.any { it.dialog.info.large } -> POLL_INTERVAL
                else -> Duration.INFINITE
            }
            withTimeoutOrNull(timeout) { requests.receive() }
        }
    }

    private suspend fun sync() {
        while (cache.position.partial) fetchPage() // An unfinished sync covers only the changes before its first page.
        requests.tryReceive()
        val acknowledged = client.outbox.acknowledged()
        val events = ArrayList<Pair<Long, Event>>().also { received = it }
        var complete: Boolean
        var skippedChats: Boolean
        do {
            skippedChats = fetchPage().partial
            complete = events.count { (chatId, event) -> !apply(chatId, event) } == 0
        } while (cache.position.partial)
        received = null
        if (!complete) request()
        // An unavailable chat's cache may still lack its acknowledged messages.
        client.outbox.settle(acknowledged.filter { (!skippedChats || cache[it.chatId] == null) && !isOpenThread(it.chatId) })
        client.store.flush()
        if (!skippedChats) client.guard.onSynced()
        hasUnavailableChats.value = skippedChats
        client.setStatus(Status.ONLINE)
    }

    private suspend fun fetchPage(): SyncResponse {
        val request = SyncRequest.newBuilder().setToken(cache.position.syncToken).setPeople(true).setEvents(EVENTS_PER_CHAT)
        val page = client.callOnce(Api.Dialogs.sync(), request.build())
        if (page.epoch.isNotEmpty()) client.outbox.adoptEpoch(page.previousEpoch.ifEmpty { page.epoch })
        if (page.reset) client.threads.forgetMarkers()
        cache.applySync(page, client.userId)
        return page
    }

    /** Fetches the cards that have changed, or that did not fit into a sync page. */
    private suspend fun fetchPeers() {
        val chats = cache.chats.filter { it.dialog.peer !in NO_PEER && (it.peer == null || it.dialog.peer in stalePeers) }
        stalePeers.clear()
        for (batch in chats.chunked(PEOPLE_PER_REQUEST)) {
            val request = GetPeopleRequest.newBuilder().addAllUserIds(batch.map { it.dialog.peer }.distinct()).build()
            try {
                val reply = client.callOnce(Api.People.get(), request)
                reply.peopleList.forEach(::updatePeer)
                if (reply.partial) stalePeers += request.userIdsList - reply.peopleList.map { it.userId }.toSet()
            } catch (e: KithError) {
                if (!e.isUnreachable) throw e
                stalePeers += request.userIdsList
            }
        }
    }

    private suspend fun reportDeliveries() {
        val backoff = Backoff(client.options)
        client.awaitOnline()
        while (true) {
            try {
                val unavailable = cache.chats.toList().count { !reportDelivery(it) }
                if (unavailable == 0) backoff.reset()
                withTimeoutOrNull(if (unavailable == 0) Duration.INFINITE else backoff.nextDelay()) { deliveries.receive() }
            } catch (_: KithError) {
                backoff.pause()
            }
        }
    }

    private fun unreportedDelivery(chat: CachedChat) = if (chat.isLocal || cache.isUnreadable(chat)) null else chat.unreportedDelivery()

    /** Returns false if the chat is unavailable. */
    private suspend fun reportDelivery(chat: CachedChat): Boolean {
        val seq = unreportedDelivery(chat) ?: return true
        try {
            client.callOnce(Api.Receipts.markDelivered(), MarkDeliveredRequest.newBuilder().setConversationId(chat.id).setSeq(seq).build())
        } catch (e: KithError) {
            if (e.isUnreachable) return false
            if (e.retryable) throw e
        }
        chat.updateState { delivered = maxOf(delivered, seq) }
        cache.changed(chat)
        delay(MIN_INTERVAL)
        return true
    }

    private fun updateCounts(chat: CachedChat, signal: ReactionCountsChanged) {
        if (signal.seq in client.outbox.pendingReactions(chat.id)) return // The counts may already include the user's.
        chat.log.reactions.setCounts(signal.seq, signal.countsList)
        cache.changed(chat)
    }

    fun updatePeer(card: PersonItem) {
        for (chat in cache.chats.filter { it.dialog.peer == card.userId }) {
            chat.peer = card
            cache.changed(chat)
        }
    }

    private fun apply(chatId: Long, event: Event): Boolean {
        val chat = cache[chatId] ?: return false
        val applied = chat.applyLive(event)
        if (event.eventType == EVENT_TYPE_MESSAGE_SENT) chat.log.trim(Timeline.MAX_MESSAGES)
        cache.changed(chat)
        return applied
    }

    private fun update(chat: CachedChat?, update: DialogState.Builder.() -> Unit) {
        (chat ?: return).updateState(update)
        cache.changed(chat)
        if (received != null) request() // The running sync may overwrite the change.
    }

    private fun isOpenThread(id: Long) = client.threads[id] != null && client.timelines.isOpen(id)

    private fun chatIdOf(channel: String) = channel.removePrefix("c:").toLongOrNull()

    private companion object {
        /** Limits how long a connection's first sync waits for the outbox. On a slow link, its response would delay the replies. */
        val OUTBOX_WAIT = 3.seconds

        /** Keeps other users' events from using more than a fifth of the default rate limit. */
        val MIN_INTERVAL = 250.milliseconds

        /** Large chats deliver no events while their timelines are closed. */
        val POLL_INTERVAL = 60.seconds

        /** Limits the missed events that a sync fetches for each chat. A timeline loads earlier messages on demand. */
        const val EVENTS_PER_CHAT = 50

        /** Limits the events kept during one sync. The next sync fetches the rest. */
        const val MAX_RECEIVED = 10_000
        const val PEOPLE_PER_REQUEST = 50
        val NO_PEER = setOf("", "(deleted)")
    }
}
