package kith.sdk

import com.google.protobuf.CodedInputStream
import com.google.protobuf.CodedOutputStream
import com.google.protobuf.MessageLite
import com.google.protobuf.WireFormat
import java.io.ByteArrayOutputStream
import java.io.IOException
import java.util.UUID
import kith.api.v1.Api
import kith.api.v1.ForwardRequest
import kith.api.v1.Method
import kith.api.v1.RosterRequest

/** The error codes of a query about a chat or a feature that is unavailable to the user. */
internal val NO_ACCESS = setOf("not_found", "denied", "unsupported")

/** Whether the request needs a part of the cluster that is down. Other chats may still work. */
internal val KithError.isUnreachable get() = reason == "cluster_unreachable"

internal fun randomId() = UUID.randomUUID().toString().replace("-", "")

/** An encoded request. It gets a random request ID if its method accepts one and the caller set none. */
internal class EncodedRequest(method: Method<*, *>, request: MessageLite) {
    val id: String = request.field(method.requestIdField)?.readString() ?: randomId()

    /** The chat that the request affects, or 0. */
    val chatId: Long = method.chatIdOf(request)

    val bytes: ByteArray = ByteArrayOutputStream().also { stream ->
        val output = CodedOutputStream.newInstance(stream)
        request.writeTo(output)
        if (method.requestIdField != 0 && request.field(method.requestIdField) == null) output.writeString(method.requestIdField, id)
        output.flush()
    }.toByteArray()

    init {
        // The server closes the connection on a much larger request, and the outbox would retry it forever.
        if (bytes.size > MAX_BYTES) throw KithError("too_large", "the request is larger than $MAX_BYTES bytes")
    }

    private companion object {
        const val MAX_BYTES = 64 shl 10
    }
}

/** Returns the chat that a request affects, or 0. */
internal fun Method<*, *>.chatIdOf(request: MessageLite): Long =
    (request as? ForwardRequest)?.toConversationId ?: request.field(conversationIdField)?.readUInt64() ?: 0

/** Returns a stream positioned at a field's value, or null if it is unset. Lite messages have no reflection. */
private fun MessageLite.field(number: Int): CodedInputStream? {
    val input = toByteString().newCodedInput()
    while (!input.isAtEnd) {
        val tag = input.readTag()
        if (WireFormat.getTagFieldNumber(tag) == number) return input
        input.skipField(tag)
    }
    return null
}

/** Adds the epoch in which a request's seqs were read. An epoch that the app has set follows it, and so takes precedence. */
internal fun withEpoch(method: String, request: ByteArray, epoch: String): ByteArray {
    val field = Api.epochField(method)
    if (field == 0 || epoch.isEmpty()) return request
    val prefix = ByteArray(CodedOutputStream.computeStringSize(field, epoch))
    CodedOutputStream.newInstance(prefix).writeString(field, epoch)
    return prefix + request
}

internal val Method<*, *>.usesHttp get() = isHttpOnly || isOpen || isAlways

@Suppress("UNCHECKED_CAST")
internal fun <Res : MessageLite> Method<*, Res>.decode(bytes: ByteArray): Res = try {
    response.parserForType.parseFrom(bytes) as Res
} catch (e: IOException) {
    throw offline(e)
}

/**
 * Keeps plaintext for an encrypted chat on the device. The server would reject it, but only after seeing it. The encryption
 * engine replaces the guard.
 */
internal class PlaintextGuard(private val cache: Cache, private val connection: Connection, private val isEnabled: Boolean = true) {
    /** The chats that the server has confirmed as unencrypted before this connection's first sync. It is null after that sync. */
    private var confirmed: MutableSet<Long>? = null

    fun onConnected() {
        confirmed = HashSet()
    }

    fun onSynced() {
        confirmed = null
    }

    /** Throws if the cache shows that the request must not be sent. */
    fun checkCached(method: String, chatId: Long) {
        if (isEnabled && cache[chatId]?.dialog?.info?.encrypted == true && !ALLOWED.matches(method)) throw refusal()
    }

    /** Is like [checkCached], but asks the server about a chat that this connection has not synced. */
    suspend fun check(method: String, chatId: Long) {
        val isKnown = confirmed?.contains(chatId) ?: (cache[chatId]?.dialog?.hasInfo() == true)
        checkCached(method, chatId)
        if (!isEnabled || chatId == 0L || isKnown || ALLOWED.matches(method)) return
        try {
            connection.rpc(Api.Encryption.roster().name, RosterRequest.newBuilder().setConversationId(chatId).build().toByteArray())
        } catch (e: KithError) {
            // Users can write to some chats without being members, such as comment threads.
            if (e.reason != "chat_not_encrypted" && e.code !in NO_ACCESS) throw e
            confirmed?.add(chatId)
            return
        }
        throw refusal()
    }

    private fun refusal() = KithError("invalid", "the chat is end-to-end encrypted, and the option encryption is not set", "encryption_required")

    private companion object {
        /** The methods that carry no message content. */
        val ALLOWED = Regex(
            """(Groups|Receipts|Typing|Directs|Modes|Folders|Push|People|Profiles|Reports|Encryption|Calls)\..*|""" +
                """Dialogs\.(?!SetDraft).*|Messages\.(History|Revoke|Delete|ClearHistory)|Timers\.(Set)?AutoDelete|Search\.Members""",
        )
    }
}
