/// The messages of a chat in ``KithClient/chats``, or of a thread.
///
/// It loads the latest page by itself. Close it when the chat leaves the screen.
@KithActor
public final class Timeline {
    /// When a message arrives, a timeline drops its oldest messages beyond this limit. ``loadOlder()`` brings them back.
    public nonisolated static let maxMessages = 5000

    private static let pageSize = 50
    private static let typingTTL = Duration.seconds(6)

    /// Keeps other users' reactions from using more than a tenth of the default rate limit.
    private static let reactionsInterval = Duration.milliseconds(500)

    public nonisolated let chatId: UInt64

    /// The sent messages, oldest first and without gaps, followed by the pending and failed ones.
    public nonisolated let messages = StateStream<[Message]>([])

    /// Whether ``loadOlder()`` may find more messages.
    public nonisolated let hasOlder = StateStream(false)

    /// The IDs of the other users who are typing, recording or uploading.
    public nonisolated let typing = StateStream<Set<String>>([])

    /// The messages that are being streamed, oldest first. Show them after ``messages``.
    public nonisolated let streams = StateStream<[MessageStream]>([])

    private(set) lazy var streamList = Streams(client, chatId: chatId, state: streams)
    private let client: KithClient
    private var typingTimers: [ExactString: Job] = [:]
    private var filling: Job?
    private var refreshing: Job?
    private var reactionsPerRequest = Timeline.pageSize

    private var log: MessageLog? { client.log(of: chatId) }

    private var isShort: Bool {
        guard let log else { return false }
        return log.hasOlder && log.messages.count < Self.pageSize
    }

    private var staleReactions: [UInt64] {
        client.cache[chatId].map(client.cache.isUnreadable) == true ? [] : log?.reactions.staleSeqs ?? []
    }

    init(_ client: KithClient, chatId: UInt64) {
        self.client = client
        self.chatId = chatId
    }

    /// Adds a page of older messages, if there are any. It throws `offline` without a connection.
    public func loadOlder() async throws {
        try await client.perform { [self] in
            while log?.hasOlder == true {
                let added = try await client.lifecycle.withConnection { try await loadPage() }
                if added > 0 { break }  // A page can consist of deleted messages.
            }
        }
    }

    /// Marks the timeline's messages as read. The unread count changes at once, and the outbox tells the server.
    public func markRead() throws {
        try client.performNow {
            try client.threads[chatId]?.markRead()
            guard let chat = client.cache[chatId] else { return }
            let state = chat.state
            let seq = chat.log.through
            guard seq > state.read, state.unread > 0 || state.last?.seq ?? 0 > state.read else { return }
            try client.commands.add(API.Receipts.markRead, API.MarkReadRequest(conversationId: chatId, seq: seq))
            chat.markRead(seq)
            client.cache.changed(chat)
            client.store.flush()
        }
    }

    /// Ends a stream that has ``MessageStream/canStop``. It throws `offline` without a connection.
    public func stopStream(_ id: UInt64) async throws {
        try await client.call(API.Assistants.stop, API.StopAnswerRequest(conversationId: chatId, question: id))
    }

    /// Allows or declines a stream's waiting tool call, by its number. It throws `offline` without a connection.
    public func confirmToolCall(_ id: UInt64, call: Int, allow: Bool) async throws {
        let request = API.ConfirmToolCallRequest(conversationId: chatId, question: id, call: call, allow: allow)
        try await client.call(API.Assistants.confirm, request)
    }

    /// Stops updating the timeline, and ends its sequences. Its pending messages are still sent.
    public nonisolated func close() {
        Task { @KithActor in client.timelines.remove(self) }
    }

    func stop() {
        filling?.cancel()
        refreshing?.cancel()
        streamList.stop()
        messages.finish()
        hasOlder.finish()
        typing.finish()
    }

    func publish() {
        let chat = client.cache[chatId]
        let reactions = client.commands.pendingReactions(chatId)
        let list = client.commands.messages(in: chatId).map { queued in
            var message = chat?.withReceipt(queued) ?? queued
            if let mine = reactions[message.sentSeq] { message.reactions = message.reactions.withMine(mine, userId: client.userId) }
            return message
        }
        hasOlder.set(log?.hasOlder ?? false)
        messages.set(list)
        streamList.publish()
        if filling?.isActive != true && isShort {
            filling = client.scope.launch { try await self.fill() }
        }
        if refreshing?.isActive != true && !staleReactions.isEmpty {
            refreshing = client.scope.launch { try await self.refreshReactions() }
        }
    }

    func setTyping(_ isTyping: Bool, userId: String) {
        typingTimers.removeValue(forKey: userId.exact)?.cancel()
        if isTyping {
            typingTimers[userId.exact] = client.scope.launch {
                try await delay(Self.typingTTL)
                self.setTyping(false, userId: userId)
            }
        }
        typing.set(Set(typingTimers.keys.map(\.value)))
    }

    /// Waits until history can be loaded. The messages of an encrypted chat are on the device.
    private func waitForSource() async throws {
        if client.cache[chatId].map(client.cache.isDecrypted) != true { try await client.waitUntilOnline() }
    }

    private func fill() async throws {
        let backoff = Backoff(client.options)
        while true {
            try await waitForSource()
            guard isShort else { return }
            do {
                _ = try await loadPage()
            } catch let error as KithError where error.retryable {
                try await backoff.pause()
            }
        }
    }

    private func loadPage() async throws -> Int {
        guard let log else { return 0 }
        let added = try await log.loadOlder { before in
            let request = API.HistoryRequest(conversationId: chatId, before: before, limit: Self.pageSize)
            return try await client.callWithRetries(API.Messages.history, request)
        }
        client.logChanged(chatId)
        return added
    }

    private func refreshReactions() async throws {
        let backoff = Backoff(client.options)
        while true {
            try await waitForSource()
            let seqs = Array(staleReactions.prefix(reactionsPerRequest))
            guard let log, !seqs.isEmpty else { return }
            do {
                try await log.loadReactions(seqs) { try await fetchReactions(seqs) }
                client.logChanged(chatId)
                backoff.reset()
                try await delay(Self.reactionsInterval)
            } catch let error as KithError {
                if !error.retryable { reactionsPerRequest = max(1, seqs.count / 2) }  // The tenant's `history_page` may be smaller.
                try await backoff.pause()
            }
        }
    }

    private func fetchReactions(_ seqs: [UInt64]) async throws -> [API.MessageReactions] {
        let request = API.ListReactionsRequest(conversationId: chatId, seqs: seqs)
        do {
            return try await client.callOnce(API.Reactions.list, request).messages
        } catch let error as KithError where error.isNoAccess {
            return []
        }
    }
}

/// The open timelines. It subscribes to threads, and to chats while they are large.
@KithActor
final class Timelines {
    private unowned let client: KithClient
    private var open: [Timeline] = []

    init(_ client: KithClient) {
        self.client = client
    }

    func isOpen(_ chatId: UInt64) -> Bool {
        open.contains { $0.chatId == chatId }
    }

    func add(_ timeline: Timeline) {
        open.append(timeline)
        publish([timeline.chatId])
    }

    func remove(_ timeline: Timeline) {
        guard let index = open.firstIndex(where: { $0 === timeline }) else { return }
        open.remove(at: index).stop()
        if isOpen(timeline.chatId) { return }
        client.connection.unwatch("c:\(timeline.chatId)")
        client.threads[timeline.chatId]?.reset()
        client.logChanged(timeline.chatId)  // Trims the cached messages.
    }

    func stopAll() {
        for timeline in open {
            timeline.stop()
        }
        open = []
    }

    func publish(_ chatIds: Set<UInt64>) {
        for timeline in open where chatIds.contains(timeline.chatId) {
            timeline.publish()
            updateSubscription(timeline.chatId)
        }
    }

    func setTyping(_ isTyping: Bool, chatId: UInt64?, userId: String) {
        for timeline in open where timeline.chatId == chatId && userId.exact != client.userId.exact {
            timeline.setTyping(isTyping, userId: userId)
        }
    }

    func onEvent(_ event: KithEvent) {
        for timeline in open where timeline.chatId == event.chatId {
            timeline.streamList.onEvent(event.event)
        }
    }

    /// Fetches a chat's streams again, or those of all chats if `chatId` is nil.
    func invalidateStreams(chatId: UInt64?) {
        for timeline in open where chatId == nil || timeline.chatId == chatId {
            timeline.streamList.invalidate()
        }
    }

    private func updateSubscription(_ chatId: UInt64) {
        let channel = "c:\(chatId)"
        if let thread = client.threads[chatId] {
            client.connection.watch(channel, recovery: thread) { [sync = client.sync] frame in
                if frame.header.push != nil, let event: API.Event = try frame.payload() { sync.onEvent(channel, event) }
            }
        } else if client.cache[chatId] == nil {
            client.connection.unwatch(channel)
        } else if client.cache[chatId]?.info.large == true {
            client.connection.watch(channel) { [weak self, sync = client.sync] frame in
                if frame.header.push == nil { self?.invalidateStreams(chatId: chatId) }
                guard frame.header.push != nil, let event: API.Event = try frame.payload() else { return sync.request() }
                sync.onEvent(channel, event)
            }
        }
    }
}
