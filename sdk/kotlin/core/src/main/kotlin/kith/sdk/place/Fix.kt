package kith.sdk.place

import com.uber.h3core.H3Core
import com.uber.h3core.LengthUnit
import com.uber.h3core.util.LatLng
import kotlin.math.hypot
import kotlin.math.max

/**
 * A location reading from the operating system. The SDK never sends it to the server.
 *
 * @property latitude Degrees, from -90 to 90.
 * @property longitude Degrees, from -180 to 180.
 * @property accuracy The radius of uncertainty in meters.
 * @property at The time of the reading in Unix milliseconds.
 */
data class Fix(val latitude: Double, val longitude: Double, val accuracy: Double, val at: Long) {
    init {
        require(latitude in -90.0..90.0) { "latitude must be between -90 and 90" }
        require(longitude in -180.0..180.0) { "longitude must be between -180 and 180" }
        require(accuracy >= 0 && accuracy.isFinite()) { "accuracy must be finite and not negative" }
    }

    /** Returns the ID of the surrounding district (about 250 km²), for `Places.Around`. */
    fun district(): Long = cell().parent(COARSEST).index and (1L shl 52) - 1

    /** Omits the coordinates, to keep them out of logs. */
    override fun toString(): String = "Fix(accuracy=$accuracy, at=$at)"

    internal fun cell() = Cell(h3.latLngToCell(latitude, longitude, FINEST))

    /** The finest resolution at which the accuracy is within half the width of the smallest cell. */
    internal val resolution: Int
        get() = when {
            accuracy <= 350 -> FINEST
            accuracy <= 950 -> 7
            accuracy <= 2500 -> 6
            else -> COARSEST
        }

    internal fun metersTo(other: Fix): Double =
        h3.greatCircleDistance(LatLng(latitude, longitude), LatLng(other.latitude, other.longitude), LengthUnit.m)

    internal fun couldBeAt(other: Fix) = metersTo(other) <= samePlaceRadius(accuracy, other.accuracy)
}

/** An H3 cell. Its string form is the hexadecimal index that the API uses. */
internal data class Cell(val index: Long) {
    init {
        require(h3.isValidCell(index)) { "invalid H3 cell" }
    }

    val resolution: Int get() = h3.getResolution(index)

    /** Returns the ancestor at a resolution, or this cell if it is already that coarse. */
    fun parent(at: Int) = if (at < resolution) Cell(h3.cellToParent(index, at)) else this

    override fun toString(): String = index.toString(16)
}

/** Returns the maximum distance in meters between two fixes of one place, given their accuracies. */
internal fun samePlaceRadius(a: Double, b: Double = 0.0) = max(SAME_PLACE_METERS, ACCURACY_FACTOR * hypot(a, b))

internal const val SAME_PLACE_METERS = 250.0

/** Converts a reported accuracy to the assumed maximum error. */
private const val ACCURACY_FACTOR = 3
private const val FINEST = 8
private const val COARSEST = 5

// Android loads native libraries from the APK's lib directory, and the JVM extracts them from the JAR.
private val h3: H3Core by lazy {
    if (System.getProperty("java.vm.name") == "Dalvik") H3Core.newSystemInstance() else H3Core.newInstance()
}
