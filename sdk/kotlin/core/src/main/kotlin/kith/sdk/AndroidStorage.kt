package kith.sdk

import android.database.Cursor
import android.database.sqlite.SQLiteDatabase
import android.database.sqlite.SQLiteDatabaseCorruptException
import java.io.File

/**
 * A [Storage] that uses Android's built-in SQLite, and otherwise behaves like [SqliteStorage].
 *
 * Pass `File(context.noBackupFilesDir, "kith.db")`, to keep tokens and locations out of cloud backups. The constructor
 * does no I/O, so you can call it on the main thread.
 */
class AndroidStorage(file: File, maxBytes: Long = DEFAULT_MAX_DATABASE_BYTES) : Storage by androidStorage(file, maxBytes, SqlStorage.Mode.RECOVERING)

internal fun androidStorage(file: File, maxBytes: Long, mode: SqlStorage.Mode): Storage =
    SqlStorage(file, maxBytes, mode, ::AndroidDatabase) { it is SQLiteDatabaseCorruptException }

private class AndroidDatabase(file: File) : Database {
    // The empty error handler replaces the default one, which deletes a corrupt file and its outbox.
    private val database = SQLiteDatabase.openDatabase(file.path, null, SQLiteDatabase.NO_LOCALIZED_COLLATORS) {}
        .apply { disableWriteAheadLogging() }

    override fun execute(sql: String, vararg args: Any) = database.execSQL(sql, args)

    override fun query(sql: String, vararg args: String): List<List<Any?>> = database.rawQuery(sql, args).use { rows ->
        buildList { while (rows.moveToNext()) add(List(rows.columnCount) { column(rows, it) }) }
    }

    override fun close() = database.close()

    private fun column(row: Cursor, index: Int): Any? = when (row.getType(index)) {
        Cursor.FIELD_TYPE_BLOB -> row.getBlob(index)
        Cursor.FIELD_TYPE_INTEGER -> row.getLong(index)
        else -> row.getString(index)
    }
}
