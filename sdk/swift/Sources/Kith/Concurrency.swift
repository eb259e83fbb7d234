import Dispatch
import Foundation

/// The actor that owns the SDK's mutable state. Code between its suspension points is atomic.
///
/// It runs on its own serial queue, so calls start in the order in which they were made, and blocking storage does not
/// occupy Swift's cooperative threads. All clients in a process share that queue.
@globalActor
public actor KithActor {
    public static let shared = KithActor()

    private let executor = QueueExecutor()

    public nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }
}

private final class QueueExecutor: SerialExecutor {
    private let queue = DispatchQueue(label: "kith", qos: .userInitiated)

    func enqueue(_ job: consuming ExecutorJob) {
        let unownedJob = UnownedJob(job)
        queue.async { unownedJob.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }

    func asUnownedSerialExecutor() -> UnownedSerialExecutor {
        UnownedSerialExecutor(ordinary: self)
    }
}

/// Sleeps, and throws if the task is canceled at any time before it is back on the actor.
@KithActor
func delay(_ duration: Duration) async throws {
    try await Task.sleep(for: duration)
    try Task.checkCancellation()
}

/// A condition variable for tasks on ``KithActor``.
@KithActor
final class Condition {
    private var waiters: [CheckedContinuation<Void, Never>] = []

    nonisolated init() {}

    /// Makes the waiting tasks check their predicates again.
    func notify() {
        let woken = waiters
        waiters = []
        for waiter in woken {
            waiter.resume()
        }
    }

    /// Waits until `isDone` returns true. It returns false after `timeout`, and throws if the task is canceled.
    @discardableResult
    func wait(timeout: Duration? = nil, until isDone: () -> Bool) async throws -> Bool {
        try Task.checkCancellation()
        if isDone() { return true }
        var timedOut = false
        let timer = timeout.map { timeout in
            Task {
                try await delay(timeout)
                timedOut = true
                notify()
            }
        }
        defer { timer?.cancel() }
        while !isDone() {
            if timedOut { return false }
            await withTaskCancellationHandler {
                await withCheckedContinuation { waiters.append($0) }
            } onCancel: {
                Task { await self.notify() }
            }
            try Task.checkCancellation()
        }
        return true
    }
}

/// A mutex that can be held across suspension points.
@KithActor
final class AsyncLock {
    private let released = Condition()
    private var isHeld = false

    nonisolated init() {}

    func withLock<T: Sendable>(_ action: @KithActor () async throws -> T) async throws -> T {
        try await released.wait { !isHeld }
        isHeld = true
        defer {
            isHeld = false
            released.notify()
        }
        return try await action()
    }
}

/// Asks a background task to run. Requests are coalesced.
@KithActor
final class Trigger {
    private let fired = Condition()
    private var isSet = false

    func fire() {
        isSet = true
        fired.notify()
    }

    func clear() {
        isSet = false
    }

    /// Waits for a request or for `timeout`, and clears the request.
    func wait(timeout: Duration? = nil) async throws {
        try await fired.wait(timeout: timeout) { isSet }
        clear()
    }
}

/// A background task of a ``TaskScope``.
@KithActor
final class Job {
    fileprivate var cancelTask: (() -> Void)?

    /// Whether the task has neither finished nor been canceled.
    var isActive: Bool { cancelTask != nil }

    func cancel() {
        cancelTask?()
        cancelTask = nil
    }
}

/// A set of tasks that are canceled together.
@KithActor
final class TaskScope {
    /// The tasks keep the owner alive, so its parts can refer to it as `unowned`.
    private weak var owner: AnyObject?
    private let onError: @KithActor (any Error) -> Void
    private var jobs: [ObjectIdentifier: Job] = [:]
    private(set) var isCanceled = false

    /// `onError` receives the errors of launched tasks that were not canceled.
    init(owner: AnyObject?, onError: @escaping @KithActor (any Error) -> Void) {
        self.owner = owner
        self.onError = onError
    }

    /// Runs `action` in the background.
    @discardableResult
    func launch(_ action: @escaping @KithActor () async throws -> Void) -> Job {
        let job = Job()
        _ = start(job) {
            do {
                try await action()
            } catch {
                if !Task.isCancelled { self.onError(error) }
            }
        }
        return job
    }

    /// Runs `action`, and waits for its result. Canceling the caller or the scope cancels it.
    func run<T: Sendable>(_ action: @escaping @KithActor () async throws -> T) async throws -> T {
        try Task.checkCancellation()
        let task = start(Job(), action)
        return try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
    }

    /// Cancels the running tasks, and all later ones.
    func cancel() {
        isCanceled = true
        for job in jobs.values {
            job.cancel()
        }
    }

    private func start<T: Sendable>(_ job: Job, _ action: @escaping @KithActor () async throws -> T) -> Task<T, any Error> {
        let owner = owner
        let task = Task {
            defer {
                job.cancelTask = nil
                jobs[ObjectIdentifier(job)] = nil
                withExtendedLifetime(owner) {}
            }
            try Task.checkCancellation()
            return try await action()
        }
        job.cancelTask = { task.cancel() }
        jobs[ObjectIdentifier(job)] = job
        if isCanceled { job.cancel() }
        return task
    }
}

/// Returns the result of `action`, or nil after `timeout`. It then cancels `action` without waiting for it, because an
/// app's code may ignore cancellation.
@KithActor
func withTimeout<T: Sendable>(_ timeout: Duration, _ action: @escaping @KithActor () async throws -> T) async throws -> T? {
    let finished = Condition()
    var result: Result<T, any Error>?
    let task = Task {
        do {
            result = try await .success(action())
        } catch {
            result = .failure(error)
        }
        finished.notify()
    }
    defer { task.cancel() }
    try await finished.wait(timeout: timeout) { result != nil }
    return try result?.get()
}

/// A value that any thread can access. The standard `Mutex` needs iOS 18.
final class Locked<Value>: @unchecked Sendable {
    private let lock = NSLock()
    private var value: Value

    init(_ value: Value) {
        self.value = value
    }

    func withLock<T>(_ action: (inout Value) throws -> T) rethrows -> T {
        lock.lock()
        defer { lock.unlock() }
        return try action(&value)
    }
}
