package kith.sdk

import java.io.File
import kith.engine.NativeEngine
import kith.engine.v1.FoundMessage
import kith.engine.v1.MessageRequest
import kith.engine.v1.Output
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.cancelChildren
import kotlinx.coroutines.withContext

/**
 * Turns on end-to-end encryption, as [KithOptions.encryption]. It needs the artifact `kith-engine`.
 *
 * @param directory Holds each user's keys, messages and files, which exist nowhere else. Exclude it from backups, because
 *   a restored copy would reuse keys. Use one per tenant: before the first token, a sign-out erases the store by `userId` alone.
 * @param key 32 bytes that encrypt the store, such as a key that the Android Keystore protects. Without it, the store contains
 *   its own key.
 */
class Encryption(internal val directory: File, key: ByteArray? = null) {
    internal val key = key?.copyOf()

    init {
        require(key == null || key.size == KEY_BYTES) { "key must have $KEY_BYTES bytes" }
    }

    /**
     * Decrypts the message of a push notification without a client. It changes nothing, so a client can be open meanwhile, even
     * in another process. [token] is never refreshed. After any failure, show the notification's generic text.
     *
     * @throws KithError with the reason `preview_unavailable` if the message has a timer or cannot be decrypted.
     */
    suspend fun preview(url: String, token: String, chatId: Long, seq: Long): Message = withContext(Dispatchers.IO.limitedParallelism(1)) {
        NativeEngine.load()
        val http = Http(url)
        val claims = Claims.parse(token)
        val host = object : EngineLoop.Host {
            override suspend fun serve(output: Output) = http.post(output.call.method, output.call.body.toByteArray(), token)
        }
        val store = EngineStore(directory, "${claims.tenant}/${claims.userId}", readOnly = true)
        val engine = EngineLoop(store, host, this, System::currentTimeMillis)
        try {
            engine.open(claims.userId, key)
            val request = MessageRequest.newBuilder().setConversationId(chatId).setSeq(seq).build()
            engine.call("Preview", request, FoundMessage.parser()).message.toMessage(chatId)
                ?: throw KithError("not_found", "the message has nothing to show", "preview_unavailable")
        } finally {
            engine.close()
            coroutineContext.cancelChildren()
        }
    }

    private companion object {
        const val KEY_BYTES = 32
    }
}
