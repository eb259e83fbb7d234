import Foundation
import Kith
import KithEncryption

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

struct Command: Decodable {
    struct SignIn: Decodable {
        let name: String?
        let password: String?
    }

    let op: String
    let chat: Int64?
    let seq: UInt64?
    let text, user, path, id, name, token, following, dir, userId, corrupt, method: String?
    let url, tokenUrl: URL?
    let emoji: [String]?
    let tail, clockOffsetMs: Int?
    let foreground, full, stayConnected, defaultBackoff, encryption, encrypted: Bool?
    let request: EngineRequest?
    let signIn: SignIn?
}

struct DriverError: Error {
    let message: String
}

/// Wraps a storage to fail its writes, and collects the client's errors. The client uses both from its own queue.
final class Probe: Storage, @unchecked Sendable {
    private let real: any Storage
    private let lock = NSLock()
    private var isFull = false
    private var reported: [KithError] = []

    var errors: [KithError] { lock.withLock { reported } }

    init(_ real: any Storage) {
        self.real = real
    }

    func report(_ error: KithError) {
        lock.withLock { reported.append(error) }
    }

    func setFull(_ full: Bool) {
        lock.withLock { isFull = full }
    }

    func keys(containing text: String) throws -> [String] {
        try real.read(prefix: "").filter { $0.value.range(of: Data(text.utf8)) != nil }.map(\.key)
    }

    func read(prefix: String) throws -> [String: Data] {
        try real.read(prefix: prefix)
    }

    func write(_ changes: [String: Data?]) throws {
        if lock.withLock({ isFull }) { throw POSIXError(.ENOSPC) }
        try real.write(changes)
    }

    func takeCorruption() -> Bool {
        real.takeCorruption()
    }

    func close() {
        real.close()
    }
}

/// The state from one `open` to the next `close`.
@MainActor
final class Session {
    private static let following: [String: API.ThreadItemFollowing] = ["none": .unspecified, "followed": .followed, "muted": .muted]

    private var client: KithClient?
    private var probe = Probe(MemoryStorage())
    private var observers: [Task<Void, Never>] = []
    private var timelines: [UInt64: Timeline] = [:]
    private var threads: [API.ThreadItem] = []
    private var online: [String: JSONValue] = [:]
    private var eventTypes: Set<String> = []

    func run(_ command: Command) async throws -> JSONValue {
        switch command.op {
        case "open": try await open(command)
        case "close": await close()
        case "storage_full": probe.setFull(command.full ?? false)
        case "stored": return try ["count": number(probe.keys(containing: command.text ?? "").count)]
        default:
            guard let client else { throw DriverError(message: "no client is open") }
            return try await run(command, client)
        }
        return [:]
    }

    private func run(_ command: Command, _ kith: KithClient) async throws -> JSONValue {
        let chat = UInt64(bitPattern: command.chat ?? 0)
        let seq = command.seq ?? 0
        let text = command.text ?? ""
        let name = command.name ?? ""
        let file = URL(filePath: command.path ?? "/")
        switch command.op {
        case "sign_out": try await kith.signOut()
        case "reconnect": kith.reconnect()
        case "set_foreground": kith.setForeground(command.foreground ?? false)
        case "state": return state(kith)
        case "open_direct": return try await ["chat": .unsigned(kith.openDirect(command.user ?? ""))]
        case "watch": await watch(kith.timeline(chat), tail: command.tail ?? 0)
        case "unwatch": timelines.removeValue(forKey: chat)?.close()
        case "load_older": try await timeline(chat).loadOlder()
        case "mark_read": try await timeline(chat).markRead()
        case "stop_stream": try await timeline(chat).stopStream(seq)
        case "send": return try await ["id": .string(kith.send(chat, text: text, replyTo: seq == 0 ? nil : seq))]
        case "send_file": return try await ["id": .string(kith.sendFile(chat, file: file, mime: "application/octet-stream"))]
        case "download": try await kith.download(message(chat, seq: seq), to: file)
        case "edit": try await kith.edit(chat, seq: seq, text: text)
        case "delete": try await kith.delete(chat, seq: seq)
        case "react": try await kith.react(chat, seq: seq, emojis: command.emoji ?? [])
        case "open_thread": return try await ["chat": .unsigned(kith.openThread(chat, seq: seq))]
        case "watch_threads": observe(kith.watchThreads(chat)) { self.threads = $0 }
        case "follow_thread": try await kith.setThreadFollowing(chat, seq: seq, Self.following[command.following ?? ""] ?? .unspecified)
        case "accept": try await kith.accept(chat)
        case "decline": try await kith.decline(chat)
        case "enqueue": try await kith.outbox.enqueue(API.Groups.change, .init(conversationId: chat, name: name))
        case "retry": try await kith.outbox.retry(command.id ?? "")
        case "discard": try await kith.outbox.discard(command.id ?? "")
        case "flush": try await kith.outbox.flush()
        case "typing": kith.sendTyping(chat)
        case "watch_user": observe(kith.watchUser(command.user ?? "")) { self.online[$0.userId] = .bool($0.presence?.online ?? false) }
        case "register_push": try await kith.registerPush(API.PushAddress(provider: .fcm, token: command.token ?? ""))
        case "create_group":
            let request = API.CreateGroupRequest(name: name, encrypted: command.encrypted ?? false)
            return try await ["chat": .unsigned(kith.call(API.Groups.create, request).conversationId)]
        case "engine": return try await callEngine(command.method ?? "", command.request ?? EngineRequest(), on: kith.encryption)
        case "sign_in_methods": return try await ["password_sign_up": .bool(kith.call(API.SignIn.methods, .init()).passwordSignUp)]
        default: throw DriverError(message: "unknown op")
        }
        return [:]
    }

    private func open(_ command: Command) async throws {
        guard let url = command.url, let directory = command.dir else { throw DriverError(message: "url and dir are required") }
        let probe = Probe(SqliteStorage(file: URL(filePath: directory).appending(path: "kith.db")))
        self.probe = probe
        if let text = command.corrupt, !text.isEmpty {
            try probe.write(Dictionary(uniqueKeysWithValues: probe.keys(containing: text).map { ($0, Data("{corrupt".utf8)) }))
        }
        let auth = command.signIn == nil ? nil : try await KithAuth(url: url, storage: probe)
        if let name = command.signIn?.name { try await auth?.signIn(name: name, password: command.signIn?.password ?? "") }
        var getToken: (@Sendable () async throws -> String)?
        if let tokenURL = command.tokenUrl { getToken = { try await fetchToken(tokenURL) } }
        let offset = Double(command.clockOffsetMs ?? 0) / 1000
        var options = KithOptions(clock: { Date() + offset }, onError: { probe.report($0) })
        if command.encryption == true {
            options.encryption = Encryption(directory: URL(filePath: directory).appending(path: "encryption"))
        }
        if command.defaultBackoff != true {
            options.minBackoff = .milliseconds(10)
            options.maxBackoff = .milliseconds(200)
        }
        let kith = try await KithClient.open(
            url: url, storage: probe, token: command.token, getToken: getToken, auth: auth, options: options, userId: command.userId,
            stayConnected: command.stayConnected ?? false)
        client = kith
        observe(kith.events) { self.eventTypes.insert($0.type) }
    }

    /// Closing the client must end all of its streams.
    private func close() async {
        await client?.close()
        probe.close()
        for observer in observers {
            await observer.value
        }
    }

    private func observe<T: Sendable>(_ stream: AsyncStream<T>, _ action: @escaping @MainActor (T) -> Void) {
        let observer = Task {
            for await value in stream {
                action(value)
            }
        }
        observers.append(observer)
    }

    private func watch(_ timeline: Timeline, tail: Int) {
        timelines.updateValue(timeline, forKey: timeline.chatId)?.close()
        let observer = Task {
            for await messages in timeline.messages {
                write(["timeline": signed(timeline.chatId), "messages": .array(messages.suffix(tail).map(describe))])
            }
        }
        observers.append(observer)
    }

    private func timeline(_ chat: UInt64) throws -> Timeline {
        guard let timeline = timelines[chat] else { throw DriverError(message: "the chat is not watched") }
        return timeline
    }

    private func message(_ chat: UInt64, seq: UInt64) throws -> Message {
        guard let message = try timeline(chat).messages.value.first(where: { $0.seq == seq }) else {
            throw DriverError(message: "the timeline lacks the message")
        }
        return message
    }

    private func state(_ kith: KithClient) -> JSONValue {
        let status = kith.status.value
        let threadStates: [JSONValue] = threads.map { thread in
            let following = Self.following.first { $0.value == thread.following }?.key ?? ""
            return ["replies": number(thread.replies), "unread": number(thread.unread), "following": .string(following)]
        }
        return [
            "status": status == .signedOut ? "signed_out" : "\(status)",
            "user_id": .string(kith.userId),
            "outbox": .array(kith.outbox.items.value.map(describe)),
            "has_unavailable_chats": .bool(kith.hasUnavailableChats.value),
            "unread_count": number(kith.unreadCount.value),
            "chats": .array(kith.chats.value.map(describe)),
            "requests": .array(kith.chats.value.filter(\.isRequest).map { .unsigned($0.id) }),
            "timelines": .object(Dictionary(uniqueKeysWithValues: timelines.map { (String(Int64(bitPattern: $0.key)), describe($0.value)) })),
            "threads": .array(threadStates),
            "encryption": describe(kith.encryption),
            "online": .object(online),
            "errors": .array(probe.errors.map(describe)),
            "events": .array(eventTypes.map(JSONValue.string)),
        ]
    }
}

private func fetchToken(_ url: URL) async throws -> String {
    let (body, response) = try await URLSession.shared.data(from: url)
    guard (response as? HTTPURLResponse)?.statusCode == 200 else { throw URLError(.badServerResponse) }
    return String(decoding: body, as: UTF8.self)
}
