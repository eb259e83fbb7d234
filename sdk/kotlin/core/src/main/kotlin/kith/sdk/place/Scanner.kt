package kith.sdk.place

import kotlinx.coroutines.flow.Flow

/**
 * The app's Bluetooth Low Energy layer: one GATT service with one characteristic. Generate a UUID for each,
 * and use the same two on all platforms. Messages have at most 36 bytes.
 */
interface Scanner {
    /**
     * Advertises the service and scans for it while the flow is collected. Emit each peer repeatedly while it
     * is in range, about once a minute or more often. Do not advertise a device name or any other identifier.
     *
     * When a peer writes to the characteristic, call [answer] and let that peer read the result. If the result
     * is null, fail the read.
     */
    fun scan(answer: suspend (from: Sighting, written: ByteArray) -> ByteArray?): Flow<Sighting>

    /**
     * Connects to a peer, writes to its characteristic, and returns the value that it then reads.
     *
     * @throws java.io.IOException if the connection, the write or the read fails.
     */
    suspend fun exchange(address: String, written: ByteArray): ByteArray
}

/**
 * A peer in Bluetooth range.
 *
 * @property address The peer's current Bluetooth address. The SDK keeps it only in memory.
 * @property rssi The signal strength in dBm. Peers below -80 are ignored.
 */
class Sighting(val address: String, val rssi: Int)
