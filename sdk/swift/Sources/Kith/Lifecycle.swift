/// Decides when the client is connected, and tells the server whether the app is in the foreground.
@KithActor
final class Lifecycle {
    private static let flushTimeout = Duration.seconds(5)

    /// Leaves a flush enough time to replace a dead socket.
    private static let flushStallLimit = Duration.seconds(2)

    /// Lets consecutive calls in the background share a connection.
    private static let linger = Duration.seconds(1)

    private unowned let client: KithClient
    private let stayConnected: Bool

    /// Nil until the app calls `setForeground`.
    private var foreground: Bool?

    /// Whether the server has answered the latest change of `foreground`.
    private var isReported = true

    /// The number of flushes and calls that need the connection.
    private var holds = 0

    /// Whether the client connects only for the app's own requests.
    var isOnDemand: Bool { foreground == false && !stayConnected }

    private var connection: Connection { client.connection }

    init(_ client: KithClient, stayConnected: Bool) {
        self.client = client
        self.stayConnected = stayConnected
    }

    func setForeground(_ next: Bool) {
        let wasBackground = foreground == false
        if !next && wasBackground { return }
        foreground = next
        isReported = false
        if !next {
            client.store.flush()
            report()
            if isOnDemand { connection.expectData(within: Self.flushStallLimit) }
            flush()
        } else if wasBackground || connection.hasAttempted {
            replaceSocket()  // It may have died while the process was suspended.
        }
    }

    func reconnect() {
        guard connection.isStarted else { return }
        client.http.cancelCalls()
        replaceSocket()
    }

    /// Renews the foreground state on the server, or reports a change. After a failure, the next heartbeat tries again.
    func report() {
        guard let value = foreground, value || !isReported else { return }
        client.scope.launch { [self] in
            do {
                try await client.callOnce(API.Push.setForeground, API.SetForegroundRequest(foreground: value))
            } catch let error as KithError {
                if error.retryable { return }
            }
            if foreground == value { isReported = true }
            client.changes.notify()
        }
    }

    /// In the background, connects until the outbox is sent, for up to `flushTimeout`.
    func flush() {
        guard isOnDemand else { return }
        hold()
        client.scope.launch { [self] in
            try await client.changes.wait(timeout: Self.flushTimeout) { isReported && !client.commands.hasWaiting }
            release()
        }
    }

    /// Runs `action`, and keeps the client connected meanwhile, even in the background.
    func withConnection<T: Sendable>(_ action: @KithActor () async throws -> T) async throws -> T {
        hold()
        defer {
            client.scope.launch { [self] in
                if isOnDemand { try await delay(Self.linger) }
                release()
            }
        }
        return try await action()
    }

    private func hold() {
        holds += 1
        if !connection.isStarted { replaceSocket() }
    }

    private func release() {
        holds -= 1
        guard holds == 0, isOnDemand else { return }
        client.store.flush()
        connection.stop()
        client.commands.restart()
    }

    private func replaceSocket() {
        client.http.transport.dropConnections()
        connection.start()
        client.commands.restart()
    }
}
