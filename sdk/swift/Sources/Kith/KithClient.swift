import Foundation

/// One user's connection to Kith, with their chats and outbox. Create it with
/// ``open(url:storage:token:getToken:auth:options:userId:stayConnected:)``, and keep one for the whole app.
///
/// Call its methods from any task, including those on the main actor. Failures are thrown as ``KithError``.
@KithActor
public final class KithClient {
    private nonisolated static let maxBufferedEvents = 1000
    private static let maxCallAttempts = 3
    private static let firstAttemptWait = Duration.seconds(30)
    private static let connectWait = Duration.seconds(5)
    private static let signOutWait = Duration.seconds(5)

    /// How long `open` waits for `getToken` before it shows the chats of the storage's last user.
    private static let tokenWait = Duration.seconds(3)
    private static let tickInterval = Duration.seconds(1)
    private static let sessionMismatch = KithError(.unauthorized, "the token belongs to another user", reason: "session_mismatch")

    public nonisolated let status = StateStream(Status.connecting)

    /// The chats, pinned first and then by latest message. Use ``Chat/dialog`` to separate archived chats, hidden chats
    /// and requests.
    public nonisolated let chats = StateStream<[Chat]>([])

    /// The total of unread messages, including message requests, but not muted, archived and hidden chats.
    public nonisolated let unreadCount = StateStream(0)

    /// ``unreadCount``, split by ``Chat/customType``. It omits the types that have nothing unread.
    public nonisolated let unreadCountByType = StateStream<[String: Int]>([:])

    /// True while a part of the server's cluster is down. The affected chats keep their cached state, and messages to them
    /// stay in the outbox. The client catches up by itself, and its ``status`` stays `online`.
    public nonisolated let hasUnavailableChats = StateStream(false)

    /// A new stream of live events and signals. It misses events while offline, or if it is over 1,000 events behind.
    public nonisolated var events: AsyncStream<KithEvent> { eventStreams.makeStream(bufferSize: Self.maxBufferedEvents) }

    public nonisolated var outbox: Outbox { Outbox(client: self) }

    /// The recovery key, safety numbers, secret chats and backups. It needs ``KithOptions/encryption``.
    public nonisolated var encryption: ClientEncryption { ClientEncryption(client: self) }

    /// The user's ID. It is empty only if the storage is new, `open` got no `userId`, and `getToken` has not succeeded yet.
    public nonisolated var userId: String { owner?.userId ?? "" }

    let options: KithOptions
    let http: HTTP
    nonisolated let outboxItems = StateStream<[OutboxItem]>([])
    nonisolated let deviceStatus: StateStream<DeviceStatus>
    nonisolated let encryptedChats = StateStream<[UInt64: ChatStatus]>([:])

    /// Is notified when the status, the connection or the outbox changes.
    let changes = Condition()

    private(set) lazy var scope = TaskScope(owner: self) { [options] error in
        options.onError(error as? KithError ?? KithError(.internal, "\(error)"))
    }
    private(set) lazy var tokens = TokenSource(fetch: fetchToken, transport: http.transport) { [weak self] in try self?.checkOwner($0) }
    private(set) lazy var store = Store(storage, scope: scope, options: options)
    private(set) lazy var lifecycle = Lifecycle(self, stayConnected: stayConnected)
    private(set) lazy var cache = Cache(self)
    private(set) lazy var commands = CommandQueue(self)
    private(set) lazy var connection = Connection(self)
    private(set) lazy var engine = options.encryption.map { EngineHost(self, options: $0) }
    private(set) lazy var plaintextGuard = PlaintextGuard(self)
    private(set) lazy var presence = Presence(self)
    private(set) lazy var sync = Sync(self)
    private(set) lazy var threads = Threads(self)
    private(set) lazy var timelines = Timelines(self)
    private(set) lazy var transfers = Transfers(self)

    private let storage: any Storage
    private let getToken: (@Sendable () async throws -> String)?
    private var auth: KithAuth?
    private let expectedUserId: String?
    private let stayConnected: Bool
    private nonisolated let eventStreams = Broadcast<KithEvent>()
    private nonisolated let lockedOwner = Locked<Owner?>(nil)
    private var changedChats: Set<UInt64> = []
    private var isLoaded = false

    /// Is running or finished once the app has called `signOut`.
    private var signingOut: Task<Void, any Error>?

    private nonisolated var owner: Owner? {
        get { lockedOwner.withLock { $0 } }
        set { lockedOwner.withLock { $0 = newValue } }
    }

    /// The owner, once a token has named its tenant.
    private var verifiedOwner: Owner? { owner == .provisional(userId) ? nil : owner }

    private var fetchToken: (@Sendable () async throws -> String)? {
        if auth == nil { return getToken }
        return { @KithActor [weak self] in
            guard let auth = self?.auth else { throw KithError.signedOut }
            return try await auth.refresh()
        }
    }

    private init(
        url: URL, storage: any Storage, getToken: (@Sendable () async throws -> String)?, auth: KithAuth?, options: KithOptions,
        userId: String?, stayConnected: Bool
    ) throws {
        http = try HTTP(url: url, transport: options.transport)
        self.storage = storage
        self.getToken = getToken
        self.auth = auth
        self.options = options
        deviceStatus = StateStream(DeviceStatus(options.encryption == nil ? .unavailable : .starting))
        expectedUserId = userId
        self.stayConnected = stayConnected
    }

    // MARK: Opening and closing

    /// Loads the stored chats, and connects in the background. It works offline. Pass `token`, `getToken` or `auth`.
    ///
    /// - Parameters:
    ///   - url: The server's address, such as `https://chat.example.com`.
    ///   - storage: Holds one user's data. Another user's token erases it, except that the outbox is kept until its user returns.
    ///   - token: An access token. Without `getToken`, the client is signed out when it expires.
    ///   - getToken: Returns a new token from your backend. It is retried if it throws, unless it throws a ``KithError``
    ///     with the code `unauthorized`.
    ///   - auth: A session from the built-in sign-in.
    ///   - options: Settings such as the handler of background errors.
    ///   - userId: The expected user. Their stored data is returned without waiting up to 3 seconds for `getToken`. A token
    ///     for another user is never used: it signs the client out, or as `token` throws `session_mismatch`, and the data is kept.
    ///   - stayConnected: Keeps the connection after `setForeground(false)`, for example for calls.
    /// - Throws: The reason `store_in_use` if another client has the encryption store. After `wrong_store_key` or
    ///   `store_corrupt`, the client opens so that it can sign out: `onError` gets that error, and all calls fail with it.
    public static func open(
        url: URL,
        storage: any Storage,
        token: String? = nil,
        getToken: (@Sendable () async throws -> String)? = nil,
        auth: KithAuth? = nil,
        options: KithOptions = KithOptions(),
        userId: String? = nil,
        stayConnected: Bool = false
    ) async throws -> KithClient {
        guard (auth == nil) != (token == nil && getToken == nil) else {
            throw KithError(.invalid, "pass one of token, getToken and auth")
        }
        guard .zero < options.minBackoff, options.minBackoff <= options.maxBackoff else {
            throw KithError(.invalid, "minBackoff must be positive, and at most maxBackoff")
        }
        try options.encryption?.checkKey()
        let client = try KithClient(
            url: url, storage: storage, getToken: getToken, auth: auth, options: options, userId: userId, stayConnected: stayConnected)
        do {
            try await client.start(token: token ?? auth?.accessToken())
        } catch {
            client.stopWork()
            throw error
        }
        return client
    }

    /// Signs this device out, and erases the user's local data, including unsent messages. If the server is unreachable,
    /// the data is still erased, but the device stays in the user's device list. Call ``close()`` afterward.
    public func signOut() async throws {
        if status.value == .closed { throw stoppedError }
        setStatus(.signedOut)
        stopWork()
        // The app may be killed while it waits for the server, so the data is erased first. The second erase reports
        // storage errors, and deletes anything that a token refresh has written in the meantime.
        try? erase(keepOutbox: false)
        auth = (try? auth?.takeSession()) ?? auth
        let previous = signingOut
        let task = Task {  // Canceling the caller must not skip the erasure.
            _ = await previous?.result
            _ = try? await withTimeout(Self.signOutWait) { try await self.signOutDevice() }
            let erasure = Result { try erase(keepOutbox: false) }
            try auth?.clear()
            try erasure.get()
        }
        signingOut = task
        try await task.value
    }

    /// Disconnects, saves the cache, closes the storage and ends all streams. The next client on the same storage sends the
    /// pending items.
    public func close() async {
        _ = await signingOut?.result
        if status.value == .closed { return }
        status.set(.closed)
        stopWork()
        store.flush()
        storage.close()
        http.transport.dropConnections()
        timelines.stopAll()
        status.finish()
        chats.finish()
        unreadCount.finish()
        unreadCountByType.finish()
        hasUnavailableChats.finish()
        outboxItems.finish()
        deviceStatus.finish()
        encryptedChats.finish()
        eventStreams.finish()
    }

    // MARK: Running on a phone

    /// Replaces the connections at once. Call it when the network changes. It does nothing while disconnected in the background.
    public nonisolated func reconnect() {
        schedule { $0.lifecycle.reconnect() }
    }

    /// Reports whether the app is on screen, and returns at once. The server holds back push notifications for an app on screen.
    ///
    /// With `false`, the client sends its outbox for up to 5 seconds and disconnects, unless it was opened with
    /// `stayConnected`. It then connects only briefly, when the app queues a command or makes a call. With `true`, it
    /// connects anew and syncs. A client that never calls this stays connected.
    public nonisolated func setForeground(_ foreground: Bool) {
        schedule { $0.lifecycle.setForeground(foreground) }
    }

    /// Registers this device for push notifications. Call it at each start, and when a token changes. It needs a connection,
    /// and the user's `push` consent. See docs/push.md.
    ///
    /// - Parameters:
    ///   - deviceToken: The APNs token from `application(_:didRegisterForRemoteNotificationsWithDeviceToken:)`.
    ///   - voipToken: The PushKit token, if the app reports calls to CallKit.
    public func registerPush(deviceToken: Data, voipToken: Data? = nil) async throws {
        try await registerPush(API.PushAddress(provider: .apns, token: deviceToken.hex, voipToken: voipToken?.hex ?? ""))
    }

    /// Registers this device with any push provider, such as FCM.
    public func registerPush(_ address: API.PushAddress) async throws {
        try await call(API.Push.register, API.RegisterPushRequest(address: address))
    }

    // MARK: Calling other methods

    /// Calls any method, such as `API.Groups.create`, over WebSocket or HTTP as the method requires.
    ///
    /// It fills in an empty `request_id`, and retries briefly after a lost response. Use ``Outbox/enqueue(_:_:)`` for a
    /// command that must survive going offline. In the background, it connects for the call.
    ///
    /// - Throws: The server's error, or `offline` after 5 seconds without a connection. A new client first waits up to 30
    ///   seconds for its first connection attempt. The reason `response_mismatch` means that the method succeeded, but its
    ///   response does not fit `Response`.
    @discardableResult
    public func call<Request, Response>(_ method: APIMethod<Request, Response>, _ request: Request) async throws -> Response {
        try await perform { [self] in
            if method.traits.usesHTTP { return try await callWithRetries(method, request) }
            return try await lifecycle.withConnection { try await callWithRetries(method, request) }
        }
    }

    /// Calls a method that has no generated types, with your own `Codable` types or ``JSONValue``.
    ///
    /// Use the field names of the API reference, such as `conversation_id`. Make the response's fields optional, because
    /// the server omits zero values.
    public func call<Response: Decodable & Sendable>(
        _ method: String, _ request: some Encodable & Sendable, as response: Response.Type = JSONValue.self
    ) async throws -> Response {
        try await call(APIMethod(method), request)
    }

    /// The server's epoch as of the last sync, or nil if it is unknown. The client adds it to each command. If your app
    /// keeps a seq for a long time, such as in a draft, keep the epoch with it and set it in the request.
    public var epoch: String? { cache.position.epoch }

    /// Is like `call`, but does not connect in the background.
    func callWithRetries<Request, Response>(_ method: APIMethod<Request, Response>, _ request: Request) async throws -> Response {
        let encoded = try EncodedRequest(method, request)
        let json = try withEpoch(epoch, method: method.name, encoded.json)
        let traits = method.traits
        let backoff = Backoff(options)
        var attemptsLeft = traits.isDisjoint(with: [.query, .requestId]) ? 1 : Self.maxCallAttempts
        try plaintextGuard.checkCached(method.name, chatId: encoded.chatId)
        if !traits.usesHTTP, let engine, let response: Response = try await tryOffline({ try await engine.request(method.name, json) }) {
            return response
        }
        while true {
            if !traits.usesHTTP { try await waitForConnection() }
            do {
                if traits.contains(.noToken) { return try await http.post(method.name, encoded.json) }
                if status.value == .signedOut { throw KithError.signedOut }
                if !traits.contains(.query) { try await plaintextGuard.check(method.name, chatId: encoded.chatId) }
                return try await transmit(method.name, json, overHTTP: traits.usesHTTP)
            } catch let error as KithError where [.offline, .unknown].contains(error.code) && attemptsLeft > 1 {
                attemptsLeft -= 1
                try await backoff.pause()
            }
        }
    }

    /// Calls a method once over the WebSocket. It throws `offline` at once if it needs a connection and has none.
    @discardableResult
    func callOnce<Request, Response>(_ method: APIMethod<Request, Response>, _ request: Request) async throws -> Response {
        try await transmit(method.name, JSON.encode(request), overHTTP: false)
    }

    /// Lets the engine answer from the device while there is no connection. It returns nil if there is one, or if `action`
    /// needs one.
    func tryOffline<T: Sendable>(_ action: @KithActor () async throws -> T?) async throws -> T? {
        do {
            return connection.isConnected ? nil : try await action()
        } catch let error as KithError where error.code == .offline {
            return nil
        }
    }

    /// Waits briefly for a connection, and throws without one.
    func waitForConnection() async throws {
        try await changes.wait(timeout: Self.firstAttemptWait) { connection.hasAttempted }
        let isReady = try await changes.wait(timeout: Self.connectWait) { connection.isConnected || status.value == .signedOut }
        guard isReady else { throw KithError.offline() }
        if status.value == .signedOut { throw KithError.signedOut }
    }

    /// Sends a request through the encryption engine, if there is one.
    func transmit<Response: Decodable & Sendable>(_ method: String, _ json: Data, overHTTP: Bool) async throws -> Response {
        if let engine, let response: Response = try await engine.request(method, json) { return response }
        return try await transmitRaw(method, json, overHTTP: overHTTP)
    }

    func transmitRaw<Response: Decodable & Sendable>(_ method: String, _ json: Data, overHTTP: Bool) async throws -> Response {
        guard overHTTP else { return try await connection.rpc(method, json) }
        return try await tokens.withToken { try await http.post(method, json, token: $0) }
    }

    // MARK: Running operations

    /// Runs `action`, and publishes its changes. Canceling the caller or closing the client cancels it.
    func perform<T: Sendable>(_ action: @escaping @KithActor () async throws -> T) async throws -> T {
        do {
            let result = try await scope.run(action)
            publish()
            return result
        } catch is CancellationError {
            try Task.checkCancellation()
            throw stoppedError
        }
    }

    /// Is like `perform`, for an action that does not suspend.
    func performNow<T>(_ action: () throws -> T) throws -> T {
        if scope.isCanceled { throw stoppedError }
        defer { publish() }
        return try action()
    }

    /// Runs `action` after all actions that were scheduled before, unless the client has stopped.
    nonisolated func schedule(_ action: @escaping @KithActor (KithClient) -> Void) {
        Task { @KithActor in
            if !scope.isCanceled { action(self) }
        }
    }

    /// Returns a stream of the values that `produce` yields. It runs until the stream is dropped or the client stops.
    nonisolated func makeStream<T: Sendable>(
        _ produce: @escaping @KithActor (_ yield: (T) -> Void) async throws -> Void
    ) -> AsyncStream<T> {
        let (stream, continuation) = AsyncStream<T>.makeStream(bufferingPolicy: .bufferingNewest(1))
        let task = Task { @KithActor in
            try? await scope.run { try await produce { continuation.yield($0) } }
            continuation.finish()
        }
        continuation.onTermination = { _ in task.cancel() }
        return stream
    }

    func waitUntilOnline() async throws {
        try await changes.wait { status.value == .online }
    }

    // MARK: Publishing changes

    func setStatus(_ next: Status) {
        if status.value == .signedOut || status.value == .closed { return }
        publish()
        status.set(next)
        changes.notify()
    }

    /// Returns the messages of a chat or a thread. Call `logChanged` after modifying them.
    func log(of id: UInt64) -> MessageLog? {
        cache[id]?.log ?? threads[id]?.log
    }

    func logChanged(_ id: UInt64) {
        if let chat = cache[id] {
            cache.changed(chat)
        } else {
            changed(id)
        }
    }

    func emit(_ event: KithEvent) {
        timelines.onEvent(event)
        eventStreams.send(event)
    }

    /// Schedules an update of the streams, so that a burst of events causes only one.
    func changed(_ chatId: UInt64) {
        if changedChats.isEmpty { schedule { $0.publish() } }
        changedChats.insert(chatId)
    }

    private func publish() {
        if changedChats.isEmpty { return }
        commands.settleCached()
        let chatIds = changedChats
        changedChats = []
        timelines.publish(chatIds)
        for id in chatIds {
            sync.checkDelivery(id)
        }
        let listed = cache.chats.filter { !$0.state.deleted && !$0.isEmptyRequest && $0.info.type != .thread }
        let ranked = listed.map { chat in
            let pinned = chat.dialog.settings?.pinned ?? 0
            return (rank: (pinned == 0 ? Int.max : pinned, -chat.activeAt, chat.id), chat: chat)
        }
        chats.set(ranked.sorted { $0.rank < $1.rank }.map(\.chat.snapshot))
        countUnread()
        outboxItems.set(commands.items)
        changes.notify()
    }

    private func countUnread() {
        let now = options.now
        let counted = chats.value.filter { chat in
            let settings = chat.dialog.settings ?? API.DialogSettings()
            return !settings.archived && !settings.hidden && settings.mutedUntil <= now
        }
        unreadCount.set(counted.reduce(0) { $0 + $1.unread })
        var byType: [String: Int] = [:]
        for chat in counted where chat.unread > 0 { byType[chat.customType, default: 0] += chat.unread }
        unreadCountByType.set(byType)
    }

    // MARK: The session

    private func start(token: String?) async throws {
        owner = try store.readOwner()
        let hadOwner = owner != nil
        if let token {
            try tokens.set(token)
        } else if let expectedUserId {
            if userId.exact != expectedUserId.exact { try setOwner(.provisional(expectedUserId)) }
        } else {
            var hasResult = false
            scope.launch { [self] in
                _ = try? await tokens.get()  // If it fails, the connection tries again.
                hasResult = true
                changes.notify()
            }
            try await changes.wait(timeout: Self.tokenWait) { hasResult }
        }
        try commands.load()
        try cache.load(hasOwner: hadOwner)
        isLoaded = true
        if let verifiedOwner { try engine?.open(verifiedOwner) }
        try await changes.wait { engine?.isOpening != true }
        changed(0)
        tick()
        publish()
        scope.launch {
            while true {
                try await delay(Self.tickInterval)
                self.tick()
            }
        }
        connection.start()
    }

    /// Repairs the storage, deletes disappearing messages while the server cannot, and ends mutes.
    private func tick() {
        if storage.takeCorruption() {
            options.onError(KithError(.storage, "the storage was corrupt, and may have lost data"))
            cache.saveAll()
            commands.saveAll()
            if let owner { store.flush(store.record(of: owner)) }
        }
        if status.value != .online {
            for chat in cache.chats where chat.expire(now: options.now) {
                cache.changed(chat)
            }
        }
        countUnread()
    }

    func endSession(_ ending: Connection.Ending) {
        defer { setStatus(.signedOut) }
        do {
            if ending == .revoked || ending == .sessionUnknown {
                stopWork()
                try erase(keepOutbox: ending == .sessionUnknown)
            }
            if ending != .replaced { try auth?.clear() }  // Last, so that the next start repeats an interrupted erasure.
        } catch {
            options.onError(error as? KithError ?? KithError(.storage, "\(error)"))
        }
    }

    private func signOutDevice() async throws {
        let device = try await Claims(token: tokens.get()).device ?? ""
        let request = try EncodedRequest(API.Devices.signOut, API.SignOutDeviceRequest(deviceId: device))
        let _: JSONValue = try await transmitRaw(API.Devices.signOut.name, request.json, overHTTP: true)
    }

    /// Binds the storage to a token's user. A running client never changes its user.
    private func checkOwner(_ claims: Claims) throws {
        if let expectedUserId, claims.sub.exact != expectedUserId.exact { throw Self.sessionMismatch }
        let next = Owner(tenant: claims.tenant ?? "", userId: claims.sub)
        if owner == next { return }
        if owner == .provisional(claims.sub) { return try setOwner(next, isSameUser: true) }
        guard let previous = owner, isLoaded else { return try setOwner(next) }
        setStatus(.signedOut)
        stopWork()
        clearMemory()
        try store.deactivate(previous)
        throw Self.sessionMismatch
    }

    private func setOwner(_ next: Owner, isSameUser: Bool = false) throws {
        if let owner, !isSameUser { try store.deactivate(owner) }
        try store.activate(next)
        owner = next
        guard isLoaded else { return }
        do {
            try engine?.open(next)
        } catch let error as KithError {
            options.onError(error)
        }
        try commands.load()
    }

    private func stopWork() {
        scope.cancel()
        connection.stop()
        engine?.close()
    }

    private func erase(keepOutbox: Bool) throws {
        clearMemory()
        let erasure = Result { try owner.map { try engine?.erase($0) } }
        try store.eraseUserData(of: owner, keepOutbox: keepOutbox)
        _ = try erasure.get()
    }

    private func clearMemory() {
        cache.clear(keepLocal: false)
        threads.clear()
        commands.clear()
        publish()
    }

    private var stoppedError: KithError {
        status.value == .closed ? KithError(.invalid, "the client is closed", reason: "client_closed") : .signedOut
    }
}
