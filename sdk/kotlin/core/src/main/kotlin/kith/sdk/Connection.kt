package kith.sdk

import com.google.gson.JsonObject
import com.google.protobuf.ByteString
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.Command
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.ConnectRequest
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.RPCRequest
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.RefreshRequest
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.Reply
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.SubscribeRequest
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.SubscribeResult
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.UnsubscribeRequest
import java.io.IOException
import kith.api.v1.Event
import kotlin.time.Duration
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch

/** Keeps a [Socket] connected between [start] and [stop]. [Sync] fetches the events missed between sockets. */
internal class Connection(
    private val http: Http,
    private val tokens: TokenSource,
    private val scope: CoroutineScope,
    private val options: KithOptions,
    private val listener: Listener,
) {
    interface Listener {
        fun onConnected()
        fun onDisconnected()
        fun onHeartbeat()
        fun onSubscribed(channel: String)
        fun onUnsubscribed()
        fun onEvent(channel: String, event: Event)
        fun onSignal(event: Event)
    }

    /** Why the client must stop. See "Signing out" in docs/sdks.md. */
    enum class Ending { REPLACED, TOKEN_REJECTED, SESSION_UNKNOWN, REVOKED }

    /** Continues a subscription from the last event that its owner has applied. */
    interface Recovery {
        fun prepare(request: SubscribeRequest.Builder)
        fun onSubscribed(result: SubscribeResult)

        /** Called when the server refuses the subscription. */
        fun reset()
    }

    /** An explicit subscription. [onData] receives the subscribe reply's data, which can be empty, and each publication. */
    private class Watch(val data: ByteArray?, val recovery: Recovery?, val onData: (ByteArray) -> Unit) {
        var job: Job? = null
        var unsubscribed = Job()
    }

    private val watches = HashMap<String, Watch>()
    private val connected = MutableStateFlow<Socket?>(null)
    private val stallLimits = StallLimits()
    private var job: Job? = null

    /** Completes when the first attempt has connected or failed. */
    val firstAttempt = Job()

    /** Completes when the client must stop. After that, [start] does nothing. */
    val ending = CompletableDeferred<Ending>()

    val isStarted get() = job != null
    val isConnected get() = connected.value != null

    /** Connects at once, and replaces any current socket. */
    fun start() {
        if (ending.isCompleted) return
        stop()
        job = scope.launch {
            ending.complete(keepConnected())
            firstAttempt.complete()
        }
    }

    fun stop() {
        job?.cancel()
        job = null
        connected.value?.let(::drop)
    }

    suspend fun awaitConnected() {
        connected.first { it != null }
    }

    /** Replaces the current socket unless data arrives within [limit]. */
    fun expectData(limit: Duration) {
        connected.value?.expectData(limit)
    }

    /** Calls a method once. It throws `offline` at once if there is no connection. */
    suspend fun rpc(method: String, request: ByteArray): ByteArray {
        val socket = connected.value ?: throw offline()
        val reply = socket.request(Command.newBuilder().setRpc(RPCRequest.newBuilder().setMethod(method).setData(ByteString.copyFrom(request))))
        if (reply.hasError()) throw KithError.fromJson(reply.error.message) ?: offline(IOException(reply.error.message))
        return reply.rpc.data.toByteArray()
    }

    /** Subscribes to a channel on this and later connections, unless it is already watched. */
    fun watch(channel: String, data: ByteArray? = null, recovery: Recovery? = null, onData: (ByteArray) -> Unit) {
        if (channel in watches) return
        val watch = Watch(data, recovery, onData)
        watches[channel] = watch
        connected.value?.let { subscribe(it, channel, watch) }
    }

    fun unwatch(channel: String) {
        val watch = watches.remove(channel) ?: return
        watch.job?.cancel()
        val socket = connected.value ?: return
        socket.launch { socket.request(Command.newBuilder().setUnsubscribe(UnsubscribeRequest.newBuilder().setChannel(channel))) }
    }

    private suspend fun keepConnected(): Ending {
        val backoff = Backoff(options)
        var rejected = false
        while (true) {
            var code = Socket.LOST
            try {
                val attempt = Attempt(tokens.get())
                code = attempt.run()
                if (attempt.wasConnected) {
                    backoff.reset()
                    rejected = false
                }
                when (code) {
                    TOO_MANY_SESSIONS -> return Ending.REPLACED
                    DEVICE_SIGNED_OUT -> return Ending.REVOKED
                    in TOKEN_EXPIRED, in TOKEN_INVALID -> {
                        if (!tokens.canRefresh || (rejected && code in TOKEN_INVALID)) return Ending.TOKEN_REJECTED
                        rejected = code in TOKEN_INVALID // A new token helps if the signing key was rotated.
                        tokens.invalidate(attempt.token)
                    }
                    TLS_REQUIRED -> options.report(KithError("denied", "the server requires an https:// URL"))
                    RESTRICTED -> options.report(KithError("restricted", "the user must meet a requirement; call Devices.Requirements"))
                }
            } catch (e: KithError) {
                if (e.code == KithError.UNAUTHORIZED) return REFRESH_ENDINGS[e.reason] ?: Ending.TOKEN_REJECTED
                options.report(e)
            }
            firstAttempt.complete()
            if (code == Socket.STALLED) {
                Http.dropConnections()
                http.cancelCalls() // Transfers resume on new connections.
            } else {
                backoff.pause()
            }
        }
    }

    private fun drop(socket: Socket) {
        socket.close(Socket.LOST)
        if (connected.value !== socket) return
        connected.value = null
        listener.onDisconnected()
    }

    private fun subscribe(socket: Socket, channel: String, watch: Watch) {
        val request = SubscribeRequest.newBuilder().setChannel(channel).setData(ByteString.copyFrom(watch.data ?: ByteArray(0)))
        val backoff = Backoff(options)
        watch.job = socket.launch {
            while (true) {
                watch.recovery?.prepare(request)
                val reply = socket.request(Command.newBuilder().setSubscribe(request))
                if (reply.error.code in FINAL_SUBSCRIBE_ERRORS) {
                    watch.recovery?.reset()
                    break
                }
                if (!reply.hasError()) {
                    watch.unsubscribed = Job()
                    watch.recovery?.onSubscribed(reply.subscribe)
                    watch.onData(reply.subscribe.data.toByteArray())
                    watch.unsubscribed.join()
                }
                backoff.pause()
            }
        }
    }

    private fun onPush(reply: Reply) {
        val push = reply.push
        val watch = watches[push.channel]
        when {
            !reply.hasPush() -> listener.onHeartbeat()
            push.hasMessage() -> listener.onSignal(Event.parseFrom(push.message.data))
            push.hasPub() && watch != null -> watch.onData(push.pub.data.toByteArray())
            push.hasPub() && !push.channel.startsWith("p:") -> listener.onEvent(push.channel, Event.parseFrom(push.pub.data))
            push.hasSubscribe() -> listener.onSubscribed(push.channel)
            push.hasUnsubscribe() -> {
                watch?.unsubscribed?.complete() // Makes it subscribe again.
                if (push.unsubscribe.code != UNSUBSCRIBED_IDLE) listener.onUnsubscribed()
            }
        }
    }

    private inner class Attempt(var token: String) {
        var wasConnected = false
        private val socket = Socket(http, scope, stallLimits, ::onPush)

        /** Connects, and returns the socket's close code. */
        suspend fun run(): Int = try {
            connect()
            socket.closeCode.await()
        } finally {
            drop(socket)
        }

        private suspend fun connect() {
            val reply = try {
                socket.request(Command.newBuilder().setConnect(ConnectRequest.newBuilder().setToken(token).setData(connectData())))
            } catch (_: KithError) {
                return // The close code has the cause.
            }
            if (reply.hasError()) return socket.close(reply.error.code)
            wasConnected = true
            connected.value = socket
            firstAttempt.complete()
            for ((channel, watch) in watches) subscribe(socket, channel, watch)
            if (reply.connect.expires && tokens.canRefresh) socket.launch { refreshTokens(reply.connect.ttl) }
            if (socket.pingInterval > MAX_HEARTBEAT_INTERVAL) socket.launch { addHeartbeats() }
            listener.onConnected()
        }

        /** If getting a token fails, the socket closes. The next attempt asks again, and handles the error. */
        private suspend fun refreshTokens(firstTtl: Int) {
            var ttl = firstTtl
            do {
                delay(ttl.toUInt().toLong().seconds)
                tokens.invalidate(token)
                token = tokens.get()
                val reply = socket.request(Command.newBuilder().setRefresh(RefreshRequest.newBuilder().setToken(token)))
                if (reply.hasError()) socket.close(reply.error.code)
                ttl = reply.refresh.ttl
            } while (reply.refresh.expires)
        }

        private suspend fun addHeartbeats() {
            while (true) {
                delay(MAX_HEARTBEAT_INTERVAL)
                listener.onHeartbeat()
            }
        }

        private fun connectData(): ByteString {
            val data = JsonObject().apply {
                addProperty("payload", "proto")
                addProperty("lazy_channels", true)
                addProperty("sdk", "kith-kotlin")
                addProperty("model", options.device.model)
                addProperty("os", options.device.os)
                addProperty("app", options.device.app)
            }
            return ByteString.copyFromUtf8("$data")
        }
    }

    // See "Handle disconnects" and "Handle errors" in docs/api.md.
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

        /** The channel is unknown, denied or invalid. */
        val FINAL_SUBSCRIBE_ERRORS = setOf(102, 103, 107)

        /** The server dropped a quiet channel, and will announce it again before its next event. */
        const val UNSUBSCRIBED_IDLE = 2001

        /** Heartbeats accompany pongs, unless the server pings less often than `Push.SetForeground` requires. */
        val MAX_HEARTBEAT_INTERVAL = 45.seconds
    }
}
