import Foundation

/// Optional settings of a ``KithClient``.
public struct KithOptions: Sendable {
    /// Describes this device in the user's device list.
    public var device: DeviceInfo
    /// Returns the current time.
    public var clock: @Sendable () -> Date
    /// The delay before the first retry or reconnect. It doubles up to ``maxBackoff``, with jitter.
    public var minBackoff: Duration
    public var maxBackoff: Duration
    /// Makes the network connections. By default, each client has its own ``URLSessionTransport``.
    public var transport: (any Transport)?
    /// Turns on end-to-end encryption. Without it, the client can neither read nor send in encrypted chats.
    public var encryption: Encryption?
    /// Receives errors of background work, such as a failed write. It must not block.
    public var onError: @Sendable (KithError) -> Void

    public init(
        device: DeviceInfo = DeviceInfo(),
        clock: @escaping @Sendable () -> Date = { Date() },
        minBackoff: Duration = .milliseconds(500),
        maxBackoff: Duration = .seconds(20),
        transport: (any Transport)? = nil,
        encryption: Encryption? = nil,
        onError: @escaping @Sendable (KithError) -> Void = { _ in }
    ) {
        self.device = device
        self.clock = clock
        self.minBackoff = minBackoff
        self.maxBackoff = maxBackoff
        self.transport = transport
        self.encryption = encryption
        self.onError = onError
    }

    /// The current time in Unix milliseconds.
    var now: Int64 { Int64(clock().timeIntervalSince1970 * 1000) }
}

/// A device's description, such as `DeviceInfo(model: "iPhone", os: "iOS 18", app: "Acme Chat 2.1")`.
public struct DeviceInfo: Equatable, Sendable {
    public var model: String
    public var os: String
    public var app: String

    public init(model: String = "", os: String = "", app: String = "") {
        self.model = model
        self.os = os
        self.app = app
    }
}

/// Exponential backoff with jitter.
@KithActor
final class Backoff {
    private let options: KithOptions
    private var next: Duration

    init(_ options: KithOptions) {
        self.options = options
        next = options.minBackoff
    }

    func pause() async throws {
        try await delay(nextDelay())
    }

    func nextDelay() -> Duration {
        let jittered = next * Double.random(in: 0.5...1)
        next = min(next * 2, options.maxBackoff)
        return jittered
    }

    func reset() {
        next = options.minBackoff
    }
}
