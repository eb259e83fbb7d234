package kith.sdk

import com.google.protobuf.ByteString
import com.google.protobuf.MessageLite
import com.google.protobuf.Parser
import kith.engine.NativeEngine
import kith.engine.v1.Answer
import kith.engine.v1.Failure
import kith.engine.v1.FileOperation
import kith.engine.v1.Input
import kith.engine.v1.Open
import kith.engine.v1.Output
import kith.engine.v1.Outputs
import kith.engine.v1.Reply
import kith.engine.v1.Request
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.coroutines.yield

/**
 * Runs one encryption engine on a store, and closes both when [scope] ends. See sdk/engine/README.md.
 *
 * Use it only on the dispatcher of [scope], which must run one coroutine at a time. Call [NativeEngine.load] first.
 */
internal class EngineLoop(val store: EngineStore, private val host: Host, private val scope: CoroutineScope, private val clock: () -> Long) {
    interface Host {
        /** Runs a `call`, a `transfer` or a READ_SOURCE, and returns its bytes. Several can run at once. */
        suspend fun serve(output: Output): ByteArray

        /** Handles an `event`, a `state`, a `chat` or an `error`. */
        fun onOutput(output: Output) {}
    }

    private val inputs = Channel<Input.Builder>(Channel.UNLIMITED)
    private val replies = HashMap<Long, CompletableDeferred<Reply>>()
    private var lastId = 0L
    private var wakeAt = 0L
    private var timer: Job? = null

    /** Why the loop has stopped. Later requests fail with it. */
    private var failure: KithError? = null

    /** Keeps [close] from releasing the engine during an exchange. */
    private val handleLock = Any()
    private val handle = NativeEngine.create()

    private val job = scope.launch {
        for (input in inputs) handle(withContext(Dispatchers.IO) { exchange(input) })
    }

    init {
        job.invokeOnCompletion { close() }
    }

    /** Loads the store. Call it first. If it fails, the loop is closed. */
    suspend fun open(userId: String, key: ByteArray?) {
        val open = Open.newBuilder().setUserId(userId).setPreview(store.readOnly)
        if (key != null) open.storeKey = ByteString.copyFrom(key)
        try {
            awaitReply { Input.newBuilder().setOpen(open.setId(it)) }
        } catch (e: KithError) {
            close(e)
            throw e
        }
    }

    fun send(input: Input.Builder) {
        inputs.trySend(input)
    }

    /** Returns the engine's response, or null if the request must go to the server unchanged. */
    suspend fun request(method: String, body: ByteArray, chatIds: List<Long> = emptyList()): ByteArray? {
        val request = Request.newBuilder().setMethod(method).setBody(ByteString.copyFrom(body)).addAllConversationIds(chatIds)
        return awaitReply { Input.newBuilder().setRequest(request.setId(it)) }.takeUnless { it.pass }?.body?.toByteArray()
    }

    /** Calls a method of the service Engine. */
    suspend fun <T> call(method: String, request: MessageLite, response: Parser<T>): T =
        response.parseFrom(request("Engine.$method", request.toByteArray()) ?: throw KithError("internal", "the engine has not answered"))

    /** Releases the engine and the store, and fails the requests with [cause]. */
    fun close(cause: KithError = KithError("internal", "the encryption engine has stopped")) {
        if (failure != null) return
        failure = cause
        inputs.close()
        job.cancel()
        timer?.cancel()
        for (reply in replies.values.toList()) reply.completeExceptionally(cause)
        synchronized(handleLock) { NativeEngine.close(handle) }
        store.close()
    }

    private suspend fun awaitReply(input: (id: Long) -> Input.Builder): Reply {
        failure?.let { throw it }
        val id = ++lastId
        val pending = CompletableDeferred<Reply>()
        replies[id] = pending
        send(input(id))
        try {
            return pending.await().also { if (it.hasError()) throw it.error.toError() }
        } finally {
            replies -= id
        }
    }

    private fun exchange(input: Input.Builder): Outputs {
        val bytes = input.setNow(clock()).build().toByteArray()
        return Outputs.parseFrom(synchronized(handleLock) { NativeEngine.exchange(handle, bytes) } ?: ByteArray(0))
    }

    private suspend fun handle(outputs: Outputs) {
        for (output in outputs.outputsList) {
            when {
                output.hasReply() -> {
                    replies[output.reply.id]?.complete(output.reply)
                    yield() // The caller sees the reply before the events that follow it.
                }

                output.hasCall() -> scope.launch { answer(output) { Answer.newBuilder().setBody(serve(output)) } }

                output.hasTransfer() || output.file.type == FileOperation.Type.READ_SOURCE ->
                    scope.launch { answer(output) { Answer.newBuilder().setData(serve(output)) } }

                output.id != 0L -> answer(output) { withContext(Dispatchers.IO) { store.serve(output) } }

                else -> host.onOutput(output)
            }
        }
        if (outputs.wakeAt != wakeAt) wake(outputs.wakeAt)
    }

    private suspend fun serve(output: Output) = ByteString.copyFrom(host.serve(output))

    private suspend fun answer(output: Output, action: suspend () -> Answer.Builder) {
        val answer = try {
            action()
        } catch (e: KithError) {
            Answer.newBuilder().setError(Failure.newBuilder().setCode(e.code).setReason(e.reason).setMessage(e.message).putAllParams(e.params))
        }
        send(Input.newBuilder().setAnswer(answer.setId(output.id)))
    }

    private fun wake(at: Long) {
        wakeAt = at
        timer?.cancel()
        if (at == 0L) return
        timer = scope.launch {
            delay(at - clock())
            wakeAt = 0
            send(Input.newBuilder())
        }
    }
}

internal fun Failure.toError() = KithError(code, message, reason, paramsMap)
