import Foundation

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// Makes the SDK's network connections. Implement it to use another library than `URLSession`.
public protocol Transport: Sendable {
    /// Starts to open a WebSocket on a new connection, without a subprotocol. It should offer `permessage-deflate`.
    func openWebSocket(_ url: URL) -> any WebSocket

    /// Sends an HTTP request, and passes the response's body to `onBody` in order, as it arrives. It must return promptly
    /// if the task is canceled, and abort the request and rethrow if `onBody` throws.
    func send(
        _ request: URLRequest, onBody: @escaping @Sendable (HTTPURLResponse, Data) throws -> Void
    ) async throws -> HTTPURLResponse

    /// Makes later requests use new connections, because the network may have changed.
    func dropConnections()
}

/// A WebSocket (RFC 6455) that may still be opening.
public protocol WebSocket: Sendable {
    /// Queues a text message, without blocking. If sending fails, ``receive()`` must throw.
    func send(_ text: String)

    /// Returns the next whole message. It throws ``WebSocketClosed`` after the server's close frame, or any other error if
    /// the connection is lost.
    func receive() async throws -> Data

    /// Closes the connection at once, which makes ``receive()`` throw.
    func cancel()
}

/// The server has closed a WebSocket.
public struct WebSocketClosed: Error {
    /// The close frame's code. See "Handle disconnects" in docs/api.md.
    public let code: Int

    public init(code: Int) {
        self.code = code
    }
}

/// The default ``Transport``. It stores no responses or cookies.
public final class URLSessionTransport: Transport {
    /// How long a request waits for data. It is long because retrying on a slow network only adds traffic.
    private static let idleTimeout: TimeInterval = 30

    /// Is created on demand. Tasks are created under the lock, because an invalidated session traps on a new task.
    private let current = Locked<URLSession?>(nil)

    public init() {}

    deinit {
        dropConnections()
    }

    public func openWebSocket(_ url: URL) -> any WebSocket {
        #if os(Linux)
            PlainWebSocket(url: url)
        #else
            URLSessionWebSocket(URLRequest(url: url))
        #endif
    }

    public func send(
        _ request: URLRequest, onBody: @escaping @Sendable (HTTPURLResponse, Data) throws -> Void
    ) async throws -> HTTPURLResponse {
        var request = request
        request.timeoutInterval = Self.idleTimeout
        let (results, continuation) = AsyncThrowingStream<HTTPURLResponse, any Error>.makeStream()
        let task = current.withLock { current in
            let session = current ?? URLSession(configuration: .uncached, delegate: ResponseRouter(), delegateQueue: nil)
            current = session
            let task = session.dataTask(with: request)
            (session.delegate as? ResponseRouter)?.add(task, ResponseRouter.Receiver(onBody: onBody, result: continuation))
            task.resume()
            return task
        }
        do {
            for try await response in results {
                return response
            }
            throw CancellationError()
        } catch {
            task.cancel()
            throw error
        }
    }

    public func dropConnections() {
        current.withLock { current in
            current?.finishTasksAndInvalidate()
            current = nil
        }
    }
}

extension URLSessionConfiguration {
    fileprivate static var uncached: URLSessionConfiguration {
        let configuration = URLSessionConfiguration.ephemeral
        configuration.urlCache = nil
        configuration.httpCookieStorage = nil
        return configuration
    }
}

/// Passes a session's responses to the callers that wait for them.
private final class ResponseRouter: NSObject, URLSessionDataDelegate {
    struct Receiver: Sendable {
        let onBody: @Sendable (HTTPURLResponse, Data) throws -> Void
        let result: AsyncThrowingStream<HTTPURLResponse, any Error>.Continuation
    }

    private let receivers = Locked<[Int: Receiver]>([:])

    func add(_ task: URLSessionTask, _ receiver: Receiver) {
        receivers.withLock { $0[task.taskIdentifier] = receiver }
    }

    func urlSession(_ session: URLSession, dataTask: URLSessionDataTask, didReceive data: Data) {
        guard let response = dataTask.response as? HTTPURLResponse else { return }
        do {
            try receivers.withLock { $0[dataTask.taskIdentifier] }?.onBody(response, data)
        } catch {
            remove(dataTask)?.result.finish(throwing: error)
        }
    }

    func urlSession(_ session: URLSession, task: URLSessionTask, didCompleteWithError error: (any Error)?) {
        guard let receiver = remove(task) else { return }
        if error == nil, let response = task.response as? HTTPURLResponse {
            receiver.result.yield(response)
        }
        receiver.result.finish(throwing: error ?? URLError(.badServerResponse))
    }

    private func remove(_ task: URLSessionTask) -> Receiver? {
        receivers.withLock { $0.removeValue(forKey: task.taskIdentifier) }
    }
}

/// The WebSocket on Apple's platforms.
final class URLSessionWebSocket: WebSocket {
    /// Is shared, so that reconnects can resume a TLS session.
    private static let session = URLSession(configuration: .uncached)

    /// Foundation does not document whether it sets the close code before `receive` fails.
    private static let closeCodeWait = Duration.milliseconds(100)

    private let task: URLSessionWebSocketTask
    private let outgoing: AsyncStream<String>.Continuation

    init(_ request: URLRequest) {
        let (texts, continuation) = AsyncStream<String>.makeStream()
        outgoing = continuation
        task = Self.session.webSocketTask(with: request)
        task.maximumMessageSize = Socket.maxMessageBytes
        task.resume()
        Task { [task] in
            for await text in texts {
                try await task.send(.string(text))  // If this fails, so does receive, which can report a close code.
            }
        }
    }

    func send(_ text: String) {
        outgoing.yield(text)
    }

    func receive() async throws -> Data {
        do {
            switch try await task.receive() {
            case .string(let text): return Data(text.utf8)
            case .data(let data): return data
            @unknown default: throw URLError(.cannotParseResponse)
            }
        } catch {
            if task.closeCode == .invalid { try await Task.sleep(for: Self.closeCodeWait) }
            throw task.closeCode == .invalid ? error : WebSocketClosed(code: task.closeCode.rawValue)
        }
    }

    func cancel() {
        outgoing.finish()
        task.cancel()
    }
}
