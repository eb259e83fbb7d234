package kith.sdk

import java.net.InetAddress
import java.net.ServerSocket
import java.net.Socket
import kith.api.v1.Event
import kotlin.test.*
import kotlinx.coroutines.*
import okio.ByteString.Companion.decodeHex
import okio.ByteString.Companion.encodeUtf8

class ConnectionTest {
    @Test(timeout = 120_000)
    fun callWhileServerClosesKeepsDisconnectCode() = runBlocking {
        ServerSocket(0, 1, InetAddress.getByName("127.0.0.1")).use { server ->
            val tokens = TokenSource(null) {}.apply { set("x.${"""{"sub":"ann"}""".encodeUtf8().base64Url()}.x") }
            val connection = Connection(Http("http://127.0.0.1:${server.localPort}"), tokens, this, KithOptions(), IgnoringListener)
            connection.start()
            fun call(bytes: Int) = launch { assertFailsWith<KithError> { connection.rpc("A.B", ByteArray(bytes)) } }

            withContext(Dispatchers.IO) { server.accept().apply { acceptClient() } }.use { socket ->
                suspend fun read() = withContext(Dispatchers.IO) { socket.inputStream.read(ByteArray(4096)) }
                connection.awaitConnected()
                call(12 shl 20) // The client is still writing this request when the server closes.
                repeat(10) { read() }
                socket.outputStream.write(CLOSE_SIGNED_OUT)
                while (read() >= 0) call(0)
            }
            assertEquals(Connection.Ending.REVOKED, withTimeoutOrNull(30_000) { connection.ending.await() })
        }
    }

    @Test
    fun stallLimitDoublesUntilItsMethodIsAnswered() {
        val limits = StallLimits()
        for (seconds in listOf(10L, 20L, 40L, 80L, 80L)) {
            assertEquals(seconds, limits["Messages.History"].inWholeSeconds)
            limits.raise("Messages.History")
            limits.reset("Dialogs.Sync")
        }
        limits.reset("Messages.History")
        assertEquals(10, limits["Messages.History"].inWholeSeconds)
    }

    /** Answers the WebSocket upgrade (RFC 6455, section 4.2.2) and the connect command. */
    private fun Socket.acceptClient() {
        val headers = inputStream.bufferedReader().lineSequence().takeWhile { it.isNotEmpty() }.toList()
        val key = headers.single { it.startsWith("Sec-WebSocket-Key") }.substringAfter(": ")
        val accept = "${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encodeUtf8().sha1().base64()
        outputStream.write("HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: $accept\r\n\r\n".toByteArray())
        inputStream.read()
        outputStream.write(CONNECTED)
    }

    private object IgnoringListener : Connection.Listener {
        override fun onConnected() {}
        override fun onDisconnected() {}
        override fun onHeartbeat() {}
        override fun onSubscribed(channel: String) {}
        override fun onUnsubscribed() {}
        override fun onEvent(channel: String, event: Event) {}
        override fun onSignal(event: Event) {}
    }

    private companion object {
        /** A binary frame with the reply `{id: 1, connect: {ping: 120}}`. */
        val CONNECTED = "82070608012a023878".decodeHex().toByteArray()

        /** A close frame with the code 4502. */
        val CLOSE_SIGNED_OUT = "88021196".decodeHex().toByteArray()
    }
}
