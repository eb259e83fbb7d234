package kith.sdk

import kith.api.v1.SyncResponse
import kith.sdk.stored.StoredChat
import kith.sdk.stored.StoredPosition

/** The chats and the sync token. Call [changed] after modifying a chat. */
internal class Cache(private val store: Store, private val isOpen: (Long) -> Boolean, private val onChange: (Long) -> Unit) {
    private val byId = HashMap<Long, CachedChat>()

    /** The chats that have cached messages, least recently changed first. */
    private val withMessages = LinkedHashSet<CachedChat>()

    /** Whether the current sync is known to have started from a complete cache. */
    private var incremental = false

    @Volatile
    var position: StoredPosition = StoredPosition.getDefaultInstance()
        private set
    val chats: Collection<CachedChat> get() = byId.values

    operator fun get(id: Long) = byId[id]

    /** Loads the cache. It drops the cache and returns false if any part is unreadable or missing, or if it is not [trusted]. */
    fun load(me: String, trusted: Boolean): Boolean {
        val records = store.read(Keys.CACHE)
        if (records.isEmpty()) return true
        val stored = records[Keys.POSITION]?.let { StoredPosition.parser().parseRecord(it) }
        val storedChats = (records - Keys.POSITION).values.mapNotNull { StoredChat.parser().parseRecord(it) }
        if (!trusted || stored == null || stored.chats != storedChats.size) {
            for (key in records.keys) store.defer(key) { null }
            return false
        }
        position = stored
        storedChats.map { CachedChat.fromStored(it, me) }.associateByTo(byId) { it.id }
        chats.sortedBy { it.activeAt }.filterTo(withMessages) { it.log.messages.isNotEmpty() }
        return true
    }

    fun applySync(page: SyncResponse, me: String) {
        if (page.reset) clear()
        if (!position.partial) incremental = position.syncToken.isNotEmpty()
        val people = page.peopleList.associateBy { it.userId }
        for (synced in page.dialogsList) {
            val id = synced.dialog.conversationId
            if (synced.left) {
                remove(id)
                continue
            }
            val chat = byId.getOrPut(id) { CachedChat(synced, me) }
            chat.applySync(synced)
            if (incremental) chat.lastSynced = chat.dialog.state.last.seq
            chat.peer = people[chat.dialog.peer] ?: chat.peer?.takeIf { it.userId == chat.dialog.peer }
            changed(chat)
        }
        setPosition(page.token, page.more, page.epoch)
    }

    fun changed(chat: CachedChat) {
        if (byId[chat.id] !== chat) return
        if (!isOpen(chat.id)) chat.log.trim(MAX_MESSAGES)
        withMessages -= chat
        if (chat.log.messages.isNotEmpty()) withMessages += chat
        save(chat.id)
        if (withMessages.size <= MAX_CHATS_WITH_MESSAGES) return
        val oldest = withMessages.firstOrNull { !isOpen(it.id) } ?: return
        oldest.log.trim(0)
        changed(oldest)
    }

    fun saveAll() {
        byId.keys.forEach(::save)
        store.defer(Keys.POSITION) { position }
    }

    fun clear() {
        byId.keys.toList().forEach(::remove)
        setPosition("", false, "")
    }

    private fun remove(id: Long) {
        withMessages -= byId.remove(id) ?: return
        save(id)
    }

    private fun save(id: Long) {
        store.defer(Keys.CHAT + id) { byId[id]?.toStored(MAX_MESSAGES) }
        onChange(id)
    }

    private fun setPosition(token: String, partial: Boolean, epoch: String) {
        position = StoredPosition.newBuilder().setSyncToken(token).setPartial(partial).setEpoch(epoch).setChats(byId.size).build()
        store.defer(Keys.POSITION) { position }
    }

    companion object {
        /** Limits each chat's messages in storage, and in memory while its timeline is closed. */
        const val MAX_MESSAGES = 100

        /** Limits the chats whose messages are cached, because the cache is loaded at startup. */
        const val MAX_CHATS_WITH_MESSAGES = 100
    }
}
