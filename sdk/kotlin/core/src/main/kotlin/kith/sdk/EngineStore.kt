package kith.sdk

import com.google.protobuf.ByteString
import java.io.Closeable
import java.io.File
import java.io.FileOutputStream
import java.io.RandomAccessFile
import java.nio.file.Files
import java.security.MessageDigest
import java.util.concurrent.ConcurrentHashMap
import kith.engine.v1.Answer
import kith.engine.v1.FileOperation
import kith.engine.v1.Output
import kith.engine.v1.Row

/**
 * One user's rows and files for the encryption engine. They are not a cache, so corruption is never repaired. Unless the store is
 * [readOnly], it is locked until [close].
 */
internal class EngineStore private constructor(folder: File, val readOnly: Boolean, private val marker: String) : Closeable {
    constructor(parent: File, owner: String, readOnly: Boolean = false) : this(File(parent, hash(owner)), readOnly, markerOf(owner))

    private val directory = accessStorage { folder.canonicalFile }
    private val files = File(directory, "files")
    private val database = File(directory, "engine.db")
    private val rows = platformStorage(database, if (readOnly) SqlStorage.Mode.READ_ONLY else SqlStorage.Mode.STRICT)
    private val lock = if (readOnly) null else accessStorage(::acquire)
    private var isClosed = false

    fun file(name: String): File {
        if (!FILE_NAME.matches(name)) throw KithError("invalid", "the file name is invalid")
        return File(files, name)
    }

    /** Runs a `read`, a `write` or a `file` operation. */
    @Synchronized
    fun serve(output: Output): Answer.Builder = accessStorage {
        check(!isClosed) { "the store is closed" }
        val answer = Answer.newBuilder()
        when (output.typeCase) {
            Output.TypeCase.READ -> for ((key, value) in rows.read(output.read.prefix)) {
                answer.addRows(Row.newBuilder().setKey(key).setValue(ByteString.copyFrom(value)))
            }

            Output.TypeCase.WRITE -> rows.write(output.write.rowsList.associate { it.key to it.value.takeUnless(ByteString::isEmpty)?.toByteArray() })

            else -> serveFile(output.file, answer)
        }
        answer
    }

    @Synchronized
    override fun close() {
        if (isClosed) return
        isClosed = true
        try {
            rows.close()
        } finally {
            lock?.close()
            if (lock != null) locked -= directory
        }
    }

    /** Deletes the store, and closes it. The keys go first, in case the process is killed. */
    @Synchronized
    private fun erase() = use {
        accessStorage {
            rows.close()
            Files.deleteIfExists(database.toPath())
            check(directory.deleteRecursively()) { "$directory cannot be deleted" }
        }
    }

    private fun serveFile(operation: FileOperation, answer: Answer.Builder) {
        val file = file(operation.name)
        check(!readOnly || operation.type == FileOperation.Type.SIZE || operation.type == FileOperation.Type.READ) { "the store is read-only" }
        when (operation.type) {
            FileOperation.Type.SIZE -> answer.size = file.length()

            FileOperation.Type.READ -> answer.data = ByteString.copyFrom(file.readRange(operation.offset, operation.size.toLong()))

            FileOperation.Type.APPEND -> FileOutputStream(file, true).use {
                operation.data.writeTo(it)
                it.fd.sync()
            }

            FileOperation.Type.DELETE -> Files.deleteIfExists(file.toPath())

            else -> throw KithError("unsupported", "the file operation is unknown")
        }
    }

    private fun acquire(): Closeable {
        if (!locked.add(directory)) throw inUse()
        var file: RandomAccessFile? = null
        try {
            Files.createDirectories(files.toPath())
            directory.restrictToOwner()
            File(directory, marker).createNewFile()
            file = RandomAccessFile(File(directory, "lock"), "rw")
            file.channel.tryLock() ?: throw inUse()
            return file
        } catch (e: Exception) {
            file?.close()
            locked -= directory
            throw e
        }
    }

    private fun inUse() = KithError(KithError.STORAGE, "another client is using the encryption store", "store_in_use")

    companion object {
        private val FILE_NAME = Regex("[a-z0-9-]+")

        /** The directories that this process has locked. Opening and closing a lock file again would release its lock. */
        private val locked: MutableSet<File> = ConcurrentHashMap.newKeySet()

        /** Deletes the store of [owner]. If the tenant is unknown, it deletes the user's stores of any tenant. */
        fun erase(parent: File, owner: String) {
            if (owner != provisionalOwner(owner.substringAfter('/'))) return EngineStore(parent, owner).erase()
            val marker = markerOf(owner)
            for (folder in parent.listFiles().orEmpty()) if (File(folder, marker).exists()) EngineStore(folder, false, marker).erase()
        }

        /** Returns the name of an empty file in each of a user's stores. */
        private fun markerOf(owner: String) = "user-" + hash(owner.substringAfter('/'))

        private fun hash(owner: String) = MessageDigest.getInstance("SHA-256").digest(owner.toByteArray()).joinToString("") { "%02x".format(it) }

        private fun platformStorage(file: File, mode: SqlStorage.Mode) = if (System.getProperty("java.runtime.name") == "Android Runtime") {
            androidStorage(file, Long.MAX_VALUE, mode)
        } else {
            jdbcStorage(file, Long.MAX_VALUE, mode)
        }

        private fun File.restrictToOwner() {
            setReadable(false, false)
            setWritable(false, false)
            setExecutable(false, false)
            setReadable(true)
            setWritable(true)
            setExecutable(true)
        }
    }
}
