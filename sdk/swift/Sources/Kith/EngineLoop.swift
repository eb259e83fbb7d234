import Foundation

/// Runs one encryption engine on a store. See sdk/engine/README.md.
@KithActor
final class EngineLoop {
    private struct Input: Encodable {
        let now: Int64
        let field: String?
        let value: (any Encodable)?

        func encode(to encoder: any Encoder) throws {
            var json = FieldEncoder(encoder)
            try json.encode("now", now)
            if let field, let value { try json.encode(field, value) }
        }
    }

    let store: EngineStore
    private var engine: (any EncryptionEngine)?
    private let scope: TaskScope
    private let options: KithOptions
    private let serve: @KithActor (EngineOutput) async throws -> EngineAnswer
    private let onOutput: @KithActor (EngineOutput) -> Void
    private var inputs: [Input] = []
    private var job: Job?
    private var timer: Job?
    private var wakeAt: Int64 = 0
    private var lastId: UInt64 = 0

    /// The requests that are waiting, by ID, with the replies that they have not taken yet.
    private var replies: [UInt64: EngineOutput.Reply?] = [:]
    private let replied = Condition()

    /// Why the loop has stopped. Later requests fail with it.
    private var failure: KithError?

    /// - Parameters:
    ///   - serve: Runs a `call`, a `transfer` or a READ_SOURCE. Several can run at once.
    ///   - onOutput: Handles an `event`, a `state`, a `chat` or an `error`.
    init(
        _ engine: any EncryptionEngine, store: EngineStore, scope: TaskScope, options: KithOptions,
        serve: @escaping @KithActor (EngineOutput) async throws -> EngineAnswer, onOutput: @escaping @KithActor (EngineOutput) -> Void
    ) {
        self.engine = engine
        self.store = store
        self.scope = scope
        self.options = options
        self.serve = serve
        self.onOutput = onOutput
    }

    /// Starts to load the store. Call it first, and pass its result to `waitUntilOpen`.
    func open(userId: String, key: Data?) -> UInt64 {
        begin("open", ["user_id": .string(userId), "store_key": .bytes(key ?? Data()), "preview": .bool(store.isReadOnly)])
    }

    /// Closes the loop if the store cannot be loaded.
    func waitUntilOpen(_ id: UInt64) async throws {
        do {
            _ = try await waitForReply(id)
        } catch let error as KithError {
            close(error)
            throw error
        }
    }

    /// Queues an input with one field, or a tick.
    func send(_ field: String? = nil, _ value: (any Encodable)? = nil) {
        guard failure == nil else { return }
        inputs.append(Input(now: options.now, field: field, value: value))
        if job?.isActive != true { job = scope.launch { try await self.run() } }
    }

    /// Returns the engine's response, or nil if the request must go to the server unchanged.
    func request<Response: Decodable>(_ method: String, _ body: JSONValue) async throws -> Response? {
        let chatIds = [body["conversation_id"], body["to_conversation_id"]].compactMap { $0?.asChatId }.map(JSONValue.chatId)
        let reply = try await waitForReply(begin("request", ["method": .string(method), "body": body, "conversation_ids": .array(chatIds)]))
        if reply.pass == true { return nil }
        return try decodeResponse(JSON.encode(reply.body ?? [:])) as Response
    }

    /// Calls a method of the service Engine.
    func call<Response: Decodable>(_ method: String, _ body: JSONValue) async throws -> Response {
        guard let response: Response = try await request("Engine.\(method)", body) else {
            throw KithError(.internal, "the engine has not answered")
        }
        return response
    }

    /// Releases the engine and the store, and fails the requests with `cause`.
    func close(_ cause: KithError = KithError(.internal, "the encryption engine has stopped")) {
        guard failure == nil else { return }
        failure = cause
        engine = nil
        inputs = []
        job?.cancel()
        timer?.cancel()
        store.close()
        replied.notify()
    }

    /// Queues an input that gets a reply, and returns its ID.
    private func begin(_ field: String, _ fields: [String: JSONValue]) -> UInt64 {
        lastId += 1
        replies[lastId] = .some(nil)
        send(field, fields.merging(["id": .unsigned(lastId)]) { $1 })
        return lastId
    }

    private func waitForReply(_ id: UInt64) async throws -> EngineOutput.Reply {
        defer { replies[id] = nil }
        try await replied.wait { failure != nil || replies[id]??.id != nil }
        guard let reply = replies[id] ?? nil else { throw failure ?? KithError.signedOut }
        if let failure = reply.error { throw failure.error }
        return reply
    }

    private func run() async throws {
        while !inputs.isEmpty {
            let result = try exchange(inputs.removeFirst())
            for output in result.outputs {
                try Task.checkCancellation()
                await handle(output)
            }
            if result.wakeAt != wakeAt { wake(at: result.wakeAt) }
            await Task.yield()  // A flood of events must not starve the client's other work.
        }
    }

    /// Closes the loop if the outputs are unreadable, because the engine may be waiting for their answers.
    private func exchange(_ input: Input) throws -> EngineOutputs {
        do {
            return try JSON.decode(from: engine?.exchange(JSON.encode(input)) ?? Data())
        } catch {
            let cause = KithError(.internal, "the encryption engine has failed: \(error)")
            options.onError(cause)
            close(cause)
            throw cause
        }
    }

    private func handle(_ output: EngineOutput) async {
        if let reply = output.reply {
            guard let id = reply.id, replies.keys.contains(id) else { return }
            replies[id] = reply
            replied.notify()
            await Task.yield()  // The caller sees the reply before the events that follow it.
        } else if output.call != nil || output.transfer != nil || output.file?.type == "READ_SOURCE" {
            scope.launch { [self] in await answer(output) { try await serve(output) } }
        } else if output.id != nil {
            await answer(output) { try store.serve(output) }
        } else {
            onOutput(output)
        }
    }

    private func answer(_ output: EngineOutput, _ action: @KithActor () async throws -> EngineAnswer) async {
        var answer: EngineAnswer
        do {
            answer = try await action()
        } catch {
            let error = error as? KithError ?? KithError.offline()
            let params = JSONValue.object(error.params.mapValues(JSONValue.string))
            answer = [
                "error": ["code": .string(error.code.rawValue), "reason": .string(error.reason), "message": .string(error.message), "params": params]
            ]
        }
        answer["id"] = .unsigned(output.id ?? 0)
        send("answer", answer)
    }

    private func wake(at time: Int64) {
        wakeAt = time
        timer?.cancel()
        guard time != 0, failure == nil else { return }
        timer = scope.launch { [self] in
            try await delay(.milliseconds(max(time - options.now, 0)))
            wakeAt = 0
            send()
        }
    }
}
