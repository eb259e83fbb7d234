package kith.expo

import java.io.File
import java.io.FileOutputStream
import java.io.IOException
import java.io.RandomAccessFile
import java.security.MessageDigest

/** The engine's stores under [root]. Each is a directory, with the engine's files in `files`. */
internal class Stores(private val root: File) {
    fun create(store: String): String {
        val files = File(directoryOf(store), "files")
        if (!files.mkdirs() && !files.isDirectory) throw IOException("cannot create $files")
        return directoryOf(store).path
    }

    fun delete(store: String) {
        if (!directoryOf(store).deleteRecursively()) throw IOException("cannot delete the store")
    }

    fun size(store: String, name: String): Long = fileOf(store, name).length()

    fun read(store: String, name: String, offset: Long, size: Int): ByteArray = RandomAccessFile(fileOf(store, name), "r").use { file ->
        val data = ByteArray((file.length() - offset).coerceIn(0, size.toLong()).toInt())
        file.seek(offset)
        file.readFully(data)
        data
    }

    fun append(store: String, name: String, data: ByteArray) = FileOutputStream(fileOf(store, name), true).use { file ->
        file.write(data)
        file.fd.sync()
    }

    fun deleteFile(store: String, name: String) {
        val file = fileOf(store, name)
        if (!file.delete() && file.exists()) throw IOException("cannot delete $file")
    }

    private fun directoryOf(store: String): File {
        val hash = MessageDigest.getInstance("SHA-256").digest(store.toByteArray())
        return File(root, hash.joinToString("") { "%02x".format(it) })
    }

    private fun fileOf(store: String, name: String): File {
        require(name.matches(Regex("[a-z0-9-]+"))) { "invalid file name $name" }
        return File(directoryOf(store), "files/$name")
    }
}
