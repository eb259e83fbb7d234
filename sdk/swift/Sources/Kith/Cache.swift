/// The chats and the sync token. Call `changed` after modifying a chat. It stores nothing that the engine has decrypted.
@KithActor
final class Cache {
    struct Position: Codable {
        var syncToken = ""
        /// Whether the sync has more pages.
        var isPartial = false
        /// The number of stored chats, which reveals a missing one.
        var chatCount = 0
        var schemaVersion = API.schemaVersion
        var epoch: String?
        /// The token of a dropped cache that had no epoch. The server can tell from it in which epoch the outbox was queued.
        var droppedToken: String?
    }

    /// Limits each chat's messages in storage, and in memory while its timeline is closed.
    private static let maxMessages = 100

    /// Limits the chats whose messages are cached, because the cache is loaded at startup.
    private static let maxChatsWithMessages = 100

    private unowned let client: KithClient
    private var byId: [UInt64: CachedChat] = [:]

    /// The engine's latest update of each encrypted chat, which can arrive before the chat.
    private var updates: [UInt64: EngineOutput.ChatUpdate] = [:]

    /// The chats that have cached messages, least recently changed first.
    private var withMessages: [CachedChat] = []

    /// Whether the current sync is known to have started from a complete cache.
    private var isIncremental = false
    private(set) var position = Position()

    var chats: [CachedChat] { Array(byId.values) }

    init(_ client: KithClient) {
        self.client = client
    }

    subscript(id: UInt64) -> CachedChat? {
        byId[id]
    }

    func isDecrypted(_ chat: CachedChat) -> Bool {
        client.engine != nil && (chat.info.encrypted || updates[chat.id] != nil)
    }

    func isUnreadable(_ chat: CachedChat) -> Bool {
        client.engine == nil && chat.info.encrypted
    }

    /// Loads the cache. It drops the cache if any part is unreadable or missing, or if its owner is unknown.
    func load(hasOwner: Bool) throws {
        let records = try client.store.read(Keys.cache)
        if records.isEmpty { return }
        let stored = records[Keys.position].flatMap { try? JSON.decode(Position.self, from: $0) }
        let storedChats = records.filter { $0.key != Keys.position }.compactMap { try? JSON.decode(StoredChat.self, from: $0.value) }
        // Another version of the SDK has dropped the fields that it did not know.
        let isOutdated = stored != nil && stored?.schemaVersion != API.schemaVersion
        guard let stored, hasOwner, !isOutdated, stored.chatCount == storedChats.count else {
            for key in records.keys {
                client.store.writeLater(key) { nil }
            }
            if let stored, hasOwner, stored.epoch == nil, !stored.syncToken.isEmpty || stored.droppedToken != nil {
                position.droppedToken = stored.droppedToken ?? stored.syncToken
                savePosition()
            }
            if !isOutdated { client.options.onError(KithError(.storage, "the cache was corrupt, and will be rebuilt")) }
            return
        }
        position = stored
        for storedChat in storedChats {
            let chat = CachedChat(storedChat, me: client.userId)
            if isDecrypted(chat) { chat.reload() }  // A client without the engine stores ciphertext.
            byId[chat.id] = chat
        }
        withMessages = chats.filter { !$0.log.messages.isEmpty }.sorted { $0.activeAt < $1.activeAt }
    }

    func applySync(_ page: API.SyncResponse) {
        if page.reset { clear() }
        if !position.isPartial { isIncremental = !position.syncToken.isEmpty }
        let people = Dictionary(page.people.map { ($0.userId.exact, $0) }) { _, last in last }
        for synced in page.dialogs {
            guard let id = synced.dialog?.conversationId else { continue }
            if synced.left {
                if byId[id]?.isLocal != true { remove(id) }
                continue
            }
            let chat = byId[id] ?? CachedChat(synced, me: client.userId)
            byId[id] = chat
            chat.isLocal = updates[id]?.local != nil
            chat.applySync(synced)
            if isIncremental { chat.lastSynced = chat.state.last?.seq ?? 0 }
            if chat.peer?.userId.exact != chat.dialog.peer.exact { chat.peer = nil }
            chat.peer = people[chat.dialog.peer.exact] ?? chat.peer
            changed(chat)
        }
        setPosition(token: page.token, isPartial: page.more, epoch: page.epoch.isEmpty ? nil : page.epoch)
    }

    /// Applies what the encryption engine knows about a chat.
    func apply(_ update: EngineOutput.ChatUpdate) {
        let id = update.status.chatId
        let isRemoved = update.removed == true
        updates[id] = isRemoved ? nil : update
        if update.local?.left == true || (isRemoved && byId[id]?.isLocal == true) { return remove(id) }
        if let synced = update.local {
            let local = byId[id] ?? CachedChat(synced, me: client.userId)
            byId[id] = local
            local.isLocal = true
            local.applySync(synced)
            local.peer = local.peer ?? chats.compactMap(\.peer).first { $0.userId.exact == local.dialog.peer.exact }
        }
        guard let chat = byId[id] else { return }
        if update.reload == true || isRemoved { chat.reload() }
        chat.applyDecrypted(update)
        if update.local != nil || isRemoved {
            changed(chat)
        } else {
            client.changed(id)
        }
    }

    /// Extends the chats to the engine's last messages, which can be newer than the cache after a crash.
    func extendToDecrypted() {
        for (id, update) in updates {
            if let chat = byId[id], let seq = update.last?.seq, seq > chat.log.through { chat.reload(through: seq) }
        }
    }

    func changed(_ chat: CachedChat) {
        guard byId[chat.id] === chat else { return }
        if !client.timelines.isOpen(chat.id) { chat.log.trim(to: Self.maxMessages) }
        withMessages.removeAll { $0 === chat }
        if !chat.log.messages.isEmpty { withMessages.append(chat) }
        save(chat.id)
        guard withMessages.count > Self.maxChatsWithMessages,
            let oldest = withMessages.first(where: { !client.timelines.isOpen($0.id) })
        else { return }
        oldest.log.trim(to: 0)
        changed(oldest)
    }

    func saveAll() {
        for id in byId.keys {
            save(id)
        }
        savePosition()
    }

    func clear(keepLocal: Bool = true) {
        if !keepLocal { updates = [:] }
        for chat in chats where !(keepLocal && chat.isLocal) {
            remove(chat.id)
        }
        setPosition(token: "", isPartial: false, epoch: nil)
    }

    private func remove(_ id: UInt64) {
        guard let chat = byId.removeValue(forKey: id) else { return }
        withMessages.removeAll { $0 === chat }
        save(id)
    }

    private func save(_ id: UInt64) {
        client.store.writeLater(Keys.chat + String(id)) { [unowned self] in
            guard let chat = byId[id], !chat.isLocal else { return nil }
            return isDecrypted(chat) ? chat.storedWithoutContent : chat.stored(limit: Self.maxMessages)
        }
        if byId[id]?.isLocal == true { savePosition() }  // It may have been among the stored chats.
        client.changed(id)
    }

    private func setPosition(token: String, isPartial: Bool, epoch: String?) {
        position = Position(syncToken: token, isPartial: isPartial, epoch: epoch)
        savePosition()
    }

    private func savePosition() {
        client.store.writeLater(Keys.position) { [unowned self] in
            var stored = position
            stored.chatCount = chats.filter { !$0.isLocal }.count
            return stored
        }
    }
}
