package kith.sdk

import java.io.Closeable

/**
 * A durable key-value store for one user's chats, outbox and session. Only one client can use it at a time.
 *
 * Methods can block, because the SDK calls them on background threads. They must be thread-safe, and report failures
 * by throwing any exception.
 */
interface Storage : Closeable {
    /** Returns the entries whose keys start with [prefix], in any order. */
    fun read(prefix: String): Map<String, ByteArray>

    /** Applies all [changes] or none, and returns once they are durable. A null value deletes its key. */
    fun write(changes: Map<String, ByteArray?>)

    /**
     * Returns the cause if the storage has recovered from corruption since the previous call, and may have lost entries.
     * The client then reports a `storage` error and writes its state again.
     */
    fun takeCorruption(): Exception? = null

    override fun close() {}
}

/** A [Storage] that lasts until the process ends. Use it in tests. */
class MemoryStorage : Storage {
    private val entries = HashMap<String, ByteArray>()

    @Synchronized
    override fun read(prefix: String): Map<String, ByteArray> = entries.filterKeys { it.startsWith(prefix) }

    @Synchronized
    override fun write(changes: Map<String, ByteArray?>) {
        for ((key, value) in changes) if (value == null) entries.remove(key) else entries[key] = value
    }
}
