import Foundation

/// Puts the encryption engine between a client and its connection. If the engine cannot start, every request fails.
@KithActor
final class EngineHost {
    private struct ChatEvent: Encodable {
        let chatId: UInt64?
        let event: API.Event
        let isSignal: Bool

        func encode(to encoder: any Encoder) throws {
            var json = FieldEncoder(encoder)
            try json.encode("conversation_id", JSONValue.chatId(chatId ?? 0))
            try json.encode("event", event)
            try json.encode("signal", isSignal)
        }
    }

    private struct FilePart: Decodable {
        let data: Data?
        let bytes: UInt64?
    }

    private static let refusal = KithError(.invalid, "the chat is gone, or is no longer encrypted", reason: "encryption_refused")

    private unowned let client: KithClient
    private let options: Encryption

    /// Is nil while the user's tenant is unknown.
    private var loop: EngineLoop?

    /// Whether the stored chats are being loaded. `client.changes` is notified afterward.
    private(set) var isOpening = false

    /// Why the store could not be opened.
    private(set) var failure: KithError?

    /// Changes whenever a blocked request may succeed. `client.changes` is then notified.
    private(set) var revision = 0 {
        didSet { client.changes.notify() }
    }

    init(_ client: KithClient, options: Encryption) {
        self.client = client
        self.options = options
    }

    /// Starts to open the store of `owner`. It throws `store_in_use`, and reports other failures.
    func open(_ owner: Owner) throws {
        do {
            let store = try EngineStore(in: options.directory, owner: owner)
            let started = EngineLoop(options.makeEngine(), store: store, scope: client.scope, options: client.options) { [unowned self] in
                try await serve($0)
            } onOutput: { [unowned self] in
                onOutput($0)
            }
            loop = started
            isOpening = true
            let id = started.open(userId: owner.userId, key: options.key)
            client.scope.launch { try await self.finishOpening(started, id: id) }
        } catch let error as KithError {
            failure = error
            if error.reason == "store_in_use" { throw error }
            client.options.onError(error)
        }
    }

    func close() {
        loop?.close(.signedOut)
    }

    /// Closes the engine, and deletes the store of `owner`.
    func erase(_ owner: Owner) throws {
        close()
        client.encryptedChats.set([:])
        client.deviceStatus.set(DeviceStatus(.starting))
        try EngineStore.erase(in: options.directory, owner: owner)
    }

    func setConnected(_ connected: Bool) {
        loop?.send("connected", connected)
    }

    /// Passes a publication or a signal to the engine, which returns what the client must apply.
    func onEvent(_ event: API.Event, chatId: UInt64?, isSignal: Bool) {
        loop?.send("event", ChatEvent(chatId: chatId, event: event, isSignal: isSignal))
    }

    /// Returns the engine's response to an API call, or nil if the call must go to the server.
    func request<Response: Decodable>(_ method: String, _ json: Data) async throws -> Response? {
        try await waitForLoop().request(method, JSON.decode(from: json))
    }

    func call<Response: Decodable>(_ method: String, _ body: JSONValue) async throws -> Response {
        try await waitForLoop().call(method, body)
    }

    /// Encrypts and uploads the file of an outbox item. It returns nil if the chat is not encrypted.
    func upload(_ upload: StoredUpload, of command: StoredCommand, isMedia: Bool) async throws -> API.Media? {
        let request: JSONValue = [
            "conversation_id": .chatId(command.chatId),
            "request_id": .string(command.id),
            "source": .string(command.id),
            "bytes": .unsigned(upload.bytes),
            "mime": .string(upload.mime),
            "media": .bool(isMedia),
            "original": .bool(upload.original),
        ]
        return try await waitForLoop().request("Engine.Upload", request)
    }

    /// Appends to the file at `path` what it lacks of a decrypted file.
    func download(ref: String, into path: String) async throws {
        var part: FilePart
        repeat {
            part = try await call("ReadFile", ["ref": .string(ref), "offset": .unsigned(fileSize(path))])
            try accessStorage { try append(part.data ?? Data(), to: URL(filePath: path), isDurable: false) }
        } while part.data != nil && fileSize(path) < part.bytes ?? 0
    }

    private func finishOpening(_ loop: EngineLoop, id: UInt64) async throws {
        defer {
            isOpening = false
            client.changes.notify()
        }
        do {
            try await loop.waitUntilOpen(id)
            client.cache.extendToDecrypted()
        } catch let error as KithError {
            failure = error
            throw error
        }
    }

    private func serve(_ output: EngineOutput) async throws -> EngineAnswer {
        if let call = output.call {
            let overHTTP = API.traits(ofMethod: call.method)?.usesHTTP ?? false
            return try await ["body": client.transmitRaw(call.method, call.json, overHTTP: overHTTP)]
        }
        if let transfer = output.transfer {
            try await client.transfers.run(transfer, file: waitForLoop().store.file(named: transfer.name))
            return [:]
        }
        guard let source = output.file, let upload = client.commands.upload(of: source.name) else {
            throw KithError(.notFound, "the upload was discarded")
        }
        return try ["data": .bytes(upload.read(from: source.offset ?? 0, upTo: source.size ?? 0))]
    }

    private func onOutput(_ output: EngineOutput) {
        if let chatEvent = output.event, let event = chatEvent.event {
            client.sync.dispatch(event, chatId: chatEvent.chatId, isSignal: chatEvent.isSignal)
        } else if let update = output.chat {
            onChat(update)
        } else if let state = output.state, state != client.deviceStatus.value {
            client.deviceStatus.set(state)
            revision += 1
        } else if let failure = output.error {
            client.options.onError(failure.error)
        }
    }

    private func onChat(_ update: EngineOutput.ChatUpdate) {
        let id = update.status.chatId
        let status = update.removed == true ? nil : update.status
        var statuses = client.encryptedChats.value
        if statuses[id] != status {
            statuses[id] = status
            client.encryptedChats.set(statuses)
            revision += 1
        }
        if status == nil { client.commands.failAll(in: id, with: Self.refusal) }
        client.cache.apply(update)
        if update.local != nil && client.cache[id]?.peer == nil { client.sync.request() }  // Fetches the peer's card.
    }

    private func waitForLoop() async throws -> EngineLoop {
        if loop == nil && failure == nil {
            _ = try await client.tokens.get()  // The first token names the tenant, which opens the store.
        }
        guard let loop, failure == nil else { throw failure ?? KithError.offline() }
        return loop
    }
}
