package kith.sdk

import com.google.gson.JsonObject
import com.google.gson.JsonParser

/**
 * A failed operation. Branch on [reason] or [code], because [message] can change between versions.
 *
 * @property code One of the server's codes in docs/api.md, or a constant of this class.
 * @property reason Identifies the specific error, such as `message_too_long`. It can be empty.
 * @property params The values that appear in [message], by name.
 */
class KithError(
    val code: String,
    override val message: String,
    val reason: String = "",
    val params: Map<String, String> = emptyMap(),
    cause: Throwable? = null,
) : Exception(message, cause) {
    /** Whether the same request can succeed later. Retry a command with the same request ID. */
    val retryable: Boolean get() = code in RETRYABLE

    internal fun toJson(): String = JsonObject().apply {
        addProperty("code", code)
        addProperty("reason", reason)
        addProperty("detail", message)
        add("params", JsonObject().apply { for ((name, value) in params) addProperty(name, value) })
    }.toString()

    companion object {
        /** No response arrived. A command may have taken effect. */
        const val OFFLINE = "offline"

        /** The local storage or a local file is full, corrupt or unavailable. */
        const val STORAGE = "storage"

        /** The outbox has [Outbox.MAX_ITEMS] items. */
        const val OUTBOX_FULL = "outbox_full"

        /** An outbox item is too old to retry safely. It may have been sent. */
        const val EXPIRED = "expired"

        /** An encrypted chat cannot send until its status changes. See [ClientEncryption.chats]. */
        const val BLOCKED = "blocked"

        /** The user must sign in again. */
        const val UNAUTHORIZED = "unauthorized"

        private val RETRYABLE = setOf(OFFLINE, BLOCKED, "exhausted", "overloaded", "unknown")

        /** Parses the server's error format. It returns null for other text, such as a proxy's error page. */
        internal fun fromJson(text: String): KithError? = runCatching {
            val json = JsonParser.parseString(text).asJsonObject
            val params = json.getAsJsonObject("params")?.asMap().orEmpty().mapValues { it.value.asString }
            KithError(json["code"].asString, json["detail"]?.asString.orEmpty(), json["reason"]?.asString.orEmpty(), params)
        }.getOrNull()
    }
}

internal fun offline(cause: Throwable? = null) = KithError(KithError.OFFLINE, "the server is unreachable", cause = cause)

internal fun signedOut() = KithError(KithError.UNAUTHORIZED, "the user is signed out")

/** Runs [action], and converts its exceptions to `storage` errors. */
internal inline fun <T> accessStorage(action: () -> T): T = try {
    action()
} catch (e: Exception) {
    throw e as? KithError ?: KithError(KithError.STORAGE, "local storage failed: ${e.message}", cause = e)
}
