package kith.sdk.place

import java.nio.ByteBuffer
import java.security.MessageDigest
import java.security.SecureRandom
import kotlin.math.abs
import okio.ByteString
import okio.ByteString.Companion.toByteString
import org.bouncycastle.crypto.digests.SHA256Digest
import org.bouncycastle.crypto.generators.HKDFBytesGenerator
import org.bouncycastle.crypto.params.HKDFParameters
import org.bouncycastle.math.ec.rfc7748.X25519

/** Returns the number of the 6-hour period that contains a time in Unix milliseconds. */
internal fun partOf(at: Long) = (at / 21_600_000).toInt()

/** The result of a key exchange: the token for the server, and the proof that the phones exchange later. */
internal class Secret(val part: Int, val word: ByteString, val proof: ByteString) {
    val challenge: ByteArray get() = proof.substring(0, WORD_BYTES / 2).toByteArray()
    val response: ByteArray get() = proof.substring(WORD_BYTES / 2).toByteArray()
}

/** An X25519 key for a single connection. It uses Bouncy Castle, because Android 8.0 lacks X25519. */
internal class EphemeralKey(private val key: ByteArray = ByteArray(KEY_BYTES).also(SecureRandom()::nextBytes)) {
    val publicKey = ByteArray(KEY_BYTES).also { X25519.generatePublicKey(key, 0, it, 0) }

    /** Returns null if the peer's key has the wrong length or a low order. See geo/meeting. */
    fun derive(theirs: ByteArray, part: Int): Secret? {
        val shared = ByteArray(KEY_BYTES)
        if (theirs.size != KEY_BYTES || !X25519.calculateAgreement(key, 0, theirs, 0, shared, 0)) return null
        val (smaller, larger) = listOf(publicKey, theirs).sortedBy { it.toByteString() }
        fun expand(label: String): ByteString {
            val info = "kith meeting 1 $label".toByteArray() + smaller + larger + bigEndian(part)
            val hkdf = HKDFBytesGenerator(SHA256Digest()).apply { init(HKDFParameters(shared, null, info)) }
            return ByteArray(WORD_BYTES).also { hkdf.generateBytes(it, 0, it.size) }.toByteString()
        }
        return Secret(part, expand("word"), expand("again"))
    }
}

/**
 * The Bluetooth protocol of internal/demo/phone, without I/O. Two phones exchange keys, and confirm the
 * encounter if they are still in range five minutes later. It is not thread-safe.
 */
internal class Handshakes(private val clock: () -> Long, private val onEncounter: (Secret) -> Unit) {
    /** A message to write to a peer, and the handler for its reply. */
    class Exchange(val written: ByteArray, val onReply: (ByteArray) -> Unit)

    private class Handshake(val secret: Secret, val at: Long, var confirmed: Boolean = false)

    // Two phones can connect to each other at the same time, so each direction has its own handshake.
    private class Peer(var outgoing: Handshake? = null, var incoming: Handshake? = null, var triedAt: Long? = null) {
        val handshakes get() = listOfNotNull(outgoing, incoming)
    }

    private val peers = HashMap<String, Peer>()

    /** Returns the next exchange with a sighted peer, or null if none is due. */
    fun discover(sighting: Sighting): Exchange? {
        val peer = track(sighting) ?: return null
        if (peer.triedAt != null || peer.handshakes.any { it.confirmed }) return null
        val known = peer.handshakes.firstOrNull()
        if (known != null && !isDue(known)) return null
        peer.triedAt = clock()
        if (known != null) {
            return Exchange(known.secret.challenge) {
                if (MessageDigest.isEqual(it, known.secret.response)) confirm(known)
            }
        }
        val key = EphemeralKey()
        val part = partOf(clock())
        return Exchange(key.publicKey + bigEndian(part)) { reply ->
            peer.outgoing = key.derive(reply, part)?.let { Handshake(it, clock()) }
        }
    }

    /** Returns the reply to a peer's write, or null to reject it. */
    fun answer(sighting: Sighting, written: ByteArray): ByteArray? {
        val peer = track(sighting) ?: return null
        if (written.size != KEY_BYTES + Int.SIZE_BYTES) {
            val known = peer.handshakes.find { isDue(it) && MessageDigest.isEqual(written, it.secret.challenge) }
            return known?.also(::confirm)?.secret?.response
        }
        val part = ByteBuffer.wrap(written).getInt(KEY_BYTES)
        if (part - partOf(clock()) !in -1..1) return null
        val key = EphemeralKey()
        peer.incoming = Handshake(key.derive(written.copyOf(KEY_BYTES), part) ?: return null, clock())
        return key.publicKey
    }

    private fun track(sighting: Sighting): Peer? {
        if (sighting.rssi < MIN_RSSI) return null
        val now = clock()
        for (peer in peers.values) {
            peer.outgoing = peer.outgoing?.takeIf { abs(now - it.at) <= HANDSHAKE_TTL_MS }
            peer.incoming = peer.incoming?.takeIf { abs(now - it.at) <= HANDSHAKE_TTL_MS }
            peer.triedAt = peer.triedAt?.takeIf { abs(now - it) < RETRY_DELAY_MS }
        }
        peers.values.removeAll { it.outgoing == null && it.incoming == null && it.triedAt == null }
        return if (peers.size < MAX_PEERS) peers.getOrPut(sighting.address) { Peer() } else peers[sighting.address]
    }

    private fun isDue(handshake: Handshake) = clock() - handshake.at >= MIN_CONTACT_MS

    private fun confirm(handshake: Handshake) {
        if (!handshake.confirmed) onEncounter(handshake.secret)
        handshake.confirmed = true
    }
}

private fun bigEndian(value: Int): ByteArray = ByteBuffer.allocate(Int.SIZE_BYTES).putInt(value).array()

private const val WORD_BYTES = 16
private const val KEY_BYTES = 32

/** Excludes passersby. */
private const val MIN_CONTACT_MS = 5 * 60_000L

/** Excludes peers that are far away or behind a wall. */
private const val MIN_RSSI = -80

/** A peer's Bluetooth address will have rotated after this time. */
private const val HANDSHAKE_TTL_MS = 20 * 60_000L

/** Keeps an unreachable peer from occupying the radio. */
private const val RETRY_DELAY_MS = 60_000L

/** Limits memory in a crowd, or when addresses are spoofed. */
private const val MAX_PEERS = 200
