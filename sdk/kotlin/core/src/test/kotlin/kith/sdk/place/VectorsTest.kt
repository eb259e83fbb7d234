package kith.sdk.place

import com.google.gson.JsonParser
import java.io.File
import kotlin.test.*
import okio.ByteString.Companion.decodeHex

/** Checks the test vectors that the server and the web client also use. */
class VectorsTest {
    private val geo = File("../../../geo")

    private fun rows(name: String) = File(geo, "testdata/$name").readLines()
        .filterNot { it.startsWith("#") }.map { it.split("\t") }.ifEmpty { fail("$name is empty") }

    @Test
    fun areas() {
        for (row in rows("areas.tsv")) {
            val fix = Fix(row[1].toDouble(), row[2].toDouble(), 0.0, 0)
            val area = fix.cell().parent(row[5].toInt())
            assertEquals(row.drop(3), listOf(fix.cell(), area, area.resolution, fix.district()).map { "$it" }, row[0])
        }
    }

    @Test
    fun staysWithRestartAfterEachFix() {
        var state = ProximityState()
        for (row in rows("stays.tsv")) {
            val fix = Fix(row[1].toDouble(), row[2].toDouble(), row[3].toDouble(), row[0].toLong() * 60_000)
            state = ProximityState.decode(state.copy(stays = state.stays.after(fix)).encode())
            assertEquals(row.drop(4), listOf("${fix.cell()}", "${state.stays.reported}"), "minute ${row[0]}")
        }
    }

    @Test
    fun words() {
        val vectors = JsonParser.parseString(File(geo, "meeting/testdata/words.json").readText()).asJsonArray
        assertFalse(vectors.isEmpty)
        for (vector in vectors.map { it.asJsonObject }) {
            fun bytes(name: String) = vector[name].asString.decodeHex()
            for ((own, peer) in listOf("a" to "b", "b" to "a")) {
                val key = EphemeralKey(bytes("${own}_private").toByteArray())
                val secret = key.derive(bytes("${peer}_public").toByteArray(), vector["part"].asInt)
                assertEquals(bytes("word") to bytes("again"), secret?.word to secret?.proof)
            }
        }
    }
}
