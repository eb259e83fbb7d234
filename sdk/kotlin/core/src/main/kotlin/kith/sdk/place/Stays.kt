package kith.sdk.place

import kotlin.math.abs
import kotlin.math.max
import kotlin.math.min

/**
 * A remembered place, with the position of its first fix and the time of its latest. While [fixes] is zero,
 * the stay is provisional: it keeps the time of its first fix, and moving elsewhere discards it.
 */
internal data class Stay(val fix: Fix, val cell: Cell, val fixes: Int)

/**
 * Remembers where the phone has stayed, so that it always reports the same cell for the same place. Otherwise,
 * GPS noise near a border would reveal a home. This is a port of geo/stays.go, which explains the constants.
 *
 * @property known The places, least recently visited first.
 * @property reported The cell to report for the latest fix.
 */
internal data class Stays(val known: List<Stay> = emptyList(), val reported: Cell? = null) {
    fun after(fix: Fix): Stays = withoutExpired(fix.at).record(fix)

    fun withoutExpired(now: Long) = copy(known = known.filter { now - it.fix.at <= STAY_TTL_MS })

    private fun record(fix: Fix): Stays {
        val current = known.lastOrNull()?.takeIf { abs(fix.at - it.fix.at) <= SAME_VISIT_MS }
        val place = placeOf(fix, current)
        val here = when {
            place == null -> Stay(fix, newCell(fix), 0)
            place.fixes == 0 && fix.at - place.fix.at < MIN_STAY_MS -> place
            else -> Stay(place.fix.copy(at = fix.at), place.cell, place.fixes + 1)
        }
        val previous = reported?.takeIf { place != null && place === current }
        val resolution = max(fix.resolution, previous?.resolution ?: 0)
        val next = known.filter { it !== place && it.fixes > 0 } + here
        return Stays(if (here.fixes > 0) next.takeLast(MAX_STAYS) else next, here.cell.parent(resolution))
    }

    /** An imprecise fix prefers the current place. Otherwise, closer and more often visited places win. */
    private fun placeOf(fix: Fix, current: Stay?): Stay? {
        val radius = samePlaceRadius(fix.accuracy)
        val matches = known.filter { fix.couldBeAt(it.fix) && samePlaceRadius(it.fix.accuracy) <= 2 * radius }
        if (radius > SAME_PLACE_METERS && current in matches) return current
        return matches.asReversed().minByOrNull { fix.metersTo(it.fix) / (it.fixes + 1) }
    }

    /** Keeps to the cell of an earlier imprecise fix, because its neighbor would reveal that the border is close. */
    private fun newCell(fix: Fix): Cell {
        val cell = fix.cell().parent(fix.resolution)
        val earlier = known.lastOrNull {
            fix.metersTo(it.fix) <= min(samePlaceRadius(it.fix.accuracy, fix.accuracy), MAX_STICKY_METERS) &&
                cell.parent(it.cell.resolution) != it.cell
        }
        return earlier?.cell ?: cell
    }
}

private const val MAX_STICKY_METERS = 1000.0
private const val MIN_STAY_MS = 5 * 60_000L
private const val SAME_VISIT_MS = 60 * 60_000L
private const val MAX_STAYS = 200
private const val STAY_TTL_MS = 90 * 86_400_000L
