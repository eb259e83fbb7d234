package kith.sdk

import java.io.Closeable
import java.io.File
import java.io.IOException
import java.nio.file.Files
import java.nio.file.StandardCopyOption.ATOMIC_MOVE
import java.util.zip.CRC32

internal const val DEFAULT_MAX_DATABASE_BYTES = 1L shl 30

/** A connection through the platform's SQLite driver. */
internal interface Database : Closeable {
    fun execute(sql: String, vararg args: Any)

    /** Returns rows whose columns are each a String, a Number, a ByteArray or null. */
    fun query(sql: String, vararg args: String): List<List<Any?>>
}

/** The implementation of [SqliteStorage] and [AndroidStorage]. It opens the file on demand, also after [close]. */
internal class SqlStorage(
    private val file: File,
    private val maxBytes: Long,
    private val mode: Mode,
    private val connect: (File) -> Database,
    private val isCorruptionError: (Exception) -> Boolean,
) : Storage {
    enum class Mode {
        /** Replaces a corrupt file with its readable entries. */
        RECOVERING,

        /** Fails with `store_corrupt`, and leaves a corrupt file as it is. */
        STRICT,

        /** Is like [STRICT], but neither creates nor changes the file. */
        READ_ONLY,
    }

    private val corruptFile = File("$file.corrupt")
    private val recoveredFile = File("$file.recovered")
    private var database: Database? = null
    private var corruption: Exception? = null

    @Synchronized
    override fun read(prefix: String): Map<String, ByteArray> =
        withRecovery { it.select("key >= ? AND key < ?", prefix, prefix + LAST_CODE_POINT) }

    @Synchronized
    override fun write(changes: Map<String, ByteArray?>) {
        withRecovery { it.commit(changes) }
        // Signing out or erasing locations must not leave a copy in the corrupt file.
        if (changes.any { (key, value) -> key.startsWith("place/") || (value == null && key.startsWith(Keys.OWNER)) }) {
            Files.deleteIfExists(corruptFile.toPath())
        }
    }

    @Synchronized
    override fun takeCorruption(): Exception? = corruption.also { corruption = null }

    @Synchronized
    override fun close() {
        database.also { database = null }?.close()
    }

    private fun <T> withRecovery(action: (Database) -> T): T = try {
        action(open())
    } catch (e: Exception) {
        if (!isCorruption(e)) throw e
        if (mode != Mode.RECOVERING) throw KithError(KithError.STORAGE, "${file.name} is corrupt", "store_corrupt", cause = e)
        recover()
        corruption = e
        action(open())
    }

    private fun isCorruption(e: Exception) =
        e is ChecksumException || isCorruptionError(e) || DAMAGED_SCHEMA.containsMatchIn(e.message.orEmpty())

    private fun open(): Database = database ?: run {
        if (!file.exists() && recoveredFile.exists()) Files.move(recoveredFile.toPath(), file.toPath(), ATOMIC_MOVE)
        (if (mode == Mode.READ_ONLY) openReadOnly() else initialize(file)).also { database = it }
    }

    private fun openReadOnly(): Database {
        if (!file.exists()) throw IOException("$file does not exist")
        return connect(file).apply { query("PRAGMA query_only = ON") }
    }

    private fun initialize(path: File): Database {
        path.absoluteFile.parentFile.mkdirs()
        if (path.createNewFile()) {
            path.setReadable(false, false)
            path.setReadable(true, true) // Only the owner.
        }
        val db = connect(path)
        try {
            // A write-ahead log would keep deleted messages and locations until it is overwritten.
            db.query("PRAGMA journal_mode = TRUNCATE")
            db.query("PRAGMA secure_delete = ON")
            db.query("PRAGMA synchronous = FULL")
            db.execute("CREATE TABLE IF NOT EXISTS entries (key TEXT PRIMARY KEY, checksum INTEGER, value BLOB)")
            val pageBytes = (db.query("PRAGMA page_size")[0][0] as Number).toLong()
            db.query("PRAGMA max_page_count = ${(maxBytes / pageBytes).coerceIn(1, Int.MAX_VALUE.toLong())}")
        } catch (e: Exception) {
            db.close()
            throw e
        }
        return db
    }

    /** Renames the corrupt file only after its replacement is durable, so a kill or a full disk loses nothing more. */
    private fun recover() {
        close()
        val entries = unlessCorrupt { connect(file).use(::salvage) }.orEmpty()
        Files.deleteIfExists(recoveredFile.toPath())
        initialize(recoveredFile).use { it.commit(entries) }
        for (path in listOf(file, recoveredFile)) File("$path-journal").delete()
        Files.move(file.toPath(), corruptFile.toPath(), ATOMIC_MOVE)
    }

    /** Walks the table and its index from both ends, because a scan stops at the first damaged page. */
    private fun salvage(db: Database): Map<String, ByteArray> {
        unlessCorrupt { db.query("PRAGMA writable_schema = ON") } // Lets SQLite read a truncated file.
        val rowIds = listOf("rowid", "key").flatMap { walk(db, it, ">", "ASC") + walk(db, it, "<", "DESC") }.toSet()
        return buildMap { for (id in rowIds) putAll(unlessCorrupt { db.select("rowid = ?", id) }.orEmpty()) }
    }

    /** Returns the IDs of rows outside the cache. It reads one at a time, because a failed query returns no rows. */
    private fun walk(db: Database, column: String, after: String, order: String): List<String> = buildList {
        val select = "SELECT $column, rowid, key FROM entries"
        val first = "ORDER BY $column $order LIMIT 1"
        val visited = HashSet<Any?>() // A damaged tree can have cycles.
        unlessCorrupt {
            var row = db.query("$select $first").firstOrNull()
            while (row != null && visited.add((row[1] as? Number)?.toLong())) {
                val (position, id, key) = row.map { it.toString() }
                if (!key.startsWith(Keys.CACHE)) add(id)
                row = db.query("$select WHERE $column $after ? $first", position).firstOrNull()
            }
        }
    }

    private fun <T> unlessCorrupt(action: () -> T): T? = try {
        action()
    } catch (e: Exception) {
        if (isCorruption(e)) null else throw e
    }
}

private fun Database.select(condition: String, vararg args: String): Map<String, ByteArray> =
    query("SELECT rowid, key, checksum, substr(value, 1, $CHUNK_BYTES) FROM entries WHERE $condition", *args)
        .associate { (id, key, expected, start) ->
            var value = start as? ByteArray ?: ByteArray(0)
            var more = value.size == CHUNK_BYTES
            while (more) {
                val rows = query("SELECT substr(value, ${value.size + 1}, $CHUNK_BYTES) FROM entries WHERE rowid = ?", "$id")
                val chunk = rows.firstOrNull()?.first() as? ByteArray ?: break
                value += chunk
                more = chunk.size == CHUNK_BYTES
            }
            if (key !is String || (expected as? Number)?.toLong() != checksum(key, value)) throw ChecksumException()
            key to value
        }

private fun Database.commit(changes: Map<String, ByteArray?>) {
    execute("BEGIN IMMEDIATE")
    try {
        // Deleting first frees pages in a full file.
        for ((key, value) in changes) if (value == null) execute("DELETE FROM entries WHERE key = ?", key)
        for ((key, value) in changes) {
            if (value != null) execute("INSERT OR REPLACE INTO entries VALUES (?, ?, ?)", key, checksum(key, value), value)
        }
        execute("COMMIT")
    } catch (e: Throwable) {
        runCatching { execute("ROLLBACK") } // Fails if SQLite has already rolled back, as it can on a full disk.
        throw e
    }
}

/** SQLite detects damage to its own structures, but not to the data in them. */
private fun checksum(key: String, bytes: ByteArray): Long {
    val crc = CRC32()
    crc.update(key.toByteArray())
    crc.update(bytes)
    return crc.value
}

private class ChecksumException : IOException("a stored entry does not match its checksum")

/** SQLite reports these kinds of corruption with its generic error code. */
private val DAMAGED_SCHEMA = Regex("unsupported file format|no such column")

/** Android cannot read a row that exceeds its 2 MB cursor window. */
private const val CHUNK_BYTES = 512 * 1024
private const val LAST_CODE_POINT = "\uDBFF\uDFFF"
