import Foundation

/// One line from the server, in Centrifuge's JSON protocol (docs/api.md): a reply, a push or a ping.
struct Frame: Sendable {
    struct Header: Decodable {
        struct Failure: Decodable {
            let code: Int?
            let message: String?
        }

        struct Session: Decodable {
            /// The seconds between pings.
            let ping: Int?
            let expires: Bool?
            /// The seconds until the token expires.
            let ttl: Int?
        }

        struct Subscription: Decodable {
            let recovered: Bool?
            let epoch: String?
            let offset: UInt64?
        }

        struct Push: Decodable {
            struct Detail: Decodable {
                let code: Int?
            }

            let channel: String?
            let pub: Detail?
            let message: Detail?
            let subscribe: Detail?
            let unsubscribe: Detail?
            let disconnect: Detail?
        }

        let id: Int?
        let error: Failure?
        let connect: Session?
        let refresh: Session?
        let subscribe: Subscription?
        let push: Push?
    }

    private struct Envelope<Payload: Decodable>: Decodable {
        struct Wrapper: Decodable {
            let data: Payload?
        }

        struct Push: Decodable {
            let pub: Wrapper?
            let message: Wrapper?
        }

        let rpc: Wrapper?
        let subscribe: Wrapper?
        let push: Push?
    }

    let header: Header
    private let json: Data

    init(_ json: Data) throws {
        header = try JSON.decode(from: json)
        self.json = json
    }

    /// Returns the data of a call's reply, a subscribe reply, a publication or a signal, or nil if it has none.
    func payload<Payload: Decodable>() throws -> Payload? {
        let envelope: Envelope<Payload> = try decodeResponse(json)
        return (envelope.rpc ?? envelope.subscribe ?? envelope.push?.pub ?? envelope.push?.message)?.data
    }
}

/// How long each method may wait without incoming data. A stall doubles the limit, because a large response on a slow link
/// looks like silence. Limits are per method, so that the small responses after a reconnect do not reset them.
@KithActor
final class StallLimits {
    static let minimum = Duration.seconds(10)
    static let maximum = Duration.seconds(80)

    private var raised: [String: Duration] = [:]

    subscript(method: String) -> Duration {
        raised[method] ?? Self.minimum
    }

    func raise(_ method: String) {
        if method.isEmpty { return }  // Commands other than calls, such as connect, have small replies.
        raised[method] = min(self[method] * 2, Self.maximum)
    }

    func reset(_ method: String) {
        raised[method] = nil
    }
}

/// One WebSocket with Centrifuge's protocol. It closes itself if the server is silent for too long.
@KithActor
final class Socket {
    nonisolated static let maxMessageBytes = 64 << 20

    /// The close codes that the SDK adds to the server's.
    static let lost = 0
    static let stalled = -1

    private final class Call {
        let method: String
        let sentAt = ContinuousClock.now
        var reply: Frame?

        init(method: String) {
            self.method = method
        }
    }

    private let webSocket: any WebSocket
    private let limits: StallLimits
    private let onPush: @KithActor (Frame) throws -> Void
    private weak var owner: AnyObject?
    private lazy var scope = TaskScope(owner: owner) { [weak self] _ in self?.close(Socket.lost) }

    /// Is notified of each reply, and when the socket closes.
    private let changed = Condition()
    private var calls: [Int: Call] = [:]
    private var lastId = 0
    private var silentSince = ContinuousClock.now
    private var receivedMessages = 0
    private var closeCode: Int?
    private(set) var pingInterval: Duration?

    /// `onPush` receives pushes and pings. The socket's tasks keep `owner` alive.
    init(_ webSocket: any WebSocket, limits: StallLimits, owner: AnyObject, onPush: @escaping @KithActor (Frame) throws -> Void) {
        self.webSocket = webSocket
        self.limits = limits
        self.owner = owner
        self.onPush = onPush
        launch { try await self.receiveAll() }
        launch { try await self.detectStalls() }
    }

    /// Calls a method, and returns its reply, which can have an error. It throws `offline` if the socket closes first.
    func call(_ method: String, _ json: Data) async throws -> Frame {
        let name = try JSON.encode(method).utf8String
        return try await send("rpc", #"{"method":\#(name),"data":\#(json.utf8String)}"#, method: method)
    }

    /// Is like `call`, for another command such as `subscribe`.
    func request(_ command: String, _ body: JSONValue) async throws -> Frame {
        try await send(command, JSON.encode(body).utf8String, method: "")
    }

    /// Runs `action` in the background until the socket closes. If it throws, the socket is closed.
    @discardableResult
    func launch(_ action: @escaping @KithActor () async throws -> Void) -> Job {
        scope.launch(action)
    }

    /// Closes the socket as stalled unless data arrives within `limit`.
    func expectData(within limit: Duration) {
        let before = receivedMessages
        launch { [self] in
            try await delay(limit)
            if receivedMessages == before { close(Self.stalled) }
        }
    }

    /// Closes the socket without a handshake, and fails its calls. Only the first `code` counts.
    func close(_ code: Int) {
        guard closeCode == nil else { return }
        closeCode = code
        webSocket.cancel()
        scope.cancel()
        changed.notify()
    }

    /// Returns the server's disconnect code, `lost` or `stalled`.
    func waitUntilClosed() async throws -> Int {
        try await changed.wait { closeCode != nil }
        return closeCode ?? Self.lost
    }

    private func send(_ command: String, _ body: String, method: String) async throws -> Frame {
        try Task.checkCancellation()
        guard closeCode == nil else { throw KithError.offline() }
        if calls.isEmpty { silentSince = .now }
        lastId += 1
        let call = Call(method: method)
        calls[lastId] = call
        webSocket.send(#"{"id":\#(lastId),"\#(command)":\#(body)}"#)
        try await changed.wait { call.reply != nil || closeCode != nil }
        guard let reply = call.reply else { throw KithError.offline() }
        return reply
    }

    /// If a message is malformed, the socket closes, and the next connection syncs what it contained.
    private func receiveAll() async throws {
        do {
            while true {
                let message = try await webSocket.receive()
                receivedMessages += 1
                silentSince = .now
                for line in message.split(separator: UInt8(ascii: "\n")) {
                    try Task.checkCancellation()
                    try await receive(Frame(Data(line)))
                }
            }
        } catch let closed as WebSocketClosed {
            close(closed.code)
        }
    }

    private func receive(_ frame: Frame) async throws {
        if let id = frame.header.id, id != 0 {
            guard let call = calls.removeValue(forKey: id) else { return }
            if let seconds = frame.header.connect?.ping, seconds > 0 { pingInterval = .seconds(seconds) }
            limits.reset(call.method)
            call.reply = frame
            changed.notify()
            await Task.yield()  // The caller sees the reply before the pushes that follow it.
        } else if let disconnect = frame.header.push?.disconnect {
            close(disconnect.code ?? Self.lost)
        } else {
            if frame.header.push == nil { webSocket.send("{}") }  // The pong.
            try onPush(frame)
        }
    }

    /// A new call cannot stall sooner than the minimum limit, so it is enough to wake up that often.
    private func detectStalls() async throws {
        while true {
            let idleLimit = (pingInterval ?? StallLimits.maximum) + StallLimits.minimum
            let limit = calls.values.map { limits[$0.method] }.max() ?? idleLimit
            let remaining = limit - silentSince.duration(to: .now)
            if remaining <= .zero {
                for method in Set(calls.values.map(\.method)) {
                    limits.raise(method)
                }
                return close(Self.stalled)
            }
            if calls.values.contains(where: { $0.sentAt.duration(to: .now) > StallLimits.maximum }) { return close(Self.lost) }
            try await delay(min(remaining, StallLimits.minimum))
        }
    }
}

extension Data {
    var utf8String: String { String(decoding: self, as: UTF8.self) }
    var hex: String { map { String(format: "%02x", $0) }.joined() }
}
