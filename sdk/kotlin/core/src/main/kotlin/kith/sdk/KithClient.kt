package kith.sdk

import com.google.protobuf.MessageLite
import java.io.File
import kith.api.v1.AcceptDirectRequest
import kith.api.v1.Activity
import kith.api.v1.Api
import kith.api.v1.Content
import kith.api.v1.Conversation
import kith.api.v1.DeclineDirectRequest
import kith.api.v1.DeleteRequest
import kith.api.v1.EditRequest
import kith.api.v1.FollowThreadRequest
import kith.api.v1.HistoryRequest
import kith.api.v1.Image
import kith.api.v1.Media
import kith.api.v1.Method
import kith.api.v1.OpenDirectRequest
import kith.api.v1.PersonItem
import kith.api.v1.PushAddress
import kith.api.v1.ReactRequest
import kith.api.v1.RegisterPushRequest
import kith.api.v1.Reply
import kith.api.v1.RevokeRequest
import kith.api.v1.SendRequest
import kith.api.v1.SignOutDeviceRequest
import kith.api.v1.ThreadItem
import kith.api.v1.TypeRequest
import kith.engine.NativeEngine
import kith.sdk.Connection.Ending
import kith.sdk.stored.StoredUpload
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CoroutineExceptionHandler
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.async
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.channels.BufferOverflow
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.delay
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.MutableSharedFlow
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.SharedFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asSharedFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.flow.emitAll
import kotlinx.coroutines.flow.filterNotNull
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOn
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeout
import kotlinx.coroutines.withTimeoutOrNull

/**
 * One user's connection to Kith, with their chats and outbox. Create it with [open].
 *
 * All members are safe to use from any thread, including Android's main thread. Failures are thrown as [KithError].
 */
class KithClient private constructor(
    url: String,
    internal val storage: Storage,
    getToken: (suspend () -> String)?,
    private var auth: KithAuth?,
    internal val options: KithOptions,
    private val expectedUserId: String?,
    stayConnected: Boolean,
) {
    // All mutable state is confined to this dispatcher, so code between suspension points is atomic.
    private val dispatcher = Dispatchers.IO.limitedParallelism(1)
    private val job = SupervisorJob()
    internal val scope = CoroutineScope(
        job + dispatcher + CoroutineExceptionHandler { _, e -> options.report(e as? KithError ?: KithError("internal", "$e", cause = e)) },
    )
    internal val http = Http(url)
    internal val store = Store(storage, scope, options)
    internal val tokens: TokenSource = TokenSource(if (auth == null) getToken else ::refreshSession, ::checkOwner)
    internal val timelines = Timelines(this)
    internal val threads = Threads(this)
    internal val engine: EngineHost? = options.encryption?.let { EngineHost(this, it) }
    internal val cache: Cache = Cache(store, timelines::isOpen, ::changed, decrypts = engine != null)
    internal val sync = Sync(this)
    internal val connection = Connection(http, tokens, scope, options, sync)
    internal val lifecycle: Lifecycle = Lifecycle(this, stayConnected)
    internal val guard = PlaintextGuard(cache, connection, isEnabled = engine == null)
    internal val transfers = Transfers(this)

    private val statusState = MutableStateFlow(Status.CONNECTING)
    private val chatsState = MutableStateFlow(emptyList<Chat>())
    private val unreadState = MutableStateFlow(0)
    private val unreadByTypeState = MutableStateFlow(emptyMap<String, Int>())
    private val eventStream = MutableSharedFlow<KithEvent>(0, MAX_BUFFERED_EVENTS, BufferOverflow.DROP_OLDEST)
    private val changedChats = HashSet<Long>()
    private val recentlyTyped = HashMap<Long, Activity>()
    private val watchedUsers = HashMap<String, WatchedUser>()
    private val shutdownLock = Mutex()
    private var loaded = false

    /** "TENANT/USER", or null while the user is unknown. */
    @Volatile
    private var owner: String? = null

    /** The [owner], once a token has named its tenant. */
    private val verifiedOwner get() = owner?.takeIf { it != provisionalOwner(userId) }

    /** The user's ID. It is empty only if the storage is new, [open] got no `userId`, and `getToken` has not succeeded yet. */
    val userId: String get() = owner?.substringAfter('/').orEmpty()

    val status: StateFlow<Status> = statusState.asStateFlow()

    /** The chats, pinned first and then by latest message. Use [Chat.dialog] to separate archived chats, hidden chats and requests. */
    val chats: StateFlow<List<Chat>> = chatsState.asStateFlow()

    /** The total of unread messages, including message requests, but not muted, archived and hidden chats. */
    val unreadCount: StateFlow<Int> = unreadState.asStateFlow()

    /** [unreadCount], split by [Chat.customType]. It omits the types that have nothing unread. */
    val unreadCountByType: StateFlow<Map<String, Int>> = unreadByTypeState.asStateFlow()

    /**
     * True while a part of the server's cluster is down. The affected chats keep their cached state, and messages to them stay in
     * the outbox. The client catches up by itself, and its [status] stays [Status.ONLINE].
     */
    val hasUnavailableChats: StateFlow<Boolean> = sync.hasUnavailableChats.asStateFlow()

    /** Live events and signals. Events are missed while offline, and by a collector that is over 1,000 events behind. */
    val events: SharedFlow<KithEvent> = eventStream.asSharedFlow()

    val outbox = Outbox(this)

    /** The recovery key, safety numbers, secret chats and backups. It needs [KithOptions.encryption]. */
    val encryption = ClientEncryption(this)

    /**
     * The server's epoch as of the last sync, or empty if it is unknown. The client adds it to each command. If your app keeps
     * a seq for a long time, such as in a draft, keep the epoch with it and set it in the request.
     */
    val epoch: String get() = cache.position.epoch

    /** Returns the ID of the direct chat with a user, creating it if needed. An existing chat is also found offline. */
    suspend fun openDirect(userId: String): Long = perform {
        val directs = cache.chats.filter { it.dialog.peer == userId && it.dialog.info.type == Conversation.Type.DIRECT && !it.isEmptyRequest }
        directs.find { !it.isLocal && (engine != null || !it.dialog.info.encrypted) }?.id
            ?: call(Api.Directs.open(), OpenDirectRequest.newBuilder().setUserId(userId).build()).conversationId
    }

    /**
     * Returns the ID of a message's thread, creating the thread if needed. Use it like a chat's ID, with [timeline], [send] and the
     * other functions for messages. It needs a connection.
     *
     * @throws KithError with the reason `thread_not_found` if the message is deleted or hidden, or is not in an unencrypted group or a channel.
     */
    suspend fun openThread(chatId: Long, seq: Long): Long = perform { threads.open(chatId, seq) }

    /** Follows, mutes or unfollows the thread of a message. It needs a connection. */
    suspend fun setThreadFollowing(chatId: Long, seq: Long, following: ThreadItem.Following): Unit = perform {
        call(Api.Threads.setFollowing(), FollowThreadRequest.newBuilder().setConversationId(chatId).setSeq(seq).setFollowing(following).build())
        threads.invalidate(chatId)
    }

    /**
     * Emits the latest 50 threads of a group or channel, newest root first, with their reply and unread counts. They are not stored
     * offline. In a large chat, they update only while its timeline is open. For older threads, call `Threads.List`.
     */
    fun watchThreads(chatId: Long): Flow<List<ThreadItem>> = threads.watch(chatId).flowOn(dispatcher)

    /** Opens the timeline of a chat, or of a thread from [openThread]. A chat's stored messages appear a moment later. */
    fun timeline(chatId: Long): Timeline = Timeline(this, chatId).also { scope.launch { timelines.add(it) } }

    /**
     * Queues a message, and returns its [Message.id] once it is stored. It does not wait for the server.
     * [replyTo] is the seq of a message to quote. For more options, pass a `SendRequest` to [Outbox.enqueue].
     *
     * @throws KithError with the code `storage` or `outbox_full`, or the reason `encryption_required`. Nothing was queued.
     */
    suspend fun send(chatId: Long, text: String, replyTo: Long? = null): String = send(chatId, textContent(text), replyTo)

    /** Queues a message with any content, such as formatted text or a location. */
    suspend fun send(chatId: Long, content: Content, replyTo: Long? = null): String =
        perform { queueMessage(chatId, content, replyTo, null) }

    /**
     * Queues a file like [send]. The upload resumes after a lost connection or a restart, so keep [file] unchanged until the
     * message is sent. Later messages in the chat wait for it.
     *
     * @param mime JPEG, PNG, GIF and WebP files are sent as images, and others as documents.
     * @param original Sends the file as a document without removing its metadata, including its location.
     */
    suspend fun sendFile(chatId: Long, file: File, mime: String = "", caption: String = "", original: Boolean = false): String {
        val content = if (mime in IMAGE_TYPES && !original) {
            Content.newBuilder().setImage(Image.newBuilder().setCaption(caption))
        } else {
            Content.newBuilder().setFile(kith.api.v1.File.newBuilder().setName(file.name).setCaption(caption))
        }
        return perform { queueMessage(chatId, content.build(), null, transfers.describe(file, mime, original)) }
    }

    /** Queues a file as the media of [content], which is an image, a video, a voice message or a document. */
    suspend fun sendFile(chatId: Long, file: File, content: Content, replyTo: Long? = null): String =
        perform { queueMessage(chatId, content.withMedia(Media.getDefaultInstance()), replyTo, transfers.describe(file, "", false)) }

    /**
     * Uploads a file, and returns its ref for an album or a profile photo. After a failure or a restart, call it with the
     * same file to resume. The file is never end-to-end encrypted. [onProgress] receives fractions from 0 to 1, and must not block.
     */
    suspend fun upload(file: File, mime: String = "", original: Boolean = false, onProgress: (Float) -> Unit = {}): String =
        perform { transfers.uploadFile(transfers.describe(file, mime, original), onProgress) }

    /** Downloads a sent message's file. For an image's thumbnail, set [size] to `small` or `medium`. */
    suspend fun download(message: Message, destination: File, size: String = "") {
        if (message.seq == null || message.content.fileRef.isEmpty()) throw KithError("invalid", "the message is not a sent file")
        val query = mapOf("conversation_id" to "${message.chatId}", "seq" to "${message.seq}", "size" to size)
        download(message.content.fileRef, destination, query.filterValues { it.isNotEmpty() })
    }

    /**
     * Downloads a file. [query] tells the server where the user saw it, such as `user_id` for a profile photo.
     * A failed download leaves a `.part` file next to [destination], from which the next call resumes.
     */
    suspend fun download(ref: String, destination: File, query: Map<String, String> = emptyMap()): Unit =
        perform { transfers.download(ref, query, destination) }

    /** Queues an edit of a message's text or caption, and returns the ID of its outbox item. An uncached message needs a connection. */
    suspend fun edit(chatId: Long, seq: Long, text: String): String = perform {
        guard.checkCached(Api.Messages.edit().name, chatId)
        val request = HistoryRequest.newBuilder().setConversationId(chatId).setBefore(seq + 1).setLimit(1).build()
        val message = cache[chatId]?.log?.messages?.get(seq)
            ?: call(Api.Messages.history(), request).eventsList.find { it.seq == seq }?.toMessage(chatId)
            ?: throw KithError("not_found", "the message was not found", "message_not_found")
        edit(chatId, seq, message.content.withText(text))
    }

    /** Queues an edit of a message's content, and returns the ID of its outbox item. */
    suspend fun edit(chatId: Long, seq: Long, content: Content): String =
        outbox.enqueue(Api.Messages.edit(), EditRequest.newBuilder().setConversationId(chatId).setSeq(seq).setContent(content).build())

    /** Queues the deletion of a message, for everyone or only for the user, and returns the ID of its outbox item. */
    suspend fun delete(chatId: Long, seq: Long, forEveryone: Boolean = true): String = if (forEveryone) {
        outbox.enqueue(Api.Messages.revoke(), RevokeRequest.newBuilder().setConversationId(chatId).setSeq(seq).build())
    } else {
        outbox.enqueue(Api.Messages.delete(), DeleteRequest.newBuilder().setConversationId(chatId).addSeqs(seq).build())
    }

    /**
     * Queues a replacement of all the user's reactions to a message, and returns the ID of its outbox item. An empty list removes
     * them. [Message.reactions] changes at once, and changes back if the item fails. It throws the same errors as [send].
     */
    suspend fun react(chatId: Long, seq: Long, emojis: List<String>): String =
        outbox.enqueue(Api.Reactions.react(), ReactRequest.newBuilder().setConversationId(chatId).setSeq(seq).addAllEmoji(emojis).build())

    /** Accepts a [message request][Chat.isRequest]. It throws `offline` without a connection. */
    suspend fun accept(chatId: Long) {
        call(Api.Directs.accept(), AcceptDirectRequest.newBuilder().setConversationId(chatId).build())
    }

    /**
     * Declines a [message request][Chat.isRequest], which removes it from [chats]. The sender is not told.
     *
     * @throws KithError with the code `offline`, or the reason `not_message_request`.
     */
    suspend fun decline(chatId: Long) {
        call(Api.Directs.decline(), DeclineDirectRequest.newBuilder().setConversationId(chatId).build())
    }

    /** Shows the other members that the user is typing. Call it on each keystroke: it is throttled, and never fails. */
    fun sendTyping(chatId: Long, activity: Activity = Activity.ACTIVITY_UNSPECIFIED) {
        scope.launch {
            if (recentlyTyped.put(chatId, activity) == activity) return@launch
            runCatching {
                callOnce(Api.Typing.type(), TypeRequest.newBuilder().setConversationId(chatId).setActivity(activity).build())
                delay(TYPING_INTERVAL)
            }
            recentlyTyped.remove(chatId, activity)
        }
    }

    /**
     * Returns a user's card, which includes their presence, and then each change. It is subscribed while it is collected.
     * [sharedChatId] is a group with both users, which may reveal more of the card.
     */
    fun watchUser(userId: String, sharedChatId: Long? = null): Flow<PersonItem> = flow {
        val user = watchedUsers.getOrPut(userId, ::WatchedUser)
        user.collectors++
        try {
            connection.watch("p:$userId", sharedChatId?.let { """{"conversation_id":$it}""".toByteArray() }) {
                user.card.value = PersonItem.parseFrom(it).also(sync::updatePeer)
            }
            emitAll(user.card.filterNotNull())
        } finally {
            if (--user.collectors == 0) {
                watchedUsers.remove(userId)
                connection.unwatch("p:$userId")
            }
        }
    }.flowOn(dispatcher)

    /** Registers this device for push notifications. Call it at each start, and when the token changes. It needs a connection. */
    suspend fun registerPush(token: String, provider: PushAddress.Provider = PushAddress.Provider.FCM) {
        val address = PushAddress.newBuilder().setProvider(provider).setToken(token)
        call(Api.Push.register(), RegisterPushRequest.newBuilder().setAddress(address).build())
    }

    /**
     * Calls any method, such as `Api.Groups.create()`, over WebSocket or HTTP as the method requires. It fills in an empty
     * `request_id`, and retries briefly after a lost response. Use [Outbox.enqueue] for a command that must survive going offline.
     * In the background, it connects for the call.
     *
     * @throws KithError with the server's error, or `offline` after 5 seconds without a connection. A new client first
     *   waits up to 30 seconds for its first connection attempt.
     */
    suspend fun <Req : MessageLite, Res : MessageLite> call(method: Method<Req, Res>, request: Req): Res = perform {
        if (method.usesHttp) callWithRetries(method, request) else lifecycle.withConnection { callWithRetries(method, request) }
    }

    /** Is like [call], but does not connect in the background. */
    internal suspend fun <Req : MessageLite, Res : MessageLite> callWithRetries(method: Method<Req, Res>, request: Req): Res {
        val encoded = EncodedRequest(method, request)
        val bytes = withEpoch(method.name, encoded.bytes, epoch)
        val overHttp = method.usesHttp
        val backoff = Backoff(options)
        var attemptsLeft = if (method.isQuery || method.requestIdField != 0) MAX_CALL_ATTEMPTS else 1
        var reply: ByteArray? = null
        guard.checkCached(method.name, encoded.chatId)
        if (!overHttp && engine != null) reply = tryOffline { engine.request(method.name, bytes, encoded.chatId) }
        while (reply == null) {
            if (!overHttp) awaitConnection()
            if (!method.isOpen && status.value == Status.SIGNED_OUT) throw signedOut()
            try {
                if (!method.isQuery) guard.check(method.name, encoded.chatId)
                reply = if (method.isOpen) http.post(method.name, bytes) else transmit(method.name, bytes, encoded.chatId, overHttp)
            } catch (e: KithError) {
                if ((e.code != KithError.OFFLINE && e.code != "unknown") || --attemptsLeft == 0) throw e
                backoff.pause()
            }
        }
        return method.decode(reply)
    }

    /** Calls a method once over the WebSocket. It throws `offline` at once if it needs a connection and has none. */
    internal suspend fun <Req : MessageLite, Res : MessageLite> callOnce(method: Method<Req, Res>, request: Req): Res =
        method.decode(transmit(method.name, request.toByteArray(), method.chatIdOf(request), overHttp = false))

    /** Lets the engine answer from the device while there is no connection. It returns null if there is one, or if [action] needs one. */
    internal suspend fun <T> tryOffline(action: suspend () -> T?): T? = try {
        if (connection.isConnected) null else action()
    } catch (e: KithError) {
        if (e.code == KithError.OFFLINE) null else throw e
    }

    /** Waits briefly for a connection, and throws without one. */
    internal suspend fun awaitConnection() {
        withTimeoutOrNull(RESPONSE_TIMEOUT_MILLIS) { connection.firstAttempt.join() }
        if (status.value == Status.SIGNED_OUT) throw signedOut()
        withTimeoutOrNull(CONNECT_WAIT) { connection.awaitConnected() } ?: throw offline()
    }

    /** Replaces the connections at once. Call it when the network changes. It does nothing while disconnected in the background. */
    fun reconnect() {
        scope.launch { lifecycle.reconnect() }
    }

    /**
     * Reports whether the app is on screen, and returns at once. The user gets no push notifications while it is.
     *
     * With `false`, the client sends its outbox for up to 5 seconds and disconnects, unless it was opened with `stayConnected`.
     * It then connects only briefly, when the app queues a command or makes a [call]. With `true`, it connects anew and syncs.
     * A client that never calls this stays connected.
     */
    fun setForeground(foreground: Boolean) {
        scope.launch { lifecycle.setForeground(foreground) }
    }

    /**
     * Signs this device out, and erases the user's local data, including unsent messages. If the server is unreachable, the
     * data is still erased, but the device stays in the user's device list. Call [close] afterward.
     */
    suspend fun signOut(): Unit = shutDown {
        if (status.value == Status.CLOSED) throw stopped()
        setStatus(Status.SIGNED_OUT)
        job.cancelAndJoin()
        // The app may be killed while it waits for the server, so the data is erased first. The second erase reports
        // storage errors, and deletes anything that a token refresh has written in the meantime.
        runCatching { erase() }
        runCatching { auth = auth?.takeSession() }
        runCatching {
            withTimeout(SIGN_OUT_WAIT) {
                val request = SignOutDeviceRequest.newBuilder().setRequestId(randomId()).setDeviceId(Claims.parse(tokens.get()).deviceId)
                transmitRaw(Api.Devices.signOut().name, request.build().toByteArray(), overHttp = true)
            }
        }
        try {
            erase()
        } finally {
            auth?.clear()
        }
    }

    /** Disconnects, saves the cache and closes the storage. The next client on the same storage sends the pending items. */
    suspend fun close(): Unit = shutDown {
        if (status.value == Status.CLOSED) return@shutDown
        statusState.value = Status.CLOSED
        job.cancelAndJoin()
        store.flush()
        accessStorage { storage.close() }
    }

    /** Keeps [close] from closing the storage before [signOut] has erased it. */
    private suspend fun shutDown(action: suspend () -> Unit) = withContext(dispatcher + NonCancellable) { shutdownLock.withLock { action() } }

    /** Runs [action] on the dispatcher, and publishes its changes. Canceling the caller or closing the client cancels it. */
    internal suspend fun <T> perform(action: suspend () -> T): T {
        val result = scope.async { action().also { publish() } }
        try {
            return result.await()
        } catch (_: CancellationException) {
            result.cancel()
            currentCoroutineContext().ensureActive()
            throw stopped()
        }
    }

    /** Sends a request through the encryption engine, if there is one. [chatId] is the chat that it affects, or 0. */
    internal suspend fun transmit(method: String, request: ByteArray, chatId: Long, overHttp: Boolean): ByteArray =
        engine?.request(method, request, chatId) ?: transmitRaw(method, request, overHttp)

    internal suspend fun transmitRaw(method: String, request: ByteArray, overHttp: Boolean): ByteArray =
        if (overHttp) tokens.withToken { http.post(method, request, it) } else connection.rpc(method, request)

    internal suspend fun awaitOnline() {
        status.first { it == Status.ONLINE }
    }

    internal fun setStatus(next: Status) {
        if (status.value == Status.SIGNED_OUT || status.value == Status.CLOSED) return
        publish()
        statusState.value = next
    }

    /** Returns the messages of a chat or a thread. Call [logChanged] after modifying them. */
    internal fun logOf(id: Long): MessageLog? = cache[id]?.log ?: threads[id]?.log

    internal fun logChanged(id: Long) = cache[id]?.let(cache::changed) ?: changed(id)

    internal fun emit(event: KithEvent) {
        timelines.onEvent(event)
        eventStream.tryEmit(event)
    }

    /** Schedules an update of the flows, so that a burst of events causes only one. */
    internal fun changed(chatId: Long) {
        if (changedChats.isEmpty()) scope.launch { publish() }
        changedChats += chatId
    }

    private fun publish() {
        if (changedChats.isEmpty()) return
        outbox.settleCached()
        timelines.publish(changedChats)
        changedChats.forEach(sync::checkDelivery)
        changedChats.clear()
        chatsState.value = cache.chats.filter { !it.dialog.state.deleted && !it.isEmptyRequest && it.dialog.info.type != Conversation.Type.THREAD }
            .sortedWith(CHAT_ORDER).map { it.toChat() }
        countUnread()
        outbox.publish()
    }

    private fun countUnread() {
        val now = options.clock()
        val counted = chats.value.filter { it.unread > 0 && it.dialog.settings.run { !archived && !hidden && mutedUntil <= now } }
        unreadState.value = counted.sumOf { it.unread }
        unreadByTypeState.value = counted.groupingBy { it.customType }.fold(0) { sum, chat -> sum + chat.unread }
    }

    private fun queueMessage(chatId: Long, content: Content, replyTo: Long?, upload: StoredUpload?): String {
        val request = SendRequest.newBuilder().setConversationId(chatId).setContent(content)
        if (replyTo != null) request.setReply(Reply.newBuilder().setSeq(replyTo))
        recentlyTyped.remove(chatId)
        return outbox.add(Api.Messages.send(), request.build(), upload)
    }

    private suspend fun start(token: String?) {
        owner = store.read(Keys.OWNER).keys.firstOrNull()?.removePrefix(Keys.OWNER)
        val hadOwner = owner != null
        if (token != null) {
            tokens.set(token)
        } else if (expectedUserId != null) {
            if (userId != expectedUserId) setOwner(provisionalOwner(expectedUserId))
        } else {
            val first = scope.async { tokens.get() } // If it fails, the connection tries again.
            withTimeoutOrNull(TOKEN_WAIT) { first.join() }
        }
        outbox.load()
        if (!cache.load(userId, trusted = hadOwner)) options.report(KithError(KithError.STORAGE, "the cache was corrupt, and will be rebuilt"))
        loaded = true
        verifiedOwner?.let { engine?.open(it) }
        changed(0)
        tick()
        publish()
        scope.launch {
            while (true) {
                delay(TICK)
                tick()
            }
        }
        connection.start()
        scope.launch { endSession(connection.ending.await()) }
    }

    private suspend fun endSession(ending: Ending) = withContext(NonCancellable) {
        if (!job.isActive) return@withContext
        try {
            if (ending == Ending.REVOKED || ending == Ending.SESSION_UNKNOWN) {
                job.cancel()
                erase(keepOutbox = ending == Ending.SESSION_UNKNOWN)
            }
            if (ending != Ending.REPLACED) auth?.clear() // Last, so that the next start repeats an interrupted erasure.
        } finally {
            setStatus(Status.SIGNED_OUT)
        }
    }

    /** Repairs the storage, deletes disappearing messages while the server cannot, and ends mutes. */
    private fun tick() {
        storage.takeCorruption()?.let {
            options.report(KithError(KithError.STORAGE, "the storage was corrupt, and may have lost data", cause = it))
            cache.saveAll()
            outbox.saveAll()
            owner?.let { store.flush(store.ownerRecord(it)) }
        }
        if (status.value != Status.ONLINE) cache.chats.filter { it.expire(options.clock()) }.forEach(cache::changed)
        countUnread()
    }

    private suspend fun refreshSession(): String = auth?.refresh() ?: throw signedOut()

    /** Binds the storage to a token's user. A running client never changes its user. */
    private fun checkOwner(claims: Claims) {
        if (expectedUserId != null && claims.userId != expectedUserId) throw sessionMismatch()
        val next = "${claims.tenant}/${claims.userId}"
        if (next == owner) return
        if (owner == provisionalOwner(claims.userId)) return setOwner(next, sameUser = true)
        if (owner != null && loaded) {
            setStatus(Status.SIGNED_OUT)
            job.cancel()
            clearMemory()
            owner?.let(store::deactivate)
            throw sessionMismatch()
        }
        setOwner(next)
    }

    private fun sessionMismatch() = KithError(KithError.UNAUTHORIZED, "the token belongs to another user", "session_mismatch")

    private fun setOwner(next: String, sameUser: Boolean = false) {
        if (!sameUser) owner?.let(store::deactivate)
        store.activate(next)
        owner = next
        if (!loaded) return
        engine?.openLater(next)
        outbox.load()
    }

    private fun erase(keepOutbox: Boolean = false) {
        clearMemory()
        try {
            owner?.let { engine?.erase(it) }
        } finally {
            store.eraseUserData(owner, keepOutbox)
        }
    }

    private fun clearMemory() {
        cache.clear(keepLocal = false)
        threads.clear()
        outbox.clear()
        publish()
    }

    private fun stopped() = if (status.value == Status.CLOSED) KithError("invalid", "the client is closed", "client_closed") else signedOut()

    private class WatchedUser {
        val card = MutableStateFlow<PersonItem?>(null)
        var collectors = 0
    }

    companion object {
        private const val MAX_BUFFERED_EVENTS = 1000
        private const val MAX_CALL_ATTEMPTS = 3
        private val CONNECT_WAIT = 5.seconds
        private val SIGN_OUT_WAIT = 5.seconds

        /** How long [open] waits for `getToken` before it shows the chats of the storage's last user. */
        private val TOKEN_WAIT = 3.seconds
        private val TYPING_INTERVAL = 3.seconds
        private val TICK = 1.seconds
        private val IMAGE_TYPES = setOf("image/jpeg", "image/png", "image/gif", "image/webp")
        private val CHAT_ORDER = compareBy<CachedChat> { it.dialog.settings.pinned == 0 }
            .thenBy { it.dialog.settings.pinned }.thenByDescending { it.activeAt }.thenBy { it.id }

        /**
         * Loads the stored chats, and connects in the background. It works offline. Pass [token], [getToken] or [auth].
         *
         * @param url The server's address, such as `https://chat.example.com`.
         * @param storage Holds one user's data. Another user's token erases it, except that the outbox is kept until its user returns.
         * @param token An access token. Without [getToken], the client is signed out when it expires.
         * @param getToken Returns a new token from your backend. It is retried if it throws, unless it throws a [KithError]
         *   with the code `unauthorized`.
         * @param auth A session from the built-in sign-in.
         * @param userId The expected user. Their stored data is returned without waiting up to 3 seconds for [getToken]. A token
         *   for another user is never used: it signs the client out, or as [token] throws `session_mismatch`, and the data is kept.
         * @param stayConnected Keeps the connection after `setForeground(false)`, for example for calls.
         * @throws KithError with the reason `store_in_use` if another client has the encryption store. After `wrong_store_key` or
         *   `store_corrupt`, the client opens so that it can sign out: `onError` gets that error, and all calls fail with it.
         */
        suspend fun open(
            url: String,
            storage: Storage,
            token: String? = null,
            getToken: (suspend () -> String)? = null,
            auth: KithAuth? = null,
            options: KithOptions = KithOptions(),
            userId: String? = null,
            stayConnected: Boolean = false,
        ): KithClient {
            if ((auth == null) == (token == null && getToken == null)) throw KithError("invalid", "pass one of token, getToken and auth")
            if (options.encryption != null) withContext(Dispatchers.IO) { NativeEngine.load() }
            val fetch = getToken?.let { suspend { runDetached(it) } }
            val client = KithClient(url, storage, fetch, auth, options, userId, stayConnected)
            try {
                withContext(client.dispatcher) { client.start(token ?: auth?.accessToken()) }
            } catch (e: Exception) {
                withContext(NonCancellable) { client.job.cancelAndJoin() } // Unlocks the encryption store.
                throw e
            }
            return client
        }

        /** Runs the app's code so that cancellation does not wait for it. It may be blocked on a dead network. */
        private suspend fun runDetached(action: suspend () -> String): String {
            val result = CoroutineScope(Dispatchers.IO).async { action() }
            try {
                return result.await()
            } finally {
                result.cancel()
            }
        }
    }
}
