package kith.sdk.place

import com.google.protobuf.MessageLite
import java.io.IOException
import kith.api.v1.Api
import kith.api.v1.ConsentHistoryRequest
import kith.api.v1.ConsentItem
import kith.api.v1.EventType
import kith.api.v1.GiveConsentRequest
import kith.api.v1.HideNearbyRequest
import kith.api.v1.ListConsentsRequest
import kith.api.v1.Method
import kith.api.v1.MoveNearbyRequest
import kith.api.v1.NearbyStateRequest
import kith.api.v1.NearbyStateResponse
import kith.api.v1.ReportMeetingsRequest
import kith.api.v1.ShowNearbyRequest
import kith.api.v1.WithdrawConsentRequest
import kith.sdk.KithClient
import kith.sdk.KithError
import kith.sdk.Status
import kith.sdk.offline
import kith.sdk.parseRecord
import kith.sdk.randomId
import kith.sdk.stored.StoredProximity
import kith.sdk.toRecord
import kotlin.math.abs
import kotlin.time.Duration.Companion.minutes
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.channels.BufferOverflow
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.flow.buffer
import kotlinx.coroutines.flow.collectLatest
import kotlinx.coroutines.flow.filter
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flowOn
import kotlinx.coroutines.flow.merge
import kotlinx.coroutines.isActive
import kotlinx.coroutines.job
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeoutOrNull

/**
 * The phone's side of nearby users and Bluetooth encounters. The server receives only H3 cells and encounter tokens,
 * never coordinates. It requires `com.uber:h3` and, for encounters, `org.bouncycastle:bcprov-jdk18on`.
 *
 * Create one per client with [open], at every start. It is thread-safe, and stops with the client. Its data is in the
 * client's storage until consent is withdrawn or [KithClient.signOut] is called.
 */
class Proximity private constructor(private val client: KithClient) {
    // All mutable state is confined to the client's dispatcher.
    private var state = ProximityState()
    private var latestFix: Fix? = null
    private var sentCell: Cell? = null

    /** Whether the consents and the visibility must be fetched again. */
    private var stale = true

    /** Counts hides and withdrawals, so that an earlier response cannot undo one. */
    private var optOuts = 0

    /** Orders this class's calls to the server. */
    private val mutex = Mutex()
    private val wakeUp = Channel<Unit>(Channel.CONFLATED)
    private val radioAllowed = MutableStateFlow(false)
    private val visibilityState = MutableStateFlow<NearbyStateResponse?>(null)
    private val privatePlacesState = MutableStateFlow(emptyList<Fix>())
    private val now get() = client.options.clock()
    private val recentFix get() = latestFix?.takeIf { abs(now - it.at) <= MAX_FIX_AGE.inWholeMilliseconds }

    /** Where and until when the user is visible. It is null if they are hidden, or a [hide] is in the outbox. */
    val visibility: StateFlow<NearbyStateResponse?> = visibilityState.asStateFlow()

    /** The places where the user is neither shown nor encountered. Only this phone knows them. */
    val privatePlaces: StateFlow<List<Fix>> = privatePlacesState.asStateFlow()

    /** Records consent to [NEARBY] or [ENCOUNTERS]. [version] identifies the text from `Consents.List` that the user accepted. */
    suspend fun giveConsent(purpose: String, version: Int): Unit = exclusively {
        awaitOptOuts()
        client.call(Api.Consents.give(), GiveConsentRequest.newBuilder().setPurpose(purpose).setVersion(version).build())
        refresh()
    }

    /** Stops a feature and erases its local data at once, and tells the server through the outbox. */
    suspend fun withdrawConsent(purpose: String): Unit = client.perform {
        val request = WithdrawConsentRequest.newBuilder().setRequestId(optOutId(purpose)).setPurpose(purpose)
        optOut(Api.Consents.withdraw(), request.build())
        save(state.withdrawn(purpose))
    }

    /**
     * Makes the user visible for [minutes], or 3 hours by default. It needs a connection. Call it only at the user's
     * request, because an automatic call would reveal when they entered an area.
     *
     * @throws KithError with the reason `private_place`, `nearby_consent_required`, or another error of `Nearby.Show`.
     */
    suspend fun show(fix: Fix, minutes: Int = 0): Unit = exclusively {
        val before = optOuts
        awaitOptOuts()
        refresh()
        if (!state.allows(NEARBY)) throw KithError("denied", "consent to nearby is required", "nearby_consent_required")
        update(fix)
        val cell = currentCell(fix) ?: throw KithError("denied", "the user is at a private place", "private_place")
        if (optOuts != before) return@exclusively
        sentCell = null
        try {
            client.call(Api.Nearby.show(), ShowNearbyRequest.newBuilder().setCell("$cell").setMinutes(minutes).build())
        } finally {
            if (optOuts != before) hide() // The earlier Hide may have reached the server first.
        }
        sentCell = cell
        refresh()
    }

    /** Hides the user through the outbox. While the phone is offline, other users still see the last area. */
    suspend fun hide(): Unit = client.perform {
        optOut(Api.Nearby.hide(), HideNearbyRequest.newBuilder().setRequestId(optOutId(HIDE)).build())
        setVisibility(null)
    }

    /**
     * Records the current location. Call it about every 15 minutes while either feature is on. If this phone has made the
     * user visible, a new cell is reported in the background. At a private place, the user is hidden until the next [show].
     */
    suspend fun update(fix: Fix): Unit = client.perform {
        latestFix = fix
        save(if (state.allows(NEARBY) && !state.isPrivate(fix)) state.copy(stays = state.stays.after(fix)) else state)
        hideIfPrivate()
        wakeUp.trySend(Unit)
    }

    /**
     * Makes the 250 m around [place] private, or more if it is inaccurate. Private places are erased once both consents
     * are withdrawn.
     *
     * @throws KithError with the code `storage`, or the reason `too_many_private_places` above 100.
     */
    suspend fun addPrivatePlace(place: Fix): Unit = client.perform {
        val next = state.copy(privatePlaces = (state.privatePlaces + place).distinct())
        if (next.privatePlaces.size > MAX_PRIVATE_PLACES) {
            throw KithError("too_large", "the limit is $MAX_PRIVATE_PLACES private places", "too_many_private_places")
        }
        client.store.write(mapOf(STATE_KEY to next.encode().toRecord()))
        state = next
        publish()
        hideIfPrivate()
    }

    /** Removes one of the [privatePlaces]. */
    suspend fun removePrivatePlace(place: Fix): Unit = client.perform { save(state.copy(privatePlaces = state.privatePlaces - place)) }

    /**
     * Detects encounters, also offline, until it is canceled or the client is closed. It rethrows failures of [Scanner.scan].
     *
     * The scanner runs only with consent to [ENCOUNTERS]. If the user has private places, it also needs a fix from the last
     * 30 minutes that is outside all of them.
     */
    suspend fun detectEncounters(scanner: Scanner) {
        try {
            client.perform { radioAllowed.collectLatest { if (it) scan(scanner) } }
        } catch (e: KithError) {
            if (client.scope.isActive) throw e
        }
    }

    /** Returns the H3 cells where this phone had encounters in a 6-hour period (`MetPerson.part`) of the last 14 days. */
    suspend fun encounterCells(part: Int): Set<String> = client.perform {
        state.encounters.filter { it.part == part && it.cell.isNotEmpty() }.map { it.cell }.toSet()
    }

    /**
     * Reports a changed cell, and the encounters of periods that have ended. This is automatic while the client is online.
     * Also call it from a periodic background job, because the server accepts encounters for only a day.
     * An earlier report would reveal the time of an encounter.
     */
    suspend fun sync(): Unit = exclusively {
        if (stale) refresh()
        awaitOptOuts()
        reportCell()
        reportEncounters()
    }

    private suspend fun exclusively(action: suspend () -> Unit) = client.perform { mutex.withLock { action() } }

    private fun load() {
        val records = client.store.read("place/")
        visibilityState.value = records[VISIBILITY_KEY]?.let { NearbyStateResponse.parser().parseRecord(it) }
        val stored = StoredProximity.parser().parseRecord(records[STATE_KEY] ?: return)
        if (stored == null) {
            client.store.flush(mapOf(STATE_KEY to null))
            return client.options.report(KithError(KithError.STORAGE, "location data was corrupt; private places must be added again"))
        }
        state = ProximityState.decode(stored)
        // The app may have been killed right after it queued an opt-out.
        for (purpose in PURPOSES) if (isQueued(purpose)) save(state.withdrawn(purpose))
        if (isQueued(HIDE)) setVisibility(null)
    }

    private fun start() {
        save(state.withoutExpired(now))
        client.scope.launch {
            merge(client.status, client.events.filter { it.type in EVENTS }).collect {
                stale = true
                publish()
                wakeUp.trySend(Unit)
            }
        }
        client.scope.launch {
            while (true) {
                withTimeoutOrNull(SYNC_INTERVAL) { wakeUp.receive() }
                save(state.withoutExpired(now))
                try {
                    if (client.status.value == Status.ONLINE && !client.lifecycle.isOnDemand) sync()
                } catch (e: KithError) {
                    if (!e.retryable) client.options.report(e)
                }
            }
        }
        client.scope.coroutineContext.job.invokeOnCompletion {
            visibilityState.value = null
            privatePlacesState.value = emptyList()
        }
    }

    /** If the storage is full, the change takes effect in memory, and the write is retried. */
    private fun save(next: ProximityState) {
        if (next != state) {
            state = next
            client.store.defer(STATE_KEY) { state.takeIf { it != ProximityState() }?.encode() }
            client.store.flush()
        }
        if (NEARBY !in state.consents) setVisibility(null)
        publish()
    }

    private fun setVisibility(next: NearbyStateResponse?) {
        if (next == visibility.value) return
        client.store.defer(VISIBILITY_KEY) { next }
        client.store.flush()
        visibilityState.value = next
    }

    private fun publish() {
        privatePlacesState.value = state.privatePlaces
        radioAllowed.value = mayUseRadio()
    }

    private suspend fun <Req : MessageLite, Res : MessageLite> optOut(method: Method<Req, Res>, request: Req) {
        try {
            client.outbox.add(method, request)
            client.outbox.publish()
        } catch (_: KithError) {
            client.call(method, request) // A full storage or outbox must not keep the user visible.
        }
        optOuts++
    }

    /** The request ID names the opt-out, which is a purpose or [HIDE], so that it is recognizable after a restart. */
    private fun optOutId(kind: String) = "$OPT_OUT$kind-${randomId()}"

    private fun queued(kind: String = "") =
        client.outbox.items.value.filter { it.id.startsWith(OPT_OUT + kind) && (it.error == null || it.error.code == KithError.EXPIRED) }

    private fun isQueued(kind: String) = queued(kind).isNotEmpty()

    private suspend fun awaitOptOuts() {
        for (item in queued()) client.outbox.retry(item.id) // Repeating an expired opt-out is harmless.
        withTimeoutOrNull(OPT_OUT_WAIT) { client.outbox.items.first { queued().isEmpty() } } ?: throw offline()
    }

    /** Fetches the consents and the visibility, which another device or the server may have changed. */
    private suspend fun refresh() {
        stale = false
        var applied = false
        try {
            while (!applied) {
                val before = optOuts
                awaitOptOuts()
                val consents = client.call(Api.Consents.list(), ListConsentsRequest.getDefaultInstance()).consentsList
                    .filter { it.purpose in PURPOSES }
                val withdrawn = consents.filter { wasWithdrawn(it) }
                val shown = client.call(Api.Nearby.state(), NearbyStateRequest.getDefaultInstance())
                if (optOuts != before) continue
                save(state.withConsents(consents.filter { it.given }.associate { it.purpose to it.at }, withdrawn.map { it.purpose }))
                setVisibility(shown.takeIf { it.area.isNotEmpty() })
                applied = true
            }
        } finally {
            if (!applied) stale = true
        }
        hideIfPrivate()
    }

    /** Uses the history, because `given` is also false after a change of text, and true again after a renewal. */
    private suspend fun wasWithdrawn(consent: ConsentItem): Boolean {
        val givenAt = state.consents[consent.purpose] ?: return false
        if (consent.given && consent.at == givenAt) return false
        val history = client.call(Api.Consents.history(), ConsentHistoryRequest.newBuilder().setPurpose(consent.purpose).build())
        return history.entriesList.any { !it.given && it.at >= givenAt }
    }

    private suspend fun hideIfPrivate() {
        if (visibility.value != null && state.isPrivate(latestFix ?: return)) hide()
    }

    private fun currentCell(fix: Fix?) = state.stays.reported?.takeIf { fix != null && !state.isPrivate(fix) }

    /** Bypasses the outbox, because a delayed request would report a past location. */
    private suspend fun reportCell() {
        val cell = currentCell(recentFix) ?: return
        if (cell == sentCell || visibility.value?.here != true || !state.allows(NEARBY)) return
        sentCell = null
        try {
            client.call(Api.Nearby.move(), MoveNearbyRequest.newBuilder().setCell("$cell").build())
            sentCell = cell
        } catch (e: KithError) {
            if (e.reason != "nearby_sharing_ended" && e.reason != "location_on_other_device") throw e
        }
        refresh()
    }

    /** Waits for the end of each period, because an immediate report would tell the server the time of the encounter. */
    private suspend fun reportEncounters() {
        while (state.allows(ENCOUNTERS)) {
            // One token per request: the server rejects a whole batch that exceeds the tenant's limit.
            val next = state.encounters.find { it.part < partOf(now) && !it.word.isEmpty } ?: return
            try {
                client.call(Api.Encounters.report(), ReportMeetingsRequest.newBuilder().setPart(next.part).addWords(next.word).build())
            } catch (e: KithError) {
                if (e.retryable || e.code == KithError.UNAUTHORIZED) throw e
                client.options.report(e)
            }
            save(state.withReported(next))
        }
    }

    private fun mayUseRadio() = state.allows(ENCOUNTERS) && !state.isPrivate(recentFix) && client.status.value != Status.SIGNED_OUT

    private suspend fun scan(scanner: Scanner) = coroutineScope {
        val handshakes = Handshakes(client.options.clock) { if (mayUseRadio()) save(state.withEncounter(it, recentFix?.cell())) }
        val sightings = scanner.scan { from, written ->
            try {
                client.perform { if (isActive && mayUseRadio()) handshakes.answer(from, written) else null }
            } catch (_: KithError) {
                null // The client has stopped.
            }
        }
        sightings.flowOn(Dispatchers.IO).buffer(MAX_PENDING_SIGHTINGS, BufferOverflow.DROP_OLDEST).collect { sighting ->
            val exchange = (if (mayUseRadio()) handshakes.discover(sighting) else null) ?: return@collect
            try {
                withTimeoutOrNull(EXCHANGE_TIMEOUT) { withContext(Dispatchers.IO) { scanner.exchange(sighting.address, exchange.written) } }
                    ?.let(exchange.onReply)
            } catch (_: IOException) {
                // Bluetooth connections often fail. A later sighting tries again.
            }
        }
    }

    companion object {
        /** The consent purpose for appearing to nearby users. */
        const val NEARBY = "nearby"

        /** The consent purpose for Bluetooth encounters. */
        const val ENCOUNTERS = "encounters"

        private const val STATE_KEY = "place/state"
        private const val VISIBILITY_KEY = "place/visibility"
        private const val OPT_OUT = "opt-out-"
        private const val HIDE = "hide"
        private const val MAX_PRIVATE_PLACES = 100
        private const val MAX_PENDING_SIGHTINGS = 16
        private val MAX_FIX_AGE = 30.minutes
        private val SYNC_INTERVAL = 1.minutes
        private val OPT_OUT_WAIT = 15.seconds
        private val EXCHANGE_TIMEOUT = 15.seconds
        private val PURPOSES = setOf(NEARBY, ENCOUNTERS)
        private val EVENTS = setOf(
            EventType.EVENT_TYPE_NEARBY_CHANGED,
            EventType.EVENT_TYPE_CONSENT_GIVEN,
            EventType.EVENT_TYPE_CONSENT_WITHDRAWN,
            EventType.EVENT_TYPE_AGE_CHANGED,
        )

        /** Loads the stored state, and starts syncing it in the background. It works offline. */
        suspend fun open(client: KithClient): Proximity = client.perform {
            Proximity(client).apply {
                load()
                start()
            }
        }
    }
}
