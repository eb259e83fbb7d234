/// Keeps the cache up to date with `Dialogs.Sync` and live events. See docs/sync.md.
@KithActor
final class Sync {
    /// Limits how long a connection's first sync waits for the outbox. On a slow link, its response would delay the replies.
    private static let outboxWait = Duration.seconds(3)

    /// Keeps other users' events from using more than a fifth of the default rate limit.
    private static let minInterval = Duration.milliseconds(250)

    /// Large chats deliver no events while their timelines are closed.
    private static let pollInterval = Duration.seconds(60)

    /// Limits the missed events that a sync fetches for each chat. A timeline loads earlier messages on demand.
    private static let eventsPerChat = 50

    /// Limits the events kept during one sync. The next sync fetches the rest.
    private static let maxReceived = 10_000
    private static let peoplePerRequest = 50
    private static let noPeer = ["", "(deleted)"].map(\.exact)

    private unowned let client: KithClient
    private let requests = Trigger()
    private let deliveries = Trigger()
    private var jobs: [Job] = []

    /// The chat events since the running sync began, or nil between syncs. Its pages may predate them.
    private var received: [(chatId: UInt64, event: API.Event)]?

    /// The users whose cards have changed, or were unavailable.
    private var stalePeers: Set<ExactString> = []

    private var cache: Cache { client.cache }

    init(_ client: KithClient) {
        self.client = client
    }

    /// Schedules a sync.
    func request() {
        requests.fire()
    }

    /// Schedules a delivery receipt if the chat needs one.
    func checkDelivery(_ chatId: UInt64) {
        if cache[chatId].flatMap(unreportedDelivery) != nil { deliveries.fire() }
    }

    func updatePeer(_ card: API.PersonItem) {
        for chat in cache.chats where chat.dialog.peer.exact == card.userId.exact {
            chat.peer = card
            cache.changed(chat)
        }
    }

    func onConnected() {
        client.engine?.setConnected(true)
        client.plaintextGuard.onConnected()
        client.threads.invalidate(chatId: nil)  // Signals are not recovered.
        client.setStatus(.syncing)
        client.timelines.invalidateStreams(chatId: nil)
        jobs = [
            client.scope.launch { try await self.reportDeliveries() },
            client.scope.launch { try await self.run() },
        ]
        client.lifecycle.report()
    }

    func onDisconnected() {
        client.engine?.setConnected(false)
        for job in jobs {
            job.cancel()
        }
        received = nil
        client.setStatus(.connecting)
    }

    /// The server announces each chat before its first event. That is news only if the chat is unknown, or no longer large.
    func onSubscribed(_ channel: String) {
        let chat = chatId(of: channel).flatMap { cache[$0] }
        if chat?.info.large ?? true { request() }
    }

    func onEvent(_ channel: String, _ event: API.Event) {
        receive(event, chatId: chatId(of: channel), isSignal: false)
    }

    func onSignal(_ event: API.Event) {
        receive(event, chatId: chatId(of: event.channel), isSignal: true)
    }

    /// Applies an event that has passed the encryption engine, or needs none.
    func dispatch(_ event: API.Event, chatId: UInt64?, isSignal: Bool) {
        if isSignal {
            applySignal(event, chatId: chatId)
        } else if let chatId, isOpenThread(chatId) {
            client.threads[chatId]?.onEvent(event)
        } else {
            applyPublication(event, chatId: chatId)
        }
    }

    private func receive(_ event: API.Event, chatId: UInt64?, isSignal: Bool) {
        guard let engine = client.engine else { return dispatch(event, chatId: chatId, isSignal: isSignal) }
        engine.onEvent(event, chatId: chatId, isSignal: isSignal)
    }

    private func applyPublication(_ event: API.Event, chatId: UInt64?) {
        if let chatId, cache[chatId]?.isLocal == true {
            _ = apply(event, to: chatId)
        } else if let chatId {
            if received?.count == Self.maxReceived {
                request()
            } else {
                received?.append((chatId, event))
            }
            // Until the first sync, the cache may be from before a restore, when the same seqs were other events.
            if client.status.value == .online && !apply(event, to: chatId) { request() }
        }
        switch event.body {
        case .messageSent:
            client.timelines.setTyping(false, chatId: chatId, userId: event.by)
        case .messageEdited, .reacted, .hole:
            break
        case .contactChanged(let contact):
            stalePeers.formUnion(cache.chats.map(\.dialog.peer.exact).filter { contact.userId.isEmpty || $0 == contact.userId.exact })
            request()
        default:  // Any other event may affect the chat list or a thread list, including one of an unknown type.
            request()
            client.threads.invalidate(chatId: chatId)
        }
        client.emit(KithEvent(chatId: chatId, event: event))
    }

    private func applySignal(_ event: API.Event, chatId: UInt64?) {
        switch event.body {
        case .typed(let typed):
            client.timelines.setTyping(typed.activity != .idle, chatId: chatId, userId: event.by)
        case .threadChanged:
            client.threads.invalidate(chatId: chatId)
        case .readMoved(let moved) where moved.userId.exact == client.userId.exact:
            request()
        case .readMoved(let moved):
            updateState(of: chatId) { $0.peerRead = max($0.peerRead, moved.seq) }
        case .deliveredMoved(let moved) where moved.userId.exact != client.userId.exact:
            updateState(of: chatId) { $0.peerDelivered = max($0.peerDelivered, moved.seq) }
        case .reactionCountsChanged(let signal):
            updateReactionCounts(of: chatId, signal)
        default:
            if event.type == "OwnRightsChanged" { request() }
        }
        client.emit(KithEvent(chatId: chatId, event: event))
    }

    private func run() async throws {
        let backoff = Backoff(client.options)
        let catchUp = Backoff(client.options)
        if !client.commands.awaitsEpoch { try await client.commands.waitForReplies(timeout: Self.outboxWait) }
        while true {
            do {
                try await sync()
                try await fetchPeers()
                backoff.reset()
            } catch let error as KithError {
                if client.engine?.failure != nil { return }  // It has been reported.
                if error.reason == "invalid_sync_token" {
                    cache.clear()
                } else if !error.retryable {
                    client.options.onError(error)
                }
                try await backoff.pause()
                continue
            }
            try await delay(Self.minInterval)
            let isIncomplete = client.hasUnavailableChats.value || !stalePeers.isEmpty
            if !isIncomplete { catchUp.reset() }
            if isIncomplete && !client.lifecycle.isOnDemand {
                try await requests.wait(timeout: catchUp.nextDelay())
            } else {
                try await requests.wait(timeout: cache.chats.contains { $0.info.large } ? Self.pollInterval : nil)
            }
        }
    }

    private func sync() async throws {
        if let token = cache.position.droppedToken {
            client.commands.adoptEpoch(of: try await client.callOnce(API.Dialogs.sync, API.SyncRequest(token: token, limit: 1)))
        }
        while cache.position.isPartial {  // An unfinished sync covers only the changes before its first page.
            _ = try await fetchPage()
        }
        requests.clear()
        let acknowledged = client.commands.acknowledged
        received = []
        var unapplied = 0
        var skippedChats = false
        repeat {
            skippedChats = try await fetchPage().partial
            unapplied = (received ?? []).filter { !apply($0.event, to: $0.chatId) }.count
        } while cache.position.isPartial
        received = nil
        if unapplied > 0 { request() }
        // An unavailable chat's cache may still lack its acknowledged messages.
        client.commands.settle(acknowledged.filter { (!skippedChats || cache[$0.chatId] == nil) && !isOpenThread($0.chatId) })
        client.store.flush()
        if !skippedChats { client.plaintextGuard.onSynced() }
        client.hasUnavailableChats.set(skippedChats)
        client.setStatus(.online)
    }

    private func fetchPage() async throws -> API.SyncResponse {
        let request = API.SyncRequest(token: cache.position.syncToken, events: Self.eventsPerChat, people: true)
        let page = try await client.callOnce(API.Dialogs.sync, request)
        client.commands.adoptEpoch(of: page)
        if page.reset { client.threads.forgetMarkers() }
        cache.applySync(page)
        return page
    }

    /// Fetches the cards that have changed, or that did not fit into a sync page.
    private func fetchPeers() async throws {
        let missing = cache.chats.filter { $0.peer == nil || stalePeers.contains($0.dialog.peer.exact) }
        var remaining = Array(Set(missing.map(\.dialog.peer.exact)).subtracting(Self.noPeer))[...]
        stalePeers = []
        while !remaining.isEmpty {
            let userIds = Array(remaining.prefix(Self.peoplePerRequest))
            remaining = remaining.dropFirst(userIds.count)
            do {
                let reply = try await client.callOnce(API.People.get, API.GetPeopleRequest(userIds: userIds.map(\.value)))
                for card in reply.people {
                    updatePeer(card)
                }
                if reply.partial { stalePeers.formUnion(Set(userIds).subtracting(reply.people.map(\.userId.exact))) }
            } catch let error as KithError where error.isUnreachable {
                stalePeers.formUnion(userIds)
            }
        }
    }

    private func reportDeliveries() async throws {
        let backoff = Backoff(client.options)
        try await client.waitUntilOnline()
        while true {
            do {
                var hasUnavailable = false
                for chat in cache.chats where try await !reportDelivery(chat) {
                    hasUnavailable = true
                }
                if !hasUnavailable { backoff.reset() }
                try await deliveries.wait(timeout: hasUnavailable ? backoff.nextDelay() : nil)
            } catch is KithError {
                try await backoff.pause()
            }
        }
    }

    private func unreportedDelivery(_ chat: CachedChat) -> UInt64? {
        chat.isLocal || cache.isUnreadable(chat) ? nil : chat.unreportedDelivery
    }

    /// Returns false if the chat is unavailable.
    private func reportDelivery(_ chat: CachedChat) async throws -> Bool {
        guard let seq = unreportedDelivery(chat) else { return true }
        do {
            try await client.callOnce(API.Receipts.markDelivered, API.MarkDeliveredRequest(conversationId: chat.id, seq: seq))
        } catch let error as KithError {
            if error.isUnreachable { return false }
            if error.retryable { throw error }
        }
        chat.state.delivered = max(chat.state.delivered, seq)
        cache.changed(chat)
        try await delay(Self.minInterval)
        return true
    }

    private func apply(_ event: API.Event, to chatId: UInt64) -> Bool {
        guard let chat = cache[chatId] else { return false }
        let isApplied = chat.applyLive(event)
        if case .messageSent = event.body { chat.log.trim(to: Timeline.maxMessages) }
        cache.changed(chat)
        return isApplied
    }

    private func updateReactionCounts(of chatId: UInt64?, _ signal: API.ReactionCountsChanged) {
        guard let chatId, let chat = cache[chatId] else { return }
        if client.commands.pendingReactions(chatId)[signal.seq] != nil { return }  // The counts may already include the user's.
        chat.log.setReactionCounts(signal.counts, seq: signal.seq)
        cache.changed(chat)
    }

    private func updateState(of chatId: UInt64?, _ modify: (inout API.DialogState) -> Void) {
        guard let chatId, let chat = cache[chatId] else { return }
        modify(&chat.state)
        cache.changed(chat)
        if received != nil { request() }  // The running sync may overwrite the change.
    }

    private func isOpenThread(_ id: UInt64) -> Bool {
        client.threads[id] != nil && client.timelines.isOpen(id)
    }

    private func chatId(of channel: String) -> UInt64? {
        channel.hasPrefix("c:") ? UInt64(channel.dropFirst(2)) : nil
    }
}
