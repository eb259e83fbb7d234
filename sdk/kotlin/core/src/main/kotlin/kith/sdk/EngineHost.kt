package kith.sdk

import com.google.protobuf.MessageLite
import com.google.protobuf.Parser
import java.io.File
import java.io.FileOutputStream
import kith.api.v1.Api
import kith.api.v1.Event
import kith.api.v1.ForwardRequest
import kith.api.v1.Media
import kith.engine.v1.ChatEvent
import kith.engine.v1.ChatStatus
import kith.engine.v1.ChatUpdate
import kith.engine.v1.DeviceStatus
import kith.engine.v1.Input
import kith.engine.v1.Output
import kith.engine.v1.ReadFileRequest
import kith.engine.v1.ReadFileResponse
import kith.engine.v1.UploadRequest
import kith.engine.v1.UploadResponse
import kith.sdk.stored.StoredUpload
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext

/** Puts the encryption engine between a client and its connection. If the engine cannot start, every request fails. */
internal class EngineHost(private val client: KithClient, private val options: Encryption) : EngineLoop.Host {
    /** Null while the user's tenant is unknown. */
    private var loop: EngineLoop? = null

    /** Why the store could not be opened. */
    var failure: KithError? = null
        private set

    val device = MutableStateFlow(deviceStatus(DeviceStatus.State.STARTING))
    val chats = MutableStateFlow(emptyMap<Long, ChatStatus>())

    /** Changes whenever a blocked request may succeed. */
    val revision = MutableStateFlow(0L)

    /** Opens the store of [owner], and waits until its chats are loaded. It throws `store_in_use`, and reports other failures. */
    suspend fun open(owner: String) {
        try {
            val started = EngineLoop(EngineStore(options.directory, owner), this, client.scope, client.options.clock)
            loop = started
            started.open(client.userId, options.key)
            client.cache.extendToDecrypted()
        } catch (e: KithError) {
            failure = e
            if (e.reason == "store_in_use") throw e
            client.options.report(e)
        }
    }

    /** Is like [open], for a running client. */
    fun openLater(owner: String) {
        client.scope.launch(start = CoroutineStart.UNDISPATCHED) { open(owner) }
    }

    /** Closes the engine, and deletes the store of [owner]. */
    fun erase(owner: String) {
        loop?.close(signedOut())
        chats.value = emptyMap()
        device.value = deviceStatus(DeviceStatus.State.STARTING)
        EngineStore.erase(options.directory, owner)
    }

    fun setConnected(connected: Boolean) {
        loop?.send(Input.newBuilder().setConnected(connected))
    }

    /** Passes a publication or a signal to the engine, which returns what the client must apply. */
    fun onEvent(chatId: Long?, event: Event, isSignal: Boolean) {
        val chatEvent = ChatEvent.newBuilder().setConversationId(chatId ?: 0).setEvent(event).setSignal(isSignal)
        loop?.send(Input.newBuilder().setEvent(chatEvent))
    }

    /** Returns the engine's response to an API call, or null if the call must go to the server. */
    suspend fun request(method: String, request: ByteArray, chatId: Long): ByteArray? {
        val source = if (method == Api.Messages.forward().name) ForwardRequest.parseFrom(request).conversationId else 0
        return awaitLoop().request(method, request, listOf(source, chatId).filter { it != 0L })
    }

    suspend fun <T> call(method: String, request: MessageLite, response: Parser<T>): T = awaitLoop().call(method, request, response)

    /** Encrypts and uploads the file of an outbox item. It returns null if the chat is not encrypted. */
    suspend fun upload(itemId: String, chatId: Long, upload: StoredUpload, isMedia: Boolean): Media? {
        val request = UploadRequest.newBuilder().setConversationId(chatId).setRequestId(itemId).setSource(itemId)
            .setBytes(upload.bytes).setMime(upload.mime).setMedia(isMedia).setOriginal(upload.original)
        val response = UploadResponse.parseFrom(request("Engine.Upload", request.build().toByteArray(), chatId) ?: return null)
        return Media.newBuilder().setRef(response.ref).setMime(response.mime).setBytes(response.bytes).build()
    }

    /** Appends to [partial] what it lacks of a decrypted file. */
    suspend fun download(ref: String, partial: File) {
        do {
            val request = ReadFileRequest.newBuilder().setRef(ref).setOffset(partial.length()).build()
            val part = call("ReadFile", request, ReadFileResponse.parser())
            withContext(Dispatchers.IO) { accessStorage { FileOutputStream(partial, true).use(part.data::writeTo) } }
        } while (!part.data.isEmpty && partial.length() < part.bytes)
    }

    override suspend fun serve(output: Output): ByteArray = when {
        output.hasCall() -> client.transmitRaw(output.call.method, output.call.body.toByteArray(), output.call.method in HTTP_ONLY)

        output.hasTransfer() -> {
            client.transfers.transfer(output.transfer, awaitLoop().store.file(output.transfer.name))
            ByteArray(0)
        }

        else -> {
            val upload = client.outbox.uploadOf(output.file.name) ?: throw KithError("not_found", "the upload was discarded")
            upload.read(output.file.offset, output.file.size.toLong())
        }
    }

    override fun onOutput(output: Output) {
        when {
            output.hasEvent() -> client.sync.dispatch(output.event.conversationId.takeIf { it != 0L }, output.event.event, output.event.signal)

            output.hasChat() -> onChat(output.chat)

            output.hasError() -> client.options.report(output.error.toError())

            output.hasState() && device.value != output.state -> {
                device.value = output.state
                revision.value++
            }
        }
    }

    private fun onChat(update: ChatUpdate) {
        val id = update.status.conversationId
        val next = if (update.removed) chats.value - id else chats.value + (id to update.status)
        if (next != chats.value) revision.value++
        chats.value = next
        if (update.removed) client.outbox.failAll(id, KithError("invalid", "the chat is gone, or is no longer encrypted", "encryption_refused"))
        client.cache.applyUpdate(update, client.userId)
        if (update.hasLocal() && client.cache[id]?.peer == null) client.sync.request() // Fetches the peer's card.
    }

    private suspend fun awaitLoop(): EngineLoop {
        if (loop == null && failure == null) client.tokens.get() // The first token names the tenant, which opens the store.
        return loop?.takeIf { failure == null } ?: throw failure ?: offline()
    }

    private companion object {
        /** The engine's calls that the WebSocket does not accept. */
        val HTTP_ONLY = listOf(Api.Keys.claim(), Api.Mailbox.send(), Api.EncryptedFiles.begin(), Api.EncryptedFiles.delete()).map { it.name }
    }
}

internal fun deviceStatus(state: DeviceStatus.State): DeviceStatus = DeviceStatus.newBuilder().setState(state).build()
