import Foundation

/// An outbox item as it is stored. Times are in Unix milliseconds.
struct StoredCommand: Codable {
    let id: String
    let order: Int64
    let chatId: UInt64
    let method: String
    let httpOnly: Bool
    /// JSON. Every attempt sends the same text.
    var request: String
    let queuedAt: Int64
    var upload: StoredUpload?
    /// The server's epoch at `queuedAt`, or nil if it is not known yet.
    var epoch: String?
    /// For a command in a thread, the thread's root.
    var root: API.GetThreadRequest?
    var firstSentAt: Int64?
    /// The chat's last known seq when the command was first sent.
    var head: UInt64 = 0
    /// The seq of a message that the server has acknowledged.
    var seq: UInt64?
    var error: KithError?
    /// Whether the encryption engine has answered with `blocked`. It recognizes a retry at any age.
    var wasBlocked: Bool?

    var isWaiting: Bool { error == nil && seq == nil }

    /// Returns the request if the command calls `method`.
    func request<Request: Decodable, Response>(of method: APIMethod<Request, Response>) -> Request? {
        self.method == method.name ? try? JSON.decode(from: Data(request.utf8)) : nil
    }
}

/// The implementation of ``Outbox``.
@KithActor
final class CommandQueue {
    /// A command with the values that are derived from it.
    private final class Entry {
        let command: StoredCommand
        let reaction: API.ReactRequest?
        let edit: API.EditRequest?
        let deletedSeqs: [UInt64]
        let message: Message?
        var item: OutboxItem

        init(_ command: StoredCommand) {
            self.command = command
            reaction = command.request(of: API.Reactions.react)
            edit = command.request(of: API.Messages.edit)
            deletedSeqs = command.request(of: API.Messages.revoke).map { [$0.seq] } ?? command.request(of: API.Messages.delete)?.seqs ?? []
            item = OutboxItem(
                id: command.id, method: command.method, chatId: command.chatId == 0 ? nil : command.chatId, error: command.error,
                progress: command.upload == nil ? nil : command.firstSentAt == nil ? 0 : 1)
            guard let send = command.request(of: API.Messages.send), send.content?.isQuiet != true else {
                message = nil
                return
            }
            message = Message(
                id: command.id, chatId: command.chatId, seq: nil, sender: "", at: command.queuedAt,
                body: API.MessageSent(content: send.content, replyTo: send.reply?.seq ?? 0), status: item.status, error: item.error)
        }
    }

    /// The server remembers request IDs for at least 24 hours.
    private static let retryWindowMillis: Int64 = 23 * 3_600_000

    /// How long to wait for a sent message's event before syncing. A large chat may send none.
    private static let eventWait = Duration.milliseconds(500)
    private static let readMarkers = [API.Receipts.markRead.name, API.Threads.markRead.name]

    private unowned let client: KithClient
    /// Oldest first.
    private var entries: [Entry] = []
    private var senders: [UInt64: Job] = [:]
    private var lastOrder: Int64 = 0

    /// The encrypted chats that have refused their next item, until their status changes.
    private var blockedChats: Set<UInt64> = []

    var items: [OutboxItem] { entries.filter { $0.command.seq == nil }.map(\.item) }
    var hasWaiting: Bool { entries.contains { $0.command.isWaiting } }

    /// The messages that the server has accepted. They stay until the cache has them, so that they never flicker.
    var acknowledged: [StoredCommand] { entries.filter { $0.command.seq != nil }.map(\.command) }

    /// Whether the items must wait for a sync, because their seqs come from a cache whose epoch is unknown.
    var awaitsEpoch: Bool {
        let position = client.cache.position
        return position.epoch == nil && (!position.syncToken.isEmpty || position.droppedToken != nil) && client.status.value != .online
    }

    init(_ client: KithClient) {
        self.client = client
    }

    // MARK: Changing the queue

    @discardableResult
    func add<Request, Response>(_ method: APIMethod<Request, Response>, _ request: Request, upload: StoredUpload? = nil) throws -> String {
        guard method.traits.contains(.requestId) else {
            throw KithError(.invalid, "\(method.name) has no request_id, so it cannot be queued")
        }
        let encoded = try EncodedRequest(method, withLastSeen(request))
        try client.plaintextGuard.checkCached(method.name, chatId: encoded.chatId)
        guard entry(encoded.id) == nil else {
            throw KithError(.conflict, "the outbox already has this request_id", reason: "request_id_reused")
        }
        let now = client.options.now
        lastOrder = max(lastOrder + 1, now)  // Also after the items that the first token may restore.
        let root = client.threads[encoded.chatId].map { API.GetThreadRequest(conversationId: $0.chatId, seq: $0.root) }
        let command = StoredCommand(
            id: encoded.id, order: lastOrder, chatId: encoded.chatId, method: method.name, httpOnly: method.traits.contains(.httpOnly),
            request: encoded.json.utf8String, queuedAt: now, upload: upload, epoch: client.epoch, root: root)
        let obsolete = ids(replacedBy: command)
        guard items.count - obsolete.count < Outbox.maxItems else {
            throw KithError(.outboxFull, "the outbox is full", params: ["limit": String(Outbox.maxItems)])
        }
        let deletions = Store.Changes.deleting(obsolete.map { Keys.outbox + $0 })
        try client.store.write(deletions.overridden(by: [Keys.outbox + command.id: JSON.encode(command)]))
        entries.removeAll { obsolete.contains($0.command.id) }
        entries.append(Entry(command))
        changed(command.chatId)
        client.lifecycle.flush()
        return command.id
    }

    func retry(_ id: String) throws {
        guard var command = entry(id)?.command, command.error != nil else { return }
        command.error = nil
        command.firstSentAt = nil
        try client.store.write([Keys.outbox + id: JSON.encode(command)])
        replace(command)
        client.lifecycle.flush()
    }

    func discard(_ id: String) throws {
        guard let command = entry(id)?.command else { return }
        try client.store.write(.deleting([Keys.outbox + id]))
        if command.upload != nil && next(in: command.chatId)?.id == id { senders[command.chatId]?.cancel() }
        entries.removeAll { $0.command.id == id }
        changed(command.chatId)
    }

    /// Fails a chat's pending items.
    func failAll(in chatId: UInt64, with error: KithError) {
        senders[chatId]?.cancel()
        for entry in entries where entry.command.chatId == chatId && entry.command.isWaiting {
            update(entry.command.id) { $0.error = error }
        }
        client.store.flush()
    }

    /// Gives the items without an epoch the one in which they were queued.
    func adoptEpoch(of page: API.SyncResponse) {
        for entry in entries where entry.command.epoch == nil && !page.epoch.isEmpty {
            update(entry.command.id) { $0.epoch = page.previousEpoch.isEmpty ? page.epoch : page.previousEpoch }
        }
    }

    /// Loads the stored items, and moves unreadable ones out of the queue.
    func load() throws {
        var commands: [StoredCommand] = []
        for (key, record) in try client.store.read(Keys.outbox) {
            if let command = try? JSON.decode(StoredCommand.self, from: record) {
                commands.append(command)
            } else {
                client.store.flush([key: nil, Keys.unreadable + key: record])
                client.options.onError(KithError(.storage, "an outbox item is corrupt, and will not be sent"))
            }
        }
        clear()
        entries = commands.sorted { $0.order < $1.order }.map(Entry.init)
        lastOrder = entries.last?.command.order ?? 0
        for command in commands {
            changed(command.chatId)
        }
    }

    func saveAll() {
        for entry in entries {
            save(entry.command)
        }
    }

    func clear() {
        for entry in entries {
            client.changed(entry.command.chatId)
        }
        entries = []
    }

    /// Removes acknowledged messages, and passes their IDs to the cached messages.
    func settle(_ commands: [StoredCommand]) {
        for command in commands where !isAwaitingHistory(command) {
            client.log(of: command.chatId)?.update(command.seq ?? 0) { $0.id = command.id }
            remove(command)
        }
    }

    func settleCached() {
        settle(acknowledged.filter { $0.seq ?? 0 <= client.log(of: $0.chatId)?.through ?? 0 })
    }

    // MARK: Reading the queue

    func upload(of id: String) -> StoredUpload? {
        entry(id)?.command.upload
    }

    /// Returns the user's queued reactions in a chat, by the seq of their message.
    func pendingReactions(_ chatId: UInt64) -> [UInt64: [String]] {
        let requests = entries.filter { $0.command.chatId == chatId && $0.command.isWaiting }.compactMap(\.reaction)
        return Dictionary(requests.map { ($0.seq, $0.emoji) }) { _, last in last }
    }

    /// Returns a chat's cached messages, followed by its queued ones. Events have no request ID, so a message that awaits
    /// its reply is matched with the user's first equal message since it was sent.
    func messages(in chatId: UInt64) -> [Message] {
        let log = client.log(of: chatId)
        let me = client.userId
        var messages = log?.messages ?? []
        var matched: Set<Int> = []
        for entry in entries where entry.command.chatId == chatId {
            guard var message = entry.message else { continue }
            let isInFlight = entry.command.isWaiting && entry.command.firstSentAt != nil
            let candidates = isInFlight ? log?.messages(after: entry.command.head).indices : nil
            let index = candidates?.first { index in
                !matched.contains(index) && messages[index].sender.exact == me.exact && messages[index].content.matches(message.content)
            }
            if let index {
                matched.insert(index)
                messages[index].id = message.id
            } else {
                message.sender = me
                messages.append(message)
            }
        }
        for entry in entries where entry.command.chatId == chatId && entry.command.isWaiting {
            if let edit = entry.edit, let content = edit.content, let index = messages.firstIndex(where: { $0.seq == edit.seq }) {
                messages[index].body.content = content
            }
            for seq in entry.deletedSeqs {
                messages.removeAll { $0.seq == seq }
            }
        }
        return messages
    }

    /// Waits until the server has answered the items that are pending now, except for uploads, the items behind them and
    /// blocked chats.
    func waitForReplies(timeout: Duration) async throws {
        let queues = Dictionary(grouping: entries.map(\.command).filter(\.isWaiting), by: \.chatId).values
        let ids = Set(queues.flatMap { queue in queue.prefix { $0.upload == nil } }.map(\.id))
        try await client.changes.wait(timeout: timeout) {
            !entries.contains { $0.command.isWaiting && ids.contains($0.command.id) && !blockedChats.contains($0.command.chatId) }
        }
    }

    /// Also waits until the cache has the acknowledged messages.
    func flush() async throws {
        let isDone = { self.entries.allSatisfy { $0.command.error != nil } }
        if !isDone() {
            try await client.lifecycle.withConnection {
                _ = try await client.changes.wait { isDone() || client.status.value == .signedOut || client.engine?.failure != nil }
            }
        }
        guard isDone() else { throw client.engine?.failure ?? KithError.signedOut }
        client.store.flush()
    }

    // MARK: Sending

    /// Aborts uploads and backoffs. Sending continues as soon as the client is connected.
    func restart() {
        for (chatId, sender) in senders {
            sender.cancel()
            changed(chatId)
        }
    }

    private func sendAll(in chatId: UInt64) async throws {
        let backoff = Backoff(client.options)
        while true {
            try await client.changes.wait { (client.status.value.isConnected && !awaitsEpoch) || next(in: chatId) == nil }
            guard let command = next(in: chatId), client.engine?.failure == nil else { break }
            let revision = client.engine?.revision
            do {
                if command.firstSentAt == nil { try await prepare(command) }
                try await send(command.id)
                backoff.reset()
            } catch let error as KithError {
                try Task.checkCancellation()  // After a restart, another sender has taken over.
                if error.isUnreachable && !client.hasUnavailableChats.value { client.sync.request() }
                if error.code == .offline && !client.status.value.isConnected {
                    continue  // The connection has its own backoff.
                } else if client.engine?.failure != nil {
                    break  // A client that can open the encryption store sends the item.
                } else if error.code == .blocked {
                    try await waitUntilUnblocked(command, revision: revision, timeout: backoff.nextDelay())
                } else if error.retryable || error.code == .unauthorized {
                    try await backoff.pause()
                } else if Self.readMarkers.contains(command.method) {
                    remove(command)
                } else if command.method == API.Reactions.react.name && error.code == .notFound {
                    remove(command)  // The message was deleted.
                } else if let json = withoutQuote(command.id, after: error) {
                    update(command.id) { $0.request = json }
                } else {
                    update(command.id) { $0.error = error }
                }
            }
        }
        senders[chatId] = nil
    }

    /// Waits until the engine's `revision` changes. The command then never expires.
    private func waitUntilUnblocked(_ command: StoredCommand, revision: Int?, timeout: Duration) async throws {
        if command.wasBlocked != true { update(command.id) { $0.wasBlocked = true } }
        blockedChats.insert(command.chatId)
        defer { blockedChats.remove(command.chatId) }
        try await client.changes.wait(timeout: timeout) { client.engine?.revision != revision }
    }

    /// Uploads the command's file, and records when the command is first sent.
    private func prepare(_ command: StoredCommand) async throws {
        try await client.plaintextGuard.check(command.method, chatId: command.chatId)
        if let upload = command.upload, var request = command.request(of: API.Messages.send) {
            let media = try await uploadMedia(upload, of: command, isDocument: request.content?.file != nil)
            request.content = try request.content?.withMedia(media)
            let json = try JSON.encode(request).utf8String
            update(command.id) { $0.request = json }
        }
        try await client.changes.wait { client.status.value.isConnected }
        update(command.id) {
            $0.firstSentAt = client.options.now
            $0.head = head(of: command.chatId)
        }
        client.store.flush()  // If the storage is full, sending is what frees it.
    }

    private func uploadMedia(_ upload: StoredUpload, of command: StoredCommand, isDocument: Bool) async throws -> API.Media {
        if let encrypted = try await client.engine?.upload(upload, of: command, isMedia: !isDocument) { return encrypted }
        let ref = try await client.transfers.attemptUpload(upload) { state in
            update(command.id) { $0.upload = state }
        } onProgress: { fraction in
            entry(command.id)?.item.progress = fraction
            client.changed(command.chatId)
        }
        return API.Media(ref: ref)
    }

    private func send(_ id: String) async throws {
        guard let command = entry(id)?.command, let firstSentAt = command.firstSentAt else { return }
        let canExpire = command.method != API.Receipts.markRead.name && command.wasBlocked != true
        if canExpire && client.options.now - firstSentAt > Self.retryWindowMillis {
            throw KithError(.expired, "the request is too old to retry safely, and may have been sent")
        }
        try await client.plaintextGuard.check(command.method, chatId: command.chatId)
        guard entry(id) != nil else { return }
        if head(of: command.chatId) < command.head {  // The server was restored.
            update(id) { $0.head = head(of: command.chatId) }
        }
        let reply = try await transmit(command)
        if let reaction = command.request(of: API.Reactions.react) {
            client.log(of: command.chatId)?.setOwnReactions(reaction.emoji, seq: reaction.seq, userId: client.userId)
            client.logChanged(command.chatId)
        }
        if command.method == API.Threads.markRead.name { client.threads.invalidate(chatId: command.chatId) }
        guard command.method == API.Messages.send.name, case .unsigned(let seq) = reply["seq"] else { return remove(command) }
        update(id) { $0.seq = seq }
        for oldest in acknowledged.dropLast(Outbox.maxItems) {
            remove(oldest)
        }
        client.scope.launch { [self] in
            try await delay(Self.eventWait)
            if entry(id) != nil { client.sync.request() }
        }
    }

    /// Sends a command's request. If a restore has lost the command's thread but not its root, it opens the thread again.
    private func transmit(_ command: StoredCommand) async throws -> JSONValue {
        let json = try withEpoch(command.epoch, method: command.method, Data(command.request.utf8))
        do {
            return try await client.transmit(command.method, json, overHTTP: command.httpOnly)
        } catch let error as KithError where error.reason == "conversation_not_found" {
            guard var root = command.root, let epoch = command.epoch else { throw error }
            root.epoch = epoch
            do {
                _ = try await client.callOnce(API.Threads.open, root)
            } catch let failure as KithError {
                throw failure.retryable || failure.reason == "message_lost" ? failure : error
            }
            return try await client.transmit(command.method, json, overHTTP: command.httpOnly)
        }
    }

    // MARK: Helpers

    /// Adds the user's read position to a new message. A request stays unchanged if the app has set the position or the
    /// request ID, because the server rejects a repeated ID with another request.
    private func withLastSeen<Request>(_ request: Request) -> Request {
        if var send = request as? API.SendRequest, send.lastSeenSeq == 0, send.requestId.isEmpty {
            send.lastSeenSeq = lastSeen(in: send.conversationId)
            return send as? Request ?? request
        }
        if var forward = request as? API.ForwardRequest, forward.lastSeenSeq == 0, forward.requestId.isEmpty {
            forward.lastSeenSeq = lastSeen(in: forward.toConversationId)
            return forward as? Request ?? request
        }
        return request
    }

    private func lastSeen(in chatId: UInt64) -> UInt64 {
        client.cache[chatId]?.state.read ?? client.threads[chatId]?.lastMarker ?? 0
    }

    /// Returns the request of a reply without its quote, if the error says that the quoted message is gone.
    private func withoutQuote(_ id: String, after error: KithError) -> String? {
        guard error.reason == "message_revoked" || error.reason == "message_not_found" else { return nil }
        guard var request = entry(id)?.command.request(of: API.Messages.send), request.reply != nil else { return nil }
        request.reply = nil
        return try? JSON.encode(request).utf8String
    }

    private func entry(_ id: String) -> Entry? {
        entries.first { $0.command.id == id }
    }

    private func next(in chatId: UInt64) -> StoredCommand? {
        entries.first { $0.command.chatId == chatId && $0.command.isWaiting }?.command
    }

    /// Whether an open timeline is about to load the message. A sync returns no messages of a new chat.
    private func isAwaitingHistory(_ command: StoredCommand) -> Bool {
        guard client.timelines.isOpen(command.chatId), let log = client.log(of: command.chatId) else { return false }
        return log.messages.isEmpty && log.hasOlder && command.seq ?? 0 <= log.start
    }

    private func head(of chatId: UInt64) -> UInt64 {
        let acknowledged = acknowledged.filter { $0.chatId == chatId }.compactMap(\.seq).max()
        return max(client.cache[chatId]?.state.head ?? 0, client.log(of: chatId)?.through ?? 0, acknowledged ?? 0)
    }

    /// Returns the earlier read markers or reactions that a new command makes obsolete. A reaction that may be in flight is
    /// kept, so that it cannot overtake the new one.
    private func ids(replacedBy command: StoredCommand) -> [String] {
        var obsolete: [Entry] = []
        if let marker = command.request(of: API.Receipts.markRead) {
            obsolete = entries.filter { $0.command.request(of: API.Receipts.markRead)?.seq ?? .max <= marker.seq }
        } else if let reaction = command.request(of: API.Reactions.react) {
            obsolete = entries.filter { $0.reaction?.seq == reaction.seq && (!$0.command.isWaiting || $0.command.firstSentAt == nil) }
        }
        return obsolete.filter { $0.command.chatId == command.chatId }.map(\.command.id)
    }

    /// Changes an item, unless it has been discarded.
    private func update(_ id: String, _ modify: (inout StoredCommand) -> Void) {
        guard var command = entry(id)?.command else { return }
        modify(&command)
        save(command)
        replace(command)
    }

    private func save(_ command: StoredCommand) {
        client.store.writeLater(Keys.outbox + command.id) { command }
    }

    private func replace(_ command: StoredCommand) {
        guard let index = entries.firstIndex(where: { $0.command.id == command.id }) else { return }
        entries[index] = Entry(command)
        changed(command.chatId)
    }

    private func remove(_ command: StoredCommand) {
        guard let index = entries.firstIndex(where: { $0.command.id == command.id }) else { return }
        entries.remove(at: index)
        client.store.writeLater(Keys.outbox + command.id) { nil }
        client.changed(command.chatId)
    }

    private func changed(_ chatId: UInt64) {
        client.changed(chatId)
        if senders[chatId]?.isActive == true { return }
        senders[chatId] = client.scope.launch { try await self.sendAll(in: chatId) }
    }
}
