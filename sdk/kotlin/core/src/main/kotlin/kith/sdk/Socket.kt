package kith.sdk

import io.github.centrifugal.centrifuge.internal.protocol.Protocol.Command
import io.github.centrifugal.centrifuge.internal.protocol.Protocol.Reply
import java.io.IOException
import kotlin.time.Duration
import kotlin.time.Duration.Companion.seconds
import kotlin.time.TimeSource
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.delay
import kotlinx.coroutines.job
import kotlinx.coroutines.launch
import kotlinx.coroutines.plus
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.coroutines.yield
import okhttp3.Response
import okhttp3.WebSocket
import okhttp3.WebSocketListener
import okio.Buffer
import okio.ByteString

/**
 * How long each method may wait without incoming data. A stall doubles the limit, because a large response on a slow link
 * looks like silence. Limits are per method, so that the small responses after a reconnect do not reset them.
 */
internal class StallLimits {
    private val raised = HashMap<String, Duration>()

    operator fun get(method: String) = raised[method] ?: MIN

    fun raise(method: String) {
        if (method.isEmpty()) return // Commands other than calls, such as connect, have small replies.
        raised[method] = minOf(get(method) * 2, MAX)
    }

    fun reset(method: String) {
        raised -= method
    }

    companion object {
        val MIN = 10.seconds
        val MAX = 80.seconds
    }
}

/**
 * One WebSocket with Centrifuge's protocol (docs/api.md). It uses only the message types of centrifuge-java, whose client
 * hides pings, cannot abort a dead socket, and never resumes a TLS session. [onPush] receives pushes and pings.
 */
internal class Socket(http: Http, parent: CoroutineScope, private val limits: StallLimits, private val onPush: (Reply) -> Unit) {
    private class Call(val method: String) {
        val reply = CompletableDeferred<Reply>()
    }

    /** Is canceled when the socket closes. */
    private val scope = parent + SupervisorJob(parent.coroutineContext.job)

    /** The server's disconnect code, [LOST] or [STALLED]. */
    val closeCode = CompletableDeferred<Int>()
    var pingInterval = Duration.INFINITE
        private set

    private val calls = HashMap<Int, Call>()
    private var lastId = 0
    private var silentSince = TimeSource.Monotonic.markNow()
    private var watchdog: Job? = null
    private var receivedMessages = 0L

    /** Moves OkHttp's callbacks to the client's dispatcher, in order. */
    private val callbacks = Channel<suspend () -> Unit>(Channel.UNLIMITED)
    private val webSocket = http.openWebSocket(object : WebSocketListener() {
        override fun onMessage(webSocket: WebSocket, bytes: ByteString) = post { receive(bytes) }

        override fun onClosing(webSocket: WebSocket, code: Int, reason: String) = post { close(code) }

        override fun onFailure(webSocket: WebSocket, t: Throwable, response: Response?) = post { close(LOST) }
    })

    init {
        scope.launch {
            try {
                for (callback in callbacks) callback()
            } catch (_: IOException) {
                // A message was malformed. The next connection syncs what it contained.
            } finally {
                close(LOST)
            }
        }
    }

    /** Sends a command, and returns its reply, which can have an error. It throws `offline` if the socket closes first. */
    suspend fun request(command: Command.Builder): Reply {
        if (closeCode.isCompleted) throw offline()
        if (calls.isEmpty()) silentSince = TimeSource.Monotonic.markNow()
        val call = Call(command.rpc.method)
        lastId++
        calls[lastId] = call
        send(command.setId(lastId).build())
        restartWatchdog()
        val reply = withTimeoutOrNull(StallLimits.MAX) { call.reply.await() }
        if (reply != null) return reply
        close(LOST)
        throw offline()
    }

    /** Runs [action] in the background until the socket closes. If it throws a [KithError], the socket is closed. */
    fun launch(action: suspend () -> Unit): Job = scope.launch {
        try {
            action()
        } catch (_: KithError) {
            close(LOST)
        }
    }

    /** Closes the socket as stalled unless data arrives within [limit]. */
    fun expectData(limit: Duration) {
        val before = receivedMessages
        scope.launch {
            delay(limit)
            if (receivedMessages == before) close(STALLED)
        }
    }

    /** Closes the socket without a handshake, and fails its calls. Only the first [code] counts. */
    fun close(code: Int) {
        closeCode.complete(code)
        webSocket.cancel()
        scope.cancel()
        for (call in calls.values) call.reply.completeExceptionally(offline())
        calls.clear()
    }

    private fun post(callback: suspend () -> Unit) {
        callbacks.trySend(callback)
    }

    private fun send(command: Command) {
        val buffer = Buffer()
        command.writeDelimitedTo(buffer.outputStream())
        webSocket.send(buffer.readByteString()) // If this fails, a callback reports why.
    }

    private suspend fun receive(message: ByteString) {
        receivedMessages++
        silentSince = TimeSource.Monotonic.markNow()
        watchdog?.cancel()
        val input = message.toByteArray().inputStream()
        while (closeCode.isActive) {
            val reply = Reply.parseDelimitedFrom(input) ?: break
            if (reply.id != 0) {
                complete(reply)
            } else if (reply.push.hasDisconnect()) {
                close(reply.push.disconnect.code)
            } else {
                if (!reply.hasPush()) send(Command.getDefaultInstance()) // The pong.
                onPush(reply)
            }
        }
        restartWatchdog()
        yield() // A flood of events must not starve the client's other work.
    }

    private suspend fun complete(reply: Reply) {
        val call = calls.remove(reply.id) ?: return
        if (reply.connect.ping > 0) pingInterval = reply.connect.ping.seconds
        limits.reset(call.method)
        call.reply.complete(reply)
        yield() // The caller sees the reply before the pushes that follow it.
    }

    private fun restartWatchdog() {
        val limit = calls.values.maxOfOrNull { limits[it.method] } ?: (pingInterval + StallLimits.MIN)
        watchdog?.cancel()
        watchdog = scope.launch {
            delay(limit - silentSince.elapsedNow())
            calls.values.map { it.method }.distinct().forEach(limits::raise)
            close(STALLED)
        }
    }

    companion object {
        const val LOST = 0
        const val STALLED = -1
    }
}
