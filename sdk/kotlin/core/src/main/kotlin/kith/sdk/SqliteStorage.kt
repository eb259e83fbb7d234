package kith.sdk

import java.io.File
import java.sql.DriverManager
import java.sql.SQLException

/**
 * A [Storage] in a SQLite file, for the JVM. It requires `org.xerial:sqlite-jdbc`. On Android, use [AndroidStorage].
 *
 * The file is created on first use, and is not encrypted. A corrupt file is renamed to `NAME.corrupt`, and its
 * readable entries, except for the cache, are copied to a new file.
 *
 * @param maxBytes Limits the file's size. Writes beyond it fail as they do on a full disk.
 */
class SqliteStorage(file: File, maxBytes: Long = DEFAULT_MAX_DATABASE_BYTES) : Storage by jdbcStorage(file, maxBytes, SqlStorage.Mode.RECOVERING)

internal fun jdbcStorage(file: File, maxBytes: Long, mode: SqlStorage.Mode): Storage =
    SqlStorage(file, maxBytes, mode, ::JdbcDatabase) { it is SQLException && it.errorCode in CORRUPTION_CODES }

/** SQLITE_CORRUPT and SQLITE_NOTADB. */
private val CORRUPTION_CODES = setOf(11, 26)

private class JdbcDatabase(file: File) : Database {
    private val connection = DriverManager.getConnection("jdbc:sqlite:${file.toURI()}")

    override fun execute(sql: String, vararg args: Any) {
        prepare(sql, args).use { it.execute() }
    }

    override fun query(sql: String, vararg args: String): List<List<Any?>> = prepare(sql, args).use { statement ->
        if (!statement.execute()) return emptyList()
        val rows = statement.resultSet
        buildList { while (rows.next()) add(List(rows.metaData.columnCount) { rows.getObject(it + 1) }) }
    }

    override fun close() = connection.close()

    private fun prepare(sql: String, args: Array<out Any>) =
        connection.prepareStatement(sql).apply { args.forEachIndexed { i, arg -> setObject(i + 1, arg) } }
}
