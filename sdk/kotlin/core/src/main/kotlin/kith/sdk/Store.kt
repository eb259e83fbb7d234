package kith.sdk

import com.google.protobuf.MessageLite
import com.google.protobuf.Parser
import java.net.URLEncoder
import java.nio.ByteBuffer
import java.util.zip.CRC32
import kotlin.time.Duration.Companion.milliseconds
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch

/** The prefixes of storage keys. */
internal object Keys {
    const val CACHE = "cache/"
    const val CHAT = "cache/chat/"
    const val POSITION = "cache/position"
    const val OUTBOX = "outbox/"
    const val UNREADABLE = "unreadable/"
    const val UPLOAD = "upload/"
    const val OWNER = "owner/"
    const val SESSION = "session"

    /** The user's data, except for the outbox and its owner. */
    val USER_DATA = listOf(CACHE, UNREADABLE, UPLOAD, "place/")

    /** The prefix of a user's outbox while another user owns the storage. */
    fun inactive(owner: String) = "inactive/${URLEncoder.encode(owner, "UTF-8")}/"
}

/** The owner of a storage whose user is known, but whose tenant is not, because no token has arrived yet. */
internal fun provisionalOwner(userId: String) = "?/$userId"

/** Batches writes to a [Storage]. Deferred changes are written together, so the sync token always matches the cache. */
internal class Store(private val storage: Storage, private val scope: CoroutineScope, private val options: KithOptions) {
    private val deferred = HashMap<String, () -> MessageLite?>()
    private var timer: Job? = null
    private var failing = false

    fun read(prefix: String) = accessStorage { storage.read(prefix) }

    /** Writes [changes] durably, or throws. Deferred changes share the transaction if they fit. */
    fun write(changes: Map<String, ByteArray?>) {
        if (deferred.isNotEmpty() && flush(changes)) return
        accessStorage { storage.write(changes) }
        deferred.keys.removeAll(changes.keys)
    }

    /** Schedules a write, and retries it until it succeeds. [value] is called at the time of the write. */
    fun defer(key: String, value: () -> MessageLite?) {
        deferred[key] = value
        if (timer?.isActive == true) return
        timer = scope.launch {
            delay(WRITE_DELAY)
            while (!flush()) delay(options.maxBackoff)
        }
    }

    /** Writes the deferred changes and [extra], and returns whether it succeeded. It reports only the first of a run of failures. */
    fun flush(extra: Map<String, ByteArray?> = emptyMap()): Boolean {
        val changes = deferred.mapValues { it.value()?.toRecord() } + extra
        if (changes.isEmpty()) return true
        try {
            accessStorage { storage.write(changes) }
            deferred.clear()
            failing = false
        } catch (e: KithError) {
            if (!failing) options.report(e)
            failing = true
        }
        return !failing
    }

    fun eraseUserData(owner: String?, keepOutbox: Boolean) {
        val outbox = if (keepOutbox) emptyList() else listOfNotNull(Keys.OUTBOX, Keys.OWNER, owner?.let(Keys::inactive))
        write(deletions(Keys.USER_DATA + outbox) + (Keys.OWNER to null)) // That key makes SqlStorage delete its corrupt copy.
    }

    /** Sets the outbox of [owner] aside until they return, and erases their other data. */
    fun deactivate(owner: String) {
        flush()
        write(moves(Keys.OUTBOX, Keys.inactive(owner)) + deletions(Keys.USER_DATA + Keys.OUTBOX + Keys.OWNER))
    }

    /** Records the storage's owner, and restores their outbox. */
    fun activate(owner: String) {
        val provisional = provisionalOwner(owner.substringAfter('/'))
        val outbox = moves(Keys.inactive(owner), Keys.OUTBOX) + moves(Keys.inactive(provisional), Keys.OUTBOX)
        write(outbox + deletions(listOf(Keys.OWNER)) + ownerRecord(owner))
    }

    /** The owner is part of the key, so it survives a corrupt value. */
    fun ownerRecord(owner: String) = mapOf(Keys.OWNER + owner to byteArrayOf(1))

    private fun moves(from: String, to: String): Map<String, ByteArray?> =
        read(from).flatMap { (key, value) -> listOf(Pair(key, null), Pair(to + key.removePrefix(from), value)) }.toMap()

    private fun deletions(prefixes: List<String>): Map<String, ByteArray?> =
        prefixes.flatMap { prefix -> read(prefix).keys + deferred.keys.filter { it.startsWith(prefix) } }.associateWith { null }

    private companion object {
        val WRITE_DELAY = 250.milliseconds
    }
}

/** Encodes a message after its CRC-32. Protobuf alone would accept many corrupt values, including an empty one. */
internal fun MessageLite.toRecord(): ByteArray {
    val bytes = toByteArray()
    return ByteBuffer.allocate(Int.SIZE_BYTES + bytes.size).putInt(checksum(bytes)).put(bytes).array()
}

/** Decodes the result of [toRecord], or returns null if it is corrupt. */
internal fun <T> Parser<T>.parseRecord(record: ByteArray): T? = runCatching {
    val bytes = record.copyOfRange(Int.SIZE_BYTES, record.size)
    if (ByteBuffer.wrap(record).int == checksum(bytes)) parseFrom(bytes) else null
}.getOrNull()

private fun checksum(bytes: ByteArray) = CRC32().apply { update(bytes) }.value.toInt()
