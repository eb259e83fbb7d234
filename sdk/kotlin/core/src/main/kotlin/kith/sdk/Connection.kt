package kith.sdk

import com.google.gson.JsonObject
import com.google.protobuf.MessageLite
import io.github.centrifugal.centrifuge.Client
import io.github.centrifugal.centrifuge.ClientState
import io.github.centrifugal.centrifuge.ConnectedEvent
import io.github.centrifugal.centrifuge.ConnectingEvent
import io.github.centrifugal.centrifuge.ConnectionTokenEvent
import io.github.centrifugal.centrifuge.ConnectionTokenGetter
import io.github.centrifugal.centrifuge.DisconnectedEvent
import io.github.centrifugal.centrifuge.ErrorEvent
import io.github.centrifugal.centrifuge.EventListener
import io.github.centrifugal.centrifuge.MessageEvent
import io.github.centrifugal.centrifuge.Options
import io.github.centrifugal.centrifuge.PublicationEvent
import io.github.centrifugal.centrifuge.ReplyError
import io.github.centrifugal.centrifuge.ServerPublicationEvent
import io.github.centrifugal.centrifuge.ServerSubscribedEvent
import io.github.centrifugal.centrifuge.ServerUnsubscribedEvent
import io.github.centrifugal.centrifuge.SubscribedEvent
import io.github.centrifugal.centrifuge.Subscription
import io.github.centrifugal.centrifuge.SubscriptionEventListener
import io.github.centrifugal.centrifuge.SubscriptionOptions
import io.github.centrifugal.centrifuge.TokenCallback
import io.github.centrifugal.centrifuge.UnsubscribedEvent
import java.io.IOException
import kith.api.v1.Event
import kith.api.v1.Method
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch

/**
 * Keeps a WebSocket connected. Each attempt uses a new Centrifuge client: the library's own reconnect sends queued calls
 * late and unordered, and waits a minute for a dead socket to close. [Sync] fetches the events missed in between.
 */
internal class Connection(
    private val url: String,
    private val tokens: TokenSource,
    private val scope: CoroutineScope,
    private val options: KithOptions,
    private val listener: Listener,
) {
    interface Listener {
        fun onConnected()
        fun onDisconnected()
        fun onChannelsChanged()
        fun onEvent(channel: String, event: Event)
        fun onSignal(event: Event)
    }

    /** Why the client must stop. See "Signing out" in docs/sdks.md. */
    enum class Ending { REPLACED, TOKEN_REJECTED, SESSION_UNKNOWN, REVOKED }

    /** An explicit subscription. [onData] receives the subscribe reply's data, which can be empty, and each publication. */
    private class Watch(val data: ByteArray?, val onData: (ByteArray) -> Unit)

    private val watches = HashMap<String, Watch>()
    private val connected = MutableStateFlow<Socket?>(null)
    private val wakeUps = Channel<Unit>(Channel.CONFLATED)

    /** Completes when the first attempt has connected or failed. */
    val firstAttempt = Job()

    /** Connects and reconnects, until it must stop. */
    suspend fun run(): Ending {
        val backoff = Backoff(options)
        var rejected = false
        while (true) {
            try {
                val socket = Socket(tokens.get())
                val code = socket.run()
                if (socket.wasConnected) {
                    backoff.reset()
                    rejected = false
                }
                when (code) {
                    TOO_MANY_SESSIONS -> return Ending.REPLACED
                    DEVICE_SIGNED_OUT -> return Ending.REVOKED
                    in TOKEN_EXPIRED, in TOKEN_INVALID -> {
                        if (!tokens.canRefresh || (rejected && code in TOKEN_INVALID)) return Ending.TOKEN_REJECTED
                        rejected = code in TOKEN_INVALID // A new token helps if the signing key was rotated.
                        tokens.invalidate(socket.token)
                    }
                    TLS_REQUIRED -> options.report(KithError("denied", "the server requires an https:// URL"))
                    RESTRICTED -> options.report(KithError("restricted", "the user must meet a requirement; call Devices.Requirements"))
                }
            } catch (e: KithError) {
                if (e.code == KithError.UNAUTHORIZED) return REFRESH_ENDINGS[e.reason] ?: Ending.TOKEN_REJECTED
                options.report(e)
            } finally {
                firstAttempt.complete()
            }
            val timer = scope.launch {
                backoff.pause()
                wakeUp()
            }
            wakeUps.receive()
            timer.cancel()
        }
    }

    /** Ends the wait before the next attempt. */
    fun wakeUp() {
        wakeUps.trySend(Unit)
    }

    suspend fun awaitConnected() {
        connected.first { it != null }
    }

    /** Calls a method once. It throws `offline` at once if there is no connection. */
    suspend fun rpc(method: String, request: ByteArray): ByteArray = (connected.value ?: throw offline()).rpc(method, request)

    suspend fun <Req : MessageLite, Res : MessageLite> call(method: Method<Req, Res>, request: Req): Res =
        method.decode(rpc(method.name, request.toByteArray()))

    /** Subscribes to a channel on this and later connections, unless it is already watched. */
    fun watch(channel: String, data: ByteArray? = null, onData: (ByteArray) -> Unit) {
        val watch = Watch(data, onData)
        if (watches.putIfAbsent(channel, watch) == null) connected.value?.subscribe(channel, watch)
    }

    fun unwatch(channel: String) {
        if (watches.remove(channel) != null) connected.value?.unsubscribe(channel)
    }

    private inner class Socket(var token: String) : EventListener() {
        var wasConnected = false
        private val closeCode = CompletableDeferred<Int>()
        private val calls = HashSet<CompletableDeferred<ByteArray>>()
        private val client = Client(url, clientOptions(), this)

        /** Connects, and returns the disconnect code, or 0 after a network failure. */
        suspend fun run(): Int = try {
            client.connect()
            closeCode.await()
        } finally {
            closeCode.complete(0)
            connected.value = null
            client.close(0)
            for (call in calls) call.completeExceptionally(offline())
            if (wasConnected) listener.onDisconnected()
        }

        suspend fun rpc(method: String, request: ByteArray): ByteArray {
            val reply = CompletableDeferred<ByteArray>()
            calls += reply
            client.rpc(method, request) { error, result ->
                when (error) {
                    null -> reply.complete(result?.data ?: ByteArray(0))
                    is ReplyError -> reply.completeExceptionally(KithError.fromJson(error.message.orEmpty()) ?: offline(error))
                    // After a timeout, close the socket, which fails all calls. After an IOException it is already
                    // closing, and the library has yet to report the server's disconnect code.
                    else -> if (error.cause !is IOException) post { closeCode.complete(0) }
                }
            }
            try {
                return reply.await()
            } finally {
                calls -= reply
            }
        }

        fun subscribe(channel: String, watch: Watch) {
            val backoff = Backoff(options)
            val events = object : SubscriptionEventListener() {
                override fun onSubscribed(sub: Subscription, event: SubscribedEvent) = post { watch.onData(event.data ?: ByteArray(0)) }

                override fun onPublication(sub: Subscription, event: PublicationEvent) = post { watch.onData(event.data) }

                override fun onUnsubscribed(sub: Subscription, event: UnsubscribedEvent) = post {
                    if (event.code in FINAL_UNSUBSCRIBE) return@post
                    listener.onChannelsChanged()
                    backoff.pause()
                    if (closeCode.isActive && watches[channel] === watch) sub.subscribe()
                }
            }
            client.newSubscription(channel, SubscriptionOptions().apply { data = watch.data }, events).subscribe()
        }

        fun unsubscribe(channel: String) {
            client.getSubscription(channel)?.let(client::removeSubscription)
        }

        override fun onConnected(client: Client, event: ConnectedEvent) = post {
            wasConnected = true
            connected.value = this
            firstAttempt.complete()
            for ((channel, watch) in watches) subscribe(channel, watch)
            listener.onConnected()
        }

        override fun onConnecting(client: Client, event: ConnectingEvent) = post { if (event.code != 0) closeCode.complete(event.code) }

        override fun onDisconnected(client: Client, event: DisconnectedEvent) = post { closeCode.complete(event.code) }

        override fun onError(client: Client, event: ErrorEvent) {
            if (client.state == ClientState.DISCONNECTED) return // onDisconnected follows, with the server's code.
            post { closeCode.complete((event.error as? ReplyError)?.code ?: 0) }
        }

        override fun onSubscribed(client: Client, event: ServerSubscribedEvent) = post { listener.onChannelsChanged() }

        override fun onUnsubscribed(client: Client, event: ServerUnsubscribedEvent) = post { listener.onChannelsChanged() }

        override fun onPublication(client: Client, event: ServerPublicationEvent) =
            post { listener.onEvent(event.channel, Event.parseFrom(event.data)) }

        override fun onMessage(client: Client, event: MessageEvent) = post { listener.onSignal(Event.parseFrom(event.data)) }

        /** Moves a callback from the library's thread to the client's dispatcher, which preserves its order. */
        private fun post(action: suspend () -> Unit) {
            scope.launch { if (closeCode.isActive) action() }
        }

        private fun clientOptions() = Options().also {
            it.token = token
            it.timeout = RESPONSE_TIMEOUT_MILLIS.toInt()
            it.data = JsonObject().apply {
                addProperty("payload", "proto")
                addProperty("sdk", "kith-kotlin")
                addProperty("model", options.device.model)
                addProperty("os", options.device.os)
                addProperty("app", options.device.app)
            }.toString().toByteArray()
            if (tokens.canRefresh) {
                it.tokenGetter = object : ConnectionTokenGetter() {
                    override fun getConnectionToken(event: ConnectionTokenEvent, callback: TokenCallback) = post { refresh(callback) }
                }
            }
        }

        private suspend fun refresh(callback: TokenCallback) {
            try {
                tokens.invalidate(token)
                token = tokens.get()
                if (closeCode.isActive) callback.Done(null, token)
            } catch (_: KithError) {
                closeCode.complete(0) // The next attempt asks for a token again, and handles the error.
            }
        }
    }

    // See "Disconnects" and "Error codes" in docs/requests.md.
    private companion object {
        val TOKEN_EXPIRED = setOf(109, 3005)
        val TOKEN_INVALID = setOf(101, 3500)
        const val TOO_MANY_SESSIONS = 3504
        const val DEVICE_SIGNED_OUT = 4502
        const val TLS_REQUIRED = 4501
        const val RESTRICTED = 4503

        val REFRESH_ENDINGS = mapOf(
            "device_signed_out" to Ending.SESSION_UNKNOWN, // A restored server also returns this.
            "own_account_deleted" to Ending.REVOKED,
            "refresh_token_reused" to Ending.REVOKED,
        )

        /** This client unsubscribed, or the channel is unknown, denied or invalid. */
        val FINAL_UNSUBSCRIBE = setOf(0, 102, 103, 107)
    }
}
