package kith.sdk

import java.io.IOException
import java.util.concurrent.TimeUnit
import kotlinx.coroutines.suspendCancellableCoroutine
import okhttp3.Call
import okhttp3.Callback
import okhttp3.ConnectionPool
import okhttp3.Dispatcher
import okhttp3.HttpUrl
import okhttp3.HttpUrl.Companion.toHttpUrlOrNull
import okhttp3.MediaType.Companion.toMediaType
import okhttp3.OkHttpClient
import okhttp3.Request
import okhttp3.RequestBody.Companion.toRequestBody
import okhttp3.Response
import okhttp3.WebSocket
import okhttp3.WebSocketListener

/** How long to wait for a response. It is long because retrying on a slow network only adds traffic. */
internal const val RESPONSE_TIMEOUT_MILLIS = 30_000L

internal class Http(url: String) {
    private val base = url.toHttpUrlOrNull() ?: throw KithError("invalid", "url must start with https:// or http://")

    // An open WebSocket counts as a running call, so a shared dispatcher would limit the clients in a process.
    private val dispatcher by lazy { Dispatcher(shared.dispatcher.executorService) }

    fun url(path: String): HttpUrl.Builder = base.newBuilder().addPathSegments(path)

    suspend fun post(method: String, body: ByteArray, token: String? = null): ByteArray {
        val request = Request.Builder().url(url("v1/$method").build()).post(body.toRequestBody("application/protobuf".toMediaType()))
        return execute(request, token) { it.requireSuccess().body!!.bytes() }
    }

    /** Sends a request, and runs [read] on one of OkHttp's threads. Cancellation also aborts the response's body. */
    suspend fun <T> execute(request: Request.Builder, token: String?, read: (Response) -> T): T = suspendCancellableCoroutine { waiter ->
        if (token != null) request.header("Authorization", "Bearer $token")
        val call = client(pool).newCall(request.build())
        waiter.invokeOnCancellation { call.cancel() }
        call.enqueue(object : Callback {
            override fun onFailure(call: Call, e: IOException) = waiter.resumeWith(Result.failure(offline(e)))

            override fun onResponse(call: Call, response: Response) = waiter.resumeWith(
                runCatching { response.use(read) }.recoverCatching { throw if (it is IOException) offline(it) else it },
            )
        })
    }

    /** Opens a WebSocket on a new connection, because a pooled one may be dead. */
    fun openWebSocket(listener: WebSocketListener): WebSocket {
        val request = Request.Builder().url(url("connection/websocket").build()).header("Sec-WebSocket-Protocol", "centrifuge-protobuf")
        return client(ConnectionPool()).newWebSocket(request.build(), listener)
    }

    /** Fails the running requests with `offline`. */
    fun cancelCalls() = dispatcher.cancelAll()

    private fun client(pool: ConnectionPool) = shared.newBuilder().dispatcher(dispatcher).connectionPool(pool).build()

    companion object {
        @Volatile
        private var pool = ConnectionPool()

        /** Makes later requests use new connections. Eviction alone would keep an HTTP/2 connection that is in use. */
        fun dropConnections() {
            pool.evictAll()
            pool = ConnectionPool()
        }

        /** Holds the threads and the TLS session cache of all connections. */
        private val shared by lazy {
            OkHttpClient.Builder()
                .minWebSocketMessageToCompress(Long.MAX_VALUE) // The size of a compressed request would depend on its text.
                .readTimeout(RESPONSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .writeTimeout(RESPONSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .build()
        }
    }
}

private const val MAX_ERROR_BYTES = 64L shl 10

internal fun Response.requireSuccess(): Response {
    if (isSuccessful) return this
    // Responses to HEAD have no body, and a proxy's errors have another format.
    throw KithError.fromJson(peekBody(MAX_ERROR_BYTES).string()) ?: when {
        code == 401 && request.method == "HEAD" -> signedOut()
        code == 413 -> KithError("too_large", "the request is too large for a proxy")
        else -> offline(IOException("HTTP status $code"))
    }
}
