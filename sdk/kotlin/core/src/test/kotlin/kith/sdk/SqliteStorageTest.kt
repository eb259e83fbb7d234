package kith.sdk

import java.io.File
import kotlin.test.*
import org.junit.Rule
import org.junit.rules.TemporaryFolder

/** test/interop/android runs the same tests against [AndroidStorage]. */
open class SqliteStorageTest {
    @get:Rule
    val folder = TemporaryFolder()
    private val file get() = File(folder.root, "new folder/kith.db")
    private val outbox = (100..199).associate { "outbox/$it" to "message $it".padEnd(200) }

    open fun open(file: File, maxBytes: Long = 1L shl 30): Storage = SqliteStorage(file, maxBytes)

    private fun Storage.put(entries: Map<String, String?>) = write(entries.mapValues { it.value?.toByteArray() })
    private fun Storage.get(prefix: String) = read(prefix).mapValues { String(it.value) }
    private fun isOnDisk(text: String) = folder.root.walk().any { it.isFile && text in it.readText(Charsets.ISO_8859_1) }
    private fun replaceOnDisk(old: String, new: String) =
        file.writeText(file.readText(Charsets.ISO_8859_1).replace(old, new), Charsets.ISO_8859_1)

    @Test
    fun readsByPrefixAfterRestart() {
        val entries = mapOf("a%/" to "", "a%/я😀" to "2", "a%/large" to "abc".repeat(1 shl 20))
        open(file).use {
            it.put(entries + mapOf("ab/" to "", "A%/" to "", "a%0" to "", "a%/deleted" to ""))
            it.put(mapOf("a%/deleted" to null))
        }
        open(file).use {
            assertTrue(entries == it.get("a%/"))
            assertNull(it.takeCorruption())
        }
    }

    @Test
    fun fullFileRejectsWholeBatch() = open(file, 100_000).use {
        it.put(outbox)
        assertFails { it.put(mapOf("outbox/100" to null, "small" to "", "large" to "x".repeat(100_000))) }
        it.put(mapOf("next" to "fits"))
        assertEquals(outbox + ("next" to "fits"), it.get(""))
        assertNull(it.takeCorruption())
    }

    @Test
    fun alteredValueIsDroppedWithCache() {
        open(file).use { it.put(outbox + ("cache/token" to "")) }
        replaceOnDisk("message 150", "massage 150")
        open(file).use {
            assertEquals(outbox - "outbox/150", it.get(""))
            assertNotNull(it.takeCorruption())
            assertNull(it.takeCorruption())
        }
        assertTrue(isOnDisk("massage 150"))
    }

    @Test
    fun damagedPagesLoseOnlyTheirEntries() {
        open(file).use { it.put(outbox) }
        val bytes = file.readBytes()
        val pageBytes = bytes[16] * 256
        for (text in listOf("message 125", "message 175")) {
            val start = String(bytes, Charsets.ISO_8859_1).lastIndexOf(text) / pageBytes * pageBytes
            bytes.fill(-1, start, start + pageBytes)
        }
        file.writeBytes(bytes)
        val intact = outbox.filterValues(::isOnDisk)
        assertContains(intact, "outbox/150")
        open(file).use { assertEquals(intact, it.get("")) }
    }

    @Test
    fun unreadableFileIsReplaced() {
        for (damage in listOf({ file.writeText("garbage".repeat(999)) }, { file.writeBytes(file.readBytes().copyOf(20_000)) })) {
            open(file).use { it.put(outbox) }
            damage()
            open(file).use {
                it.put(mapOf("key" to "value"))
                assertEquals("value", it.get("")["key"])
                assertNotNull(it.takeCorruption())
            }
        }
    }

    @Test
    fun recoveryResumesAfterKill() {
        open(File("$file.recovered")).use { it.put(outbox) }
        open(file).use { assertEquals(outbox, it.get("")) }
    }

    @Test
    fun erasedDataLeavesAllFiles() {
        open(file).use { it.put(outbox + ("place/private" to "my home")) }
        replaceOnDisk("message 150", "massage 150")
        open(file).use {
            assertEquals("my home", it.get("")["place/private"])
            it.put(mapOf("place/private" to null))
            assertFalse(isOnDisk("my home"))
        }
    }
}
