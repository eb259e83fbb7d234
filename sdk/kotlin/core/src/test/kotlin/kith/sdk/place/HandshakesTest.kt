package kith.sdk.place

import kotlin.test.*

class HandshakesTest {
    private var minute = 100 * 360 - 3L // Three minutes before a period ends.

    private inner class Phone(val address: String, skewMinutes: Int = 0) {
        val words = mutableListOf<String>()
        val handshakes = Handshakes({ (minute + skewMinutes) * 60_000 }) { words += "${it.part} ${it.word}" }

        fun discover(peer: Phone, rssi: Int = -60) = handshakes.discover(Sighting(peer.address, rssi))
        fun answer(peer: Phone, written: ByteArray) = handshakes.answer(Sighting(peer.address, -60), written)
        fun see(peer: Phone, rssi: Int = -60) = discover(peer, rssi)?.also { peer.answer(this, it.written)?.let(it.onReply) }
    }

    private val a = Phone("a")
    private val b = Phone("b")

    private fun assertMetOnce() = assertEquals(a.words.single(), b.words.single())

    @Test
    fun requiresFiveMinutesInRange() {
        fun encounters(minutes: Int, rssi: Int = -80, skewMinutes: Int = 0): Int {
            val (one, other) = Phone("a") to Phone("b", skewMinutes)
            repeat(minutes + 1) {
                one.see(other, rssi)
                other.see(one, rssi)
                minute++
            }
            assertEquals(one.words, other.words)
            return one.words.size
        }
        assertEquals(1, encounters(5, skewMinutes = 60))
        assertEquals(1, encounters(15))
        assertEquals(0, encounters(4))
        assertEquals(0, encounters(15, rssi = -81))
        assertEquals(0, encounters(15, skewMinutes = -24 * 60))
    }

    @Test
    fun simultaneousConnectionsAgree() {
        val (fromA, fromB) = a.discover(b)!! to b.discover(a)!!
        val (toA, toB) = b.answer(a, fromA.written)!! to a.answer(b, fromB.written)!!
        fromA.onReply(toA)
        fromB.onReply(toB)
        minute += 5
        a.see(b)
        b.see(a)
        assertMetOnce()
    }

    @Test
    fun lostReplyIsRetried() {
        a.see(b)
        minute += 5
        b.answer(a, a.discover(b)!!.written)
        assertNull(a.discover(b))
        minute++
        a.see(b)
        assertMetOnce()
    }

    @Test
    fun rejectsReplaysAndMalformedMessages() {
        val hello = a.see(b)!!.written
        assertContentEquals(byteArrayOf(0, 0, 0, 99), hello.copyOfRange(32, 36))
        minute += 5
        a.discover(b)!!.onReply(ByteArray(8))
        assertEquals(emptyList(), a.words)
        minute++
        val proof = a.see(b)!!.written
        minute += 60
        assertNotNull(b.answer(a, hello))
        minute += 5
        val lowOrderKey = ByteArray(32) + hello.takeLast(4)
        for (written in listOf(proof, lowOrderKey, ByteArray(0), hello + 0)) assertNull(b.answer(a, written))
        assertMetOnce()
    }

    @Test
    fun limitsTrackedPeers() {
        val hello = a.discover(b)!!.written
        assertEquals(200, (1..210).count { b.answer(Phone("$it"), hello) != null })
        minute += 21
        assertNotNull(b.answer(a, hello))
    }
}
