package kith.sdk

import com.google.gson.JsonParser
import java.util.Base64
import kotlinx.coroutines.TimeoutCancellationException
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.coroutines.withTimeout

/** A token's claims. The signature is not verified. */
internal class Claims(val tenant: String, val userId: String, val deviceId: String) {
    companion object {
        fun parse(token: String): Claims = runCatching {
            val json = JsonParser.parseString(String(Base64.getUrlDecoder().decode(token.split('.')[1]))).asJsonObject
            Claims(json["tenant"]?.asString.orEmpty(), json["sub"].asString, json["device"]?.asString.orEmpty())
        }.getOrElse { throw KithError(KithError.UNAUTHORIZED, "the token is not a user's JWT") }
    }
}

/**
 * Caches the access token, and runs one refresh at a time. Only the server decides that a token has expired, because the
 * device's clock can be wrong. [accept] sees each token before it is used, and rejects it by throwing.
 */
internal class TokenSource(private val fetch: (suspend () -> String)?, private val accept: (Claims) -> Unit) {
    private val mutex = Mutex()
    private var current: String? = null

    val canRefresh get() = fetch != null

    fun set(token: String): String = token.trim().also {
        accept(Claims.parse(it))
        current = it
    }

    /** Returns a token. It throws `unauthorized` if the session has ended, and a retryable error otherwise. */
    suspend fun get(): String = mutex.withLock { current ?: set(fetchNew()) }

    fun invalidate(token: String) {
        if (current == token && canRefresh) current = null
    }

    /** Runs [action], and runs it again with a new token if the server rejects the first. */
    suspend fun <T> withToken(action: suspend (String) -> T): T {
        val token = get()
        try {
            return action(token)
        } catch (e: KithError) {
            if (e.code != KithError.UNAUTHORIZED || !canRefresh) throw e
        }
        invalidate(token)
        return action(get())
    }

    private suspend fun fetchNew(): String = try {
        withTimeout(StallLimits.MIN) { fetch?.invoke() } ?: throw signedOut()
    } catch (e: Exception) {
        currentCoroutineContext().ensureActive()
        if (e is TimeoutCancellationException) Http.dropConnections()
        throw if (e is KithError && e.code == KithError.UNAUTHORIZED) e else offline(e)
    }
}
