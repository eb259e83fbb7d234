import Foundation

/// Continues a subscription from the last event that its owner has applied.
@KithActor
protocol Recovery: AnyObject {
    /// Returns the position to continue from, if there is one. A subscribe command follows.
    func prepare() -> (epoch: String, offset: UInt64)?
    func onSubscribed(_ result: Frame.Header.Subscription)
    /// Is called when the server refuses the subscription.
    func reset()
}

/// Keeps a ``Socket`` connected between `start` and `stop`. ``Sync`` fetches the events missed between sockets.
@KithActor
final class Connection {
    /// Why the client must stop. See "Signing out" in docs/sdks.md.
    enum Ending {
        case replaced, tokenRejected, sessionUnknown, revoked
    }

    /// An explicit subscription. `onData` receives the subscribe reply, which may have no payload, and each publication.
    @KithActor
    private final class Watch {
        let data: JSONValue?
        let recovery: (any Recovery)?
        let onData: @KithActor (Frame) throws -> Void
        let unsubscribed = Trigger()
        var job: Job?

        init(data: JSONValue?, recovery: (any Recovery)?, onData: @escaping @KithActor (Frame) throws -> Void) {
            self.data = data
            self.recovery = recovery
            self.onData = onData
        }
    }

    /// See "Handle disconnects" and "Handle errors" in docs/api.md.
    private enum Codes {
        static let tokenExpired = [109, 3005]
        static let tokenInvalid = [101, 3500]
        static let tooManySessions = 3504
        static let tlsRequired = 4501
        static let deviceSignedOut = 4502
        static let restricted = 4503
        /// The channel is unknown, denied or invalid.
        static let subscriptionRefused = [102, 103, 107]
        /// The server dropped a quiet channel, and will announce it again before its next event.
        static let unsubscribedIdle = 2001
    }

    private static let refreshEndings: [String: Ending] = [
        "device_signed_out": .sessionUnknown,  // A restored server also returns this.
        "own_account_deleted": .revoked,
        "refresh_token_reused": .revoked,
    ]

    /// Heartbeats accompany pongs, unless the server pings less often than `Push.SetForeground` requires.
    private static let maxHeartbeatInterval = Duration.seconds(45)

    private unowned let client: KithClient
    private let stallLimits = StallLimits()
    private var watches: [ExactString: Watch] = [:]
    private var connected: Socket?
    private var job: Job?
    private var hasEnded = false

    /// Whether the first attempt has connected or failed.
    private(set) var hasAttempted = false {
        didSet { client.changes.notify() }
    }

    var isStarted: Bool { job != nil }
    var isConnected: Bool { connected != nil }

    init(_ client: KithClient) {
        self.client = client
    }

    /// Connects at once, and replaces any current socket. It does nothing after the session has ended.
    func start() {
        if hasEnded { return }
        stop()
        job = client.scope.launch { [self] in
            let ending = try await keepConnected()
            try Task.checkCancellation()
            hasEnded = true
            hasAttempted = true
            client.endSession(ending)
        }
    }

    func stop() {
        job?.cancel()
        job = nil
        if let connected { drop(connected) }
    }

    /// Replaces the current socket unless data arrives within `limit`.
    func expectData(within limit: Duration) {
        connected?.expectData(within: limit)
    }

    /// Calls a method once. It throws `offline` at once if there is no connection.
    func rpc<Response: Decodable>(_ method: String, _ json: Data) async throws -> Response {
        guard let connected else { throw KithError.offline() }
        let reply = try await connected.call(method, json)
        if let error = reply.header.error {
            throw (try? JSON.decode(KithError.self, from: Data((error.message ?? "").utf8))) ?? KithError.offline(error.message)
        }
        return try reply.payload() ?? decodeResponse(Data("{}".utf8))
    }

    /// Subscribes to a channel on this and later connections, unless it is already watched.
    func watch(
        _ channel: String, data: JSONValue? = nil, recovery: (any Recovery)? = nil,
        onData: @escaping @KithActor (Frame) throws -> Void
    ) {
        guard watches[channel.exact] == nil else { return }
        let watch = Watch(data: data, recovery: recovery, onData: onData)
        watches[channel.exact] = watch
        if let connected { subscribe(connected, channel, watch) }
    }

    func unwatch(_ channel: String) {
        guard let watch = watches.removeValue(forKey: channel.exact) else { return }
        watch.job?.cancel()
        guard let socket = connected else { return }
        socket.launch { _ = try await socket.request("unsubscribe", ["channel": .string(channel)]) }
    }

    private func keepConnected() async throws -> Ending {
        let tokens = client.tokens
        let backoff = Backoff(client.options)
        var wasRejected = false
        while true {
            var code = Socket.lost
            do {
                var token = try await tokens.get()
                code = try await runSocket(token: token) { newToken in
                    token = newToken
                    wasRejected = false
                    backoff.reset()
                }
                switch code {
                case Codes.tooManySessions:
                    return .replaced
                case Codes.deviceSignedOut:
                    return .revoked
                case _ where (Codes.tokenExpired + Codes.tokenInvalid).contains(code):
                    let isInvalid = Codes.tokenInvalid.contains(code)
                    if !tokens.canRefresh || (wasRejected && isInvalid) { return .tokenRejected }
                    wasRejected = isInvalid  // A new token helps if the signing key was rotated.
                    tokens.invalidate(token)
                case Codes.tlsRequired:
                    client.options.onError(KithError(.denied, "the server requires an https:// URL"))
                case Codes.restricted:
                    client.options.onError(KithError(.restricted, "the user must meet a requirement; call Devices.Requirements"))
                default:
                    break
                }
            } catch let error as KithError {
                if error.code == .unauthorized { return Self.refreshEndings[error.reason] ?? .tokenRejected }
                client.options.onError(error)
            }
            hasAttempted = true
            if code == Socket.stalled {
                client.http.transport.dropConnections()
                client.http.cancelCalls()  // Transfers resume on new connections.
            } else {
                try await backoff.pause()
            }
        }
    }

    /// Connects, and returns the socket's close code. `onToken` receives the socket's token once it is connected, and each later one.
    private func runSocket(token: String, onToken: @escaping @KithActor (String) -> Void) async throws -> Int {
        let socket = Socket(client.http.openWebSocket(), limits: stallLimits, owner: client) { [unowned self] in try onPush($0) }
        defer { drop(socket) }
        let device = client.options.device
        let data: JSONValue = [
            "lazy_channels": true, "sdk": "kith-swift",
            "model": .string(device.model), "os": .string(device.os), "app": .string(device.app),
        ]
        let reply: Frame
        do {
            reply = try await socket.request("connect", ["token": .string(token), "data": data])
        } catch is KithError {
            return try await socket.waitUntilClosed()  // The close code has the cause.
        }
        if let error = reply.header.error { return error.code ?? Socket.lost }
        onToken(token)
        connected = socket
        hasAttempted = true
        for (channel, watch) in watches {
            subscribe(socket, channel.value, watch)
        }
        if client.tokens.canRefresh {
            socket.launch { try await self.refreshTokens(socket, token: token, session: reply.header.connect, onToken: onToken) }
        }
        if (socket.pingInterval ?? StallLimits.maximum) > Self.maxHeartbeatInterval {
            socket.launch { try await self.addHeartbeats() }
        }
        client.sync.onConnected()
        return try await socket.waitUntilClosed()
    }

    /// If getting a token fails, the socket closes. The next attempt asks again, and handles the error.
    private func refreshTokens(
        _ socket: Socket, token: String, session: Frame.Header.Session?, onToken: @KithActor (String) -> Void
    ) async throws {
        var token = token
        var session = session
        while session?.expires == true {
            try await delay(.seconds(session?.ttl ?? 0))
            client.tokens.invalidate(token)
            token = try await client.tokens.get()
            onToken(token)
            let reply = try await socket.request("refresh", ["token": .string(token)])
            if let error = reply.header.error { socket.close(error.code ?? Socket.lost) }
            session = reply.header.refresh
        }
    }

    private func addHeartbeats() async throws {
        while true {
            try await delay(Self.maxHeartbeatInterval)
            client.lifecycle.report()
        }
    }

    private func drop(_ socket: Socket) {
        socket.close(Socket.lost)
        guard connected === socket else { return }
        connected = nil
        client.sync.onDisconnected()
    }

    private func subscribe(_ socket: Socket, _ channel: String, _ watch: Watch) {
        let backoff = Backoff(client.options)
        watch.job = socket.launch {
            while true {
                var request: [String: JSONValue] = ["channel": .string(channel)]
                request["data"] = watch.data
                if let position = watch.recovery?.prepare() {
                    request["recover"] = true
                    request["epoch"] = .string(position.epoch)
                    request["offset"] = .unsigned(position.offset)
                }
                let reply = try await socket.request("subscribe", .object(request))
                if Codes.subscriptionRefused.contains(reply.header.error?.code ?? 0) {
                    watch.recovery?.reset()
                    return
                }
                if let result = reply.header.subscribe {
                    watch.unsubscribed.clear()
                    watch.recovery?.onSubscribed(result)
                    try watch.onData(reply)
                    try await watch.unsubscribed.wait()
                }
                try await backoff.pause()
            }
        }
    }

    private func onPush(_ frame: Frame) throws {
        guard let push = frame.header.push else { return client.lifecycle.report() }  // A ping.
        let channel = push.channel ?? ""
        let watch = watches[channel.exact]
        if push.message != nil {
            if let signal: API.Event = try frame.payload() { client.sync.onSignal(signal) }
        } else if push.pub != nil, let watch {
            try watch.onData(frame)
        } else if push.pub != nil, !channel.hasPrefix("p:") {
            if let event: API.Event = try frame.payload() { client.sync.onEvent(channel, event) }
        } else if push.subscribe != nil {
            client.sync.onSubscribed(channel)
        } else if let unsubscribe = push.unsubscribe {
            watch?.unsubscribed.fire()  // Makes it subscribe again.
            if unsubscribe.code != Codes.unsubscribedIdle { client.sync.request() }
        }
    }
}
