package kith.sdk.place

import com.google.protobuf.ByteString
import kith.sdk.stored.StoredEncounter
import kith.sdk.stored.StoredFix
import kith.sdk.stored.StoredProximity
import kith.sdk.stored.StoredStay

/** Everything that [Proximity] stores. See StoredProximity for the fields. */
internal data class ProximityState(
    val consents: Map<String, Long> = emptyMap(),
    val paused: Set<String> = emptySet(),
    val privatePlaces: List<Fix> = emptyList(),
    val stays: Stays = Stays(),
    val encounters: List<StoredEncounter> = emptyList(),
) {
    fun allows(purpose: String) = purpose in consents && purpose !in paused

    /** Without a fix, the phone could be at any of the private places. */
    fun isPrivate(fix: Fix?) = privatePlaces.any { fix == null || fix.couldBeAt(it) }

    /** Private places protect both features, so they remain until both consents are withdrawn. */
    fun withdrawn(purpose: String) = when {
        purpose !in consents -> this
        consents.size == 1 -> ProximityState()
        purpose == Proximity.NEARBY -> copy(consents = consents - purpose, stays = Stays())
        else -> copy(consents = consents - purpose, encounters = emptyList())
    }

    /** Applies the server's consents. A purpose that was withdrawn and given again loses its data, but not the private places. */
    fun withConsents(given: Map<String, Long>, withdrawals: List<String>): ProximityState {
        val erased = withdrawals.fold(this) { state, purpose -> state.withdrawn(purpose) }
        return erased.copy(
            consents = erased.consents + given,
            paused = erased.consents.keys - given.keys,
            privatePlaces = if (given.isEmpty()) erased.privatePlaces else privatePlaces,
        )
    }

    fun withEncounter(secret: Secret, cell: Cell?): ProximityState {
        if (encounters.count { it.part == secret.part } >= MAX_ENCOUNTERS_PER_PART) return this
        val encounter = StoredEncounter.newBuilder()
            .setPart(secret.part).setWord(ByteString.copyFrom(secret.word.toByteArray())).setCell(cell?.toString().orEmpty())
        return copy(encounters = encounters + encounter.build())
    }

    fun withReported(encounter: StoredEncounter) =
        copy(encounters = encounters.map { if (it == encounter) it.toBuilder().clearWord().build() else it })

    fun withoutExpired(now: Long) =
        copy(stays = stays.withoutExpired(now), encounters = encounters.filter { it.part >= partOf(now - ENCOUNTER_TTL_MS) })

    fun encode(): StoredProximity = StoredProximity.newBuilder()
        .putAllConsents(consents)
        .addAllPaused(paused)
        .addAllPrivatePlaces(privatePlaces.map { it.toStored() })
        .addAllStays(stays.known.map { it.toStored() })
        .setReportedCell(stays.reported?.index ?: 0)
        .addAllEncounters(encounters)
        .build()

    companion object {
        fun decode(stored: StoredProximity): ProximityState = with(stored) {
            val known = staysList.map { Stay(it.fix.toFix(), Cell(it.cell), it.fixes) }
            val stays = Stays(known, if (reportedCell == 0L) null else Cell(reportedCell))
            ProximityState(consentsMap.toMap(), pausedList.toSet(), privatePlacesList.map { it.toFix() }, stays, encountersList)
        }
    }
}

private fun Stay.toStored() = StoredStay.newBuilder().setFix(fix.toStored()).setCell(cell.index).setFixes(fixes).build()

private fun Fix.toStored() =
    StoredFix.newBuilder().setLatitude(latitude).setLongitude(longitude).setAccuracy(accuracy).setAt(at).build()

private fun StoredFix.toFix() = Fix(latitude, longitude, accuracy, at)

// These match the defaults of the server's encounter_words and encounter_ttl.
private const val MAX_ENCOUNTERS_PER_PART = 24
private const val ENCOUNTER_TTL_MS = 14 * 86_400_000L
