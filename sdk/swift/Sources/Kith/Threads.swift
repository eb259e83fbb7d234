/// The threads that have been opened, and the watched thread lists. A sync covers neither.
@KithActor
final class Threads {
    /// Keeps other users' replies from using more than a tenth of the default rate limit.
    private static let minInterval = Duration.milliseconds(500)

    private unowned let client: KithClient
    private var byId: [UInt64: OpenedThread] = [:]
    private var lists: [(chatId: UInt64, refresh: Trigger)] = []

    init(_ client: KithClient) {
        self.client = client
    }

    subscript(threadId: UInt64) -> OpenedThread? {
        byId[threadId]
    }

    func open(chatId: UInt64, seq: UInt64) async throws -> UInt64 {
        let response = try await client.call(API.Threads.open, API.GetThreadRequest(conversationId: chatId, seq: seq))
        let id = response.thread?.threadId ?? 0
        if byId[id] == nil { byId[id] = OpenedThread(client, id: id, chatId: chatId, root: seq) }
        return id
    }

    /// Refreshes a chat's thread lists, or all lists if `chatId` is nil.
    func invalidate(chatId: UInt64?) {
        for list in lists where chatId == nil || list.chatId == chatId {
            list.refresh.fire()
        }
    }

    func clear() {
        for thread in byId.values {
            thread.reset()
        }
    }

    /// Forgets the read markers, whose seqs a restored server may reuse.
    func forgetMarkers() {
        for thread in byId.values {
            thread.lastMarker = 0
        }
    }

    /// Passes a chat's threads to `onList` whenever they may have changed, until the task is canceled.
    func watch(chatId: UInt64, onList: ([API.ThreadItem]) -> Void) async throws {
        let refresh = Trigger()
        lists.append((chatId, refresh))
        defer { lists.removeAll { $0.refresh === refresh } }
        while true {
            try await onList(fetch(chatId: chatId))
            try await delay(Self.minInterval)
            try await refresh.wait()
        }
    }

    /// Returns an empty list if the user has lost access.
    private func fetch(chatId: UInt64) async throws -> [API.ThreadItem] {
        let backoff = Backoff(client.options)
        while true {
            try await client.waitUntilOnline()
            do {
                return try await client.callOnce(API.Threads.list, API.ListThreadsRequest(conversationId: chatId)).threads
            } catch let error as KithError {
                if !error.retryable { return [] }
                try await backoff.pause()
            }
        }
    }
}

/// A thread's replies. They are kept only while a timeline is open, and its subscription delivers every change.
@KithActor
final class OpenedThread: Recovery {
    private unowned let client: KithClient
    private let id: UInt64
    let chatId: UInt64
    let root: UInt64
    private(set) var log: MessageLog

    /// The epoch of the subscription that `log` follows.
    private var epoch: String?

    /// The events that have overtaken the subscribe reply, or nil if no reply is expected.
    private var earlyEvents: [API.Event]?
    var lastMarker: UInt64 = 0

    init(_ client: KithClient, id: UInt64, chatId: UInt64, root: UInt64) {
        self.client = client
        self.id = id
        self.chatId = chatId
        self.root = root
        log = MessageLog(chatId: id, through: 0)
    }

    func prepare() -> (epoch: String, offset: UInt64)? {
        earlyEvents = []
        return epoch.map { ($0, log.through) }
    }

    func onSubscribed(_ result: Frame.Header.Subscription) {
        if result.recovered != true { log = MessageLog(chatId: id, through: result.offset ?? 0) }
        epoch = result.epoch
        let events = earlyEvents ?? []
        earlyEvents = nil
        for event in events {
            onEvent(event)
        }
        client.timelines.invalidateStreams(chatId: id)
        client.changed(id)
    }

    /// Drops the replies, after the timeline has closed or the user has lost access.
    func reset() {
        log = MessageLog(chatId: id, through: 0)
        epoch = nil
        client.timelines.invalidateStreams(chatId: id)
        client.changed(id)
    }

    func onEvent(_ event: API.Event) {
        guard earlyEvents == nil else {
            earlyEvents?.append(event)
            return
        }
        log.apply(event)
        if case .messageSent = event.body { log.trim(to: Timeline.maxMessages) }
        client.changed(id)
        client.emit(KithEvent(chatId: id, event: event))
    }

    func markRead() throws {
        guard log.through > lastMarker else { return }
        try client.commands.add(API.Threads.markRead, API.MarkThreadReadRequest(conversationId: chatId, seq: root, through: log.through))
        lastMarker = log.through
    }
}
