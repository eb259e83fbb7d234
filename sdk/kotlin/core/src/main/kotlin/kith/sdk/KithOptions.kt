package kith.sdk

import kotlin.random.Random
import kotlin.time.Duration
import kotlin.time.Duration.Companion.milliseconds
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.delay

/**
 * Optional settings of a [KithClient].
 *
 * @property device Describes this device in the user's device list.
 * @property clock Returns the current time in Unix milliseconds.
 * @property minBackoff The delay before the first retry or reconnect. It doubles up to [maxBackoff], with jitter.
 * @property encryption Turns on end-to-end encryption. Without it, the client can neither read nor send in encrypted chats.
 * @property onError Receives errors of background work, such as a failed write. It must not block.
 */
class KithOptions(
    val device: DeviceInfo = DeviceInfo(),
    val clock: () -> Long = System::currentTimeMillis,
    val minBackoff: Duration = 500.milliseconds,
    val maxBackoff: Duration = 20.seconds,
    val encryption: Encryption? = null,
    val onError: (KithError) -> Unit = {},
) {
    constructor(device: DeviceInfo, clock: () -> Long, minBackoff: Duration, maxBackoff: Duration, onError: (KithError) -> Unit) :
        this(device, clock, minBackoff, maxBackoff, null, onError)

    init {
        require(minBackoff.isPositive() && minBackoff <= maxBackoff) { "minBackoff must be positive, and at most maxBackoff" }
    }

    /** Calls [onError]. A handler that throws must not stop the sync or the outbox. */
    internal fun report(error: KithError) {
        runCatching { onError(error) }
    }
}

/** A device's description, such as `DeviceInfo("Pixel 9", "Android 15", "Acme Chat 2.1")`. */
data class DeviceInfo(val model: String = "", val os: String = "", val app: String = "")

internal class Backoff(private val options: KithOptions) {
    private var next = options.minBackoff

    suspend fun pause() = delay(nextDelay())

    fun nextDelay(): Duration {
        val jittered = next * Random.nextDouble(0.5, 1.0)
        next = minOf(next * 2, options.maxBackoff)
        return jittered
    }

    fun reset() {
        next = options.minBackoff
    }
}
