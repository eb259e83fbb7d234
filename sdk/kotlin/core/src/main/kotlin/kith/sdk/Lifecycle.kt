package kith.sdk

import kith.api.v1.Api
import kith.api.v1.SetForegroundRequest
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeoutOrNull

/** Decides when the client is connected, and tells the server whether the app is in the foreground. */
internal class Lifecycle(private val client: KithClient, private val stayConnected: Boolean) {
    private val connection get() = client.connection

    /** Null until the app calls [setForeground]. */
    private var foreground: Boolean? = null

    /** Whether the server has answered the latest change of [foreground]. */
    private val reported = MutableStateFlow(true)

    /** The number of flushes and calls that need the connection. */
    private var holds = 0

    /** Whether the client connects only for the app's own requests. */
    val isOnDemand get() = foreground == false && !stayConnected

    fun setForeground(next: Boolean) {
        val wasBackground = foreground == false
        if (!next && wasBackground) return
        foreground = next
        reported.value = false
        if (!next) {
            client.store.flush()
            report()
            if (isOnDemand) connection.expectData(FLUSH_STALL_LIMIT)
            flush()
        } else if (wasBackground || connection.firstAttempt.isCompleted) {
            replaceSocket() // It may have died while the process was suspended.
        }
    }

    fun reconnect() {
        if (!connection.isStarted) return
        client.http.cancelCalls()
        replaceSocket()
    }

    /** Renews the foreground state on the server, or reports a change. After a failure, the next heartbeat tries again. */
    fun report() {
        val value = foreground ?: return
        if (!value && reported.value) return
        client.scope.launch {
            try {
                client.callOnce(Api.Push.setForeground(), SetForegroundRequest.newBuilder().setForeground(value).build())
            } catch (e: KithError) {
                if (e.retryable) return@launch
            }
            if (foreground == value) reported.value = true
        }
    }

    /** In the background, connects until the outbox is sent, for up to [FLUSH_TIMEOUT]. */
    fun flush() {
        if (!isOnDemand) return
        hold()
        client.scope.launch {
            withTimeoutOrNull(FLUSH_TIMEOUT) {
                reported.first { it }
                client.outbox.publish()
                client.outbox.items.first { items -> items.all { it.error != null } }
            }
            release()
        }
    }

    /** Runs [action], and keeps the client connected meanwhile, even in the background. */
    suspend fun <T> withConnection(action: suspend () -> T): T {
        hold()
        try {
            return action()
        } finally {
            client.scope.launch {
                if (isOnDemand) delay(LINGER)
                release()
            }
        }
    }

    private fun hold() {
        holds++
        if (!connection.isStarted) replaceSocket()
    }

    private fun release() {
        holds--
        if (holds > 0 || !isOnDemand) return
        client.store.flush()
        connection.stop()
        client.outbox.restart()
    }

    private fun replaceSocket() {
        Http.dropConnections()
        connection.start()
        client.outbox.restart()
    }

    private companion object {
        val FLUSH_TIMEOUT = 5.seconds

        /** Leaves a flush enough time to replace a dead socket. */
        val FLUSH_STALL_LIMIT = 2.seconds

        /** Lets consecutive calls in the background share a connection. */
        val LINGER = 1.seconds
    }
}
