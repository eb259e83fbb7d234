/// A message that is still being written. Label it as AI-generated.
public struct MessageStream: Identifiable, Equatable, Sendable {
    public let id: UInt64
    /// It is `unspecified` for an assistant. The text is Markdown, except that a bot's has ``entities``.
    public let writer: API.OpenAnswerItemWriter
    /// The writer's user ID. It is empty in a channel without signatures.
    public let author: String
    /// The seq of the message that is being answered.
    public let replyTo: UInt64?
    /// The only user who can confirm a tool call, or empty.
    public let asker: String
    /// The text so far. It starts over if the writer does.
    public let text: String
    public let entities: [API.TextEntity]
    public let canStop: Bool
    public let toolCalls: [API.ToolCall]

    /// Returns whether a message can be the result of the stream.
    func mayEnd(with message: Message) -> Bool {
        let isGenerated = message.body.generated != nil && message.body.replyTo == (replyTo ?? 0)
        return message.sentSeq > id && message.sender.exact == author.exact && (writer == .bot || isGenerated)
    }
}

/// What has arrived of a stream.
private struct StreamText: Equatable {
    var attempt = 0
    /// The server's offsets are in UTF-16.
    var units: [UInt16] = []
    var entities: [API.TextEntity] = []
    /// What the server is known to have. If it exceeds the count of `units`, the rest must be fetched.
    var length = 0
    /// Set after a reconnect, because a restarted server may have lost the text.
    var isUnconfirmed = false

    /// Applies a chunk or a fetched piece.
    mutating func add(_ piece: API.AnswerTextResponse) {
        let added = Array(piece.text.utf16)
        let end = piece.offset + added.count
        if piece.attempt > attempt || (isUnconfirmed && (piece.attempt < attempt || end < units.count)) {
            self = StreamText(attempt: piece.attempt)
        }
        if piece.attempt < attempt { return }
        isUnconfirmed = false
        length = max(length, piece.more ? end + 1 : end)
        guard piece.offset <= units.count, end > units.count else { return }
        let known = units.count - piece.offset
        units.append(contentsOf: added.dropFirst(known))
        if !piece.entities.isEmpty { entities = piece.entities }
    }
}

/// Follows the streams of a timeline. Their text arrives in signals, which can be lost, so missing text is fetched.
@KithActor
final class Streams {
    /// Keeps other users' streams from exhausting the rate limit.
    private static let minInterval = Duration.milliseconds(250)

    private let client: KithClient
    private let chatId: UInt64
    private let state: StateStream<[MessageStream]>
    private var items: [API.OpenAnswerItem] = []

    /// It also has the chunks of unlisted streams, while a list that may include them is awaited.
    private var texts: [UInt64: StreamText] = [:]

    /// While a list is being fetched, the streams that have ended meanwhile, with the seqs of their AnswerEnded.
    private var ended: [UInt64: UInt64]?

    /// The messages up to this seq belong to no listed stream.
    private var settled: UInt64 = 0
    private var isStale = true
    private var fetching: Job?

    private var isSupported: Bool {
        if client.threads[chatId] != nil { return true }
        guard let info = client.cache[chatId]?.info else { return false }
        return !info.encrypted && (info.type == .direct || info.type == .group || info.type == .channel)
    }

    private var gaps: [UInt64] {
        items.map(\.question).filter { streamText($0).length > streamText($0).units.count }
    }

    private var hasWork: Bool { isSupported && (isStale || !gaps.isEmpty) }

    init(_ client: KithClient, chatId: UInt64, state: StateStream<[MessageStream]>) {
        self.client = client
        self.chatId = chatId
        self.state = state
    }

    func stop() {
        fetching?.cancel()
        state.finish()
    }

    /// Follows the server's state, after events may have been missed.
    func invalidate() {
        isStale = true
        for id in Array(texts.keys) {
            texts[id]?.isUnconfirmed = true
        }
        fetchIfNeeded()
    }

    func onEvent(_ event: API.Event) {
        switch event.body {
        case .answerPending(let pending):
            if !isListed(pending.question) { isStale = true }
        case .answerChanged:
            isStale = true
        case .answerChunk(let chunk):
            guard isListed(chunk.question) || isStale || ended != nil else { return }
            let piece = API.AnswerTextResponse(attempt: chunk.attempt, offset: chunk.offset, text: chunk.text, entities: chunk.entities)
            texts[chunk.question, default: StreamText()].add(piece)
            publish()
        case .answerEnded(let end):
            ended?[end.question] = event.seq
            items.removeAll { $0.question == end.question }
            texts[end.question] = nil
            settled = event.seq
            client.changed(chatId)  // Publishes the change together with the message.
        default:
            return
        }
        fetchIfNeeded()
    }

    /// Omits each stream whose message has arrived ahead of its AnswerEnded, so that the two never show together.
    func publish() {
        var streams: [MessageStream] = isSupported ? items.map { snapshot(of: $0) } : []
        if !streams.isEmpty, let log = client.log(of: chatId) {
            for message in log.messages(after: settled) {
                let candidates = streams.filter { $0.mayEnd(with: message) }
                let text = message.text.utf8
                let matching = candidates.first { !$0.text.isEmpty && text.starts(with: $0.text.utf8.prefix(text.count)) }
                let finished = matching ?? candidates.first
                streams.removeAll { $0.id == finished?.id }
            }
        }
        state.set(streams)
        fetchIfNeeded()
    }

    private func snapshot(of item: API.OpenAnswerItem) -> MessageStream {
        let text = streamText(item.question)
        return MessageStream(
            id: item.question, writer: item.writer, author: item.author, replyTo: item.replyTo == 0 ? nil : item.replyTo,
            asker: item.asker, text: String(decoding: text.units, as: UTF16.self), entities: text.entities, canStop: item.canStop,
            toolCalls: item.toolCalls)
    }

    private func isListed(_ id: UInt64) -> Bool {
        items.contains { $0.question == id }
    }

    private func streamText(_ id: UInt64) -> StreamText {
        texts[id] ?? StreamText()
    }

    private func fetchIfNeeded() {
        if fetching?.isActive != true && hasWork {
            fetching = client.scope.launch { try await self.catchUp() }
        }
    }

    private func catchUp() async throws {
        let backoff = Backoff(client.options)
        while true {
            try await client.waitUntilOnline()
            guard hasWork else { return }
            do {
                if isStale { try await fetchList() }
                for id in gaps {
                    try await fetchText(id)
                }
                backoff.reset()
                try await delay(Self.minInterval)
            } catch is KithError {
                try await backoff.pause()
            }
        }
    }

    private func fetchList() async throws {
        let head = client.log(of: chatId)?.through ?? 0
        ended = [:]
        defer { ended = nil }
        isStale = false
        var answers: [API.OpenAnswerItem] = []
        do {
            answers = try await client.callOnce(API.Assistants.openAnswers, API.OpenAnswersRequest(conversationId: chatId)).answers
        } catch let error as KithError {
            if error.retryable {  // Otherwise, the user has lost access.
                isStale = true
                throw error
            }
        }
        let endedMeanwhile = ended ?? [:]
        items = answers.filter { endedMeanwhile[$0.question] == nil }
        for item in items {
            texts[item.question, default: StreamText()].add(API.AnswerTextResponse(attempt: item.attempt, offset: item.length))
        }
        if !isStale { texts = texts.filter { isListed($0.key) } }
        settled = max(head, endedMeanwhile.values.max() ?? 0)
        publish()
    }

    private func fetchText(_ id: UInt64) async throws {
        let before = streamText(id)
        let request = API.AnswerTextRequest(conversationId: chatId, seq: id, offset: before.units.count)
        var piece = API.AnswerTextResponse()
        do {
            piece = try await client.callOnce(API.Assistants.text, request)
        } catch let error as KithError {
            if error.retryable { throw error }
        }
        guard isListed(id) else { return }
        var next = streamText(id)
        if piece.attempt != 0 { next.add(piece) }
        if next == before { next.length = next.units.count }  // The server has nothing more. The next chunk reopens the gap.
        texts[id] = next
        publish()
    }
}
