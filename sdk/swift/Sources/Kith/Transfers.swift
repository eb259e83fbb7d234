import CKith
import Foundation

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// The state of an upload.
struct StoredUpload: Codable {
    /// Starts with `~` if the file is in the app's container, which iOS moves when the app is updated.
    let path: String
    let bytes: UInt64
    /// Unix milliseconds.
    let modifiedAt: Int64
    let mime: String
    let original: Bool
    var requestId = randomId()
    /// Is set once the server has begun the upload.
    var ref: String?

    private static var home: String { URL(filePath: NSHomeDirectory()).resolvingSymlinksInPath().path }

    var file: URL { URL(filePath: path.hasPrefix("~") ? Self.home + path.dropFirst() : path) }

    init(file: URL, mime: String, original: Bool) throws {
        let absolute = file.absoluteURL.resolvingSymlinksInPath().path
        guard file.isFileURL, FileManager.default.isReadableFile(atPath: absolute),
            let attributes = try? FileManager.default.attributesOfItem(atPath: absolute),
            attributes[.type] as? FileAttributeType == .typeRegular,
            let size = attributes[.size] as? UInt64,
            let modified = attributes[.modificationDate] as? Date
        else { throw KithError(.storage, "the file is missing or unreadable") }
        path = absolute.hasPrefix(Self.home + "/") ? "~" + absolute.dropFirst(Self.home.count) : absolute
        bytes = size
        modifiedAt = Int64(modified.timeIntervalSince1970 * 1000)
        self.mime = mime
        self.original = original
    }

    /// Identifies the file's version and the upload's options.
    var identity: String { "\(bytes) \(modifiedAt) \(original) \(mime) \(path)" }

    func read(from offset: UInt64, upTo count: Int) throws -> Data {
        guard (try? StoredUpload(file: file, mime: mime, original: original))?.identity == identity else {
            throw KithError(.storage, "the file was changed or deleted before its upload finished")
        }
        return try accessStorage { try readFile(file, from: offset, upTo: count) }
    }
}

/// Resumable uploads with tus 1.0.0, and resumable downloads with range requests. See docs/files.md.
@KithActor
final class Transfers {
    private static let chunkBytes = 1 << 20
    private static let encryptedRef = "kith-encrypted-"
    private static let maxStalls = 6
    private static let probeDelay = Duration.seconds(1)
    private static let probeInterval = Duration.seconds(3)

    /// Limits the records of abandoned uploads.
    private static let maxUnfinished = 100

    private unowned let client: KithClient

    /// Is held during a probe and the pause after it, so that all uploads share one rate.
    private let probing = AsyncLock()

    /// The destinations of the running downloads. Two downloads must not share a partial file.
    private var destinations: Set<String> = []
    private let downloadEnded = Condition()

    init(_ client: KithClient) {
        self.client = client
    }

    /// Uploads a file outside of the outbox, continuing an unfinished upload of the same file.
    func upload(_ fresh: StoredUpload, onProgress: (Double) -> Void) async throws -> String {
        let store = client.store
        let key = Keys.upload + fresh.identity
        let unfinished = try store.read(Keys.upload)
        for other in unfinished.keys.filter({ $0 != key }).dropFirst(Self.maxUnfinished - 1) {
            store.writeLater(other) { nil }
        }
        var state = unfinished[key].flatMap { try? JSON.decode(StoredUpload.self, from: $0) } ?? fresh
        var progress = 0.0
        let ref = try await retrying(progress: { progress }) {
            try await attemptUpload(state) { next in
                state = next
                store.writeLater(key) { next }
            } onProgress: { fraction in
                progress = fraction
                onProgress(fraction)
            }
        }
        store.flush(.deleting([key]))
        return ref
    }

    /// Makes one attempt to finish an upload, and returns its ref. `save` receives the state for the next attempt.
    func attemptUpload(_ upload: StoredUpload, save: (StoredUpload) -> Void, onProgress: (Double) -> Void) async throws -> String {
        var state = upload
        let ref: String
        if let begun = upload.ref {
            ref = begun
        } else {
            ref = try await begin(upload)
            state.ref = ref
            save(state)
            client.store.flush()
        }
        let url = client.http.url("v1/uploads").appending(component: ref)
        guard try await sendChunks(of: upload, to: url, isNew: upload.ref == nil, onProgress: onProgress) else {
            state.ref = nil
            state.requestId = randomId()
            save(state)
            throw KithError.offline("the upload has expired, and must start again")
        }
        onProgress(1)
        return ref
    }

    /// Uploads or downloads a file of the encryption engine.
    func run(_ transfer: EngineOutput.Transfer, file: URL) async throws {
        let url = client.http.url(String(transfer.path.trimmingPrefix("/")))
        guard transfer.isUpload else {
            try await fetch(url, into: file.path, maxBytes: transfer.maxBytes)
            return try accessStorage { try append(Data(), to: file, isDurable: true) }
        }
        let upload = try StoredUpload(file: file, mime: "", original: true)
        var progress = 0.0
        let isComplete = try await retrying(progress: { progress }) {
            try await sendChunks(of: upload, to: url, isNew: false) { progress = $0 }
        }
        guard isComplete else { throw KithError(.notFound, "the upload has expired") }
    }

    func download(ref: String, query: [String: String], to destination: URL) async throws {
        let path = destination.standardizedFileURL.path
        try await downloadEnded.wait { !destinations.contains(path) }
        destinations.insert(path)
        defer {
            destinations.remove(path)
            downloadEnded.notify()
        }
        var url = client.http.url("v1/files").appending(component: ref)
        if !query.isEmpty { url.append(queryItems: query.sorted(by: <).map { URLQueryItem(name: $0.key, value: $0.value) }) }
        let address = Array(url.absoluteString.utf8)
        let partial = "\(path).\(String(crc32(0, address, uInt(address.count)), radix: 16)).part"
        if let engine = client.engine, ref.hasPrefix(Self.encryptedRef) {
            try await engine.download(ref: ref, into: partial)
        } else {
            try await fetch(url, into: partial, maxBytes: .max)
        }
        try accessStorage {
            guard rename(partial, path) == 0 else { throw POSIXError.current }
        }
    }

    /// Sends the chunks that the server lacks. It returns false if the upload no longer exists.
    private func sendChunks(of upload: StoredUpload, to url: URL, isNew: Bool, onProgress: (Double) -> Void) async throws -> Bool {
        var offset = isNew ? 0 : try await tus("HEAD", url: url)
        while let start = offset, start < upload.bytes {
            onProgress(Double(start) / Double(upload.bytes))
            offset = try await tus("PATCH", url: url, chunk: (start, upload.read(from: start, upTo: Self.chunkBytes)))
        }
        return offset != nil
    }

    /// Appends the rest of a download to the file at `path`.
    private func fetch(_ url: URL, into path: String, maxBytes: UInt64) async throws {
        try await retrying(progress: { fileSize(path) }) {
            try await client.tokens.withToken { try await receive(url, token: $0, into: path, maxBytes: maxBytes) }
        }
    }

    private func receive(_ url: URL, token: String, into path: String, maxBytes: UInt64) async throws {
        let received = fileSize(path)
        var request = URLRequest(url: url)
        if received > 0 {
            request.setValue("bytes=\(received)-", forHTTPHeaderField: "Range")
        } else {
            try accessStorage { try Data().write(to: URL(filePath: path)) }
        }
        let file = try Locked((handle: accessStorage { try FileHandle(forWritingTo: URL(filePath: path)) }, isPositioned: false))
        defer { file.withLock { try? $0.handle.close() } }  // An aborted request must not write during the next one.
        let (response, failure) = try await client.http.execute(request, token: token) { response, chunk in
            try accessStorage {
                try file.withLock { file in
                    if !file.isPositioned { try file.handle.truncate(atOffset: response.statusCode == 206 ? received : 0) }
                    file.isPositioned = true
                    guard try file.handle.offset() + UInt64(chunk.count) <= maxBytes else {
                        throw KithError(.tooLarge, "the file is larger than \(maxBytes) bytes")
                    }
                    try file.handle.write(contentsOf: chunk)
                }
            }
        }
        guard let failure else { return }
        if received == 0 || response.statusCode == 416 { try accessStorage { try removeIfPresent(path) } }
        throw response.statusCode == 416 ? KithError.offline("the download must start again") : failure
    }

    private func begin(_ upload: StoredUpload) async throws -> String {
        let request = API.BeginFileRequest(
            requestId: upload.requestId, bytes: upload.bytes, name: upload.file.lastPathComponent, mime: upload.mime,
            original: upload.original)
        return try await withProbes { try await client.call(API.Files.begin, request) }.ref
    }

    /// Sends a tus request, and returns the server's offset, or nil if the upload no longer exists.
    private func tus(_ method: String, url: URL, chunk: (offset: UInt64, data: Data)? = nil) async throws -> UInt64? {
        var request = URLRequest(url: url)
        request.httpMethod = method
        request.setValue("1.0.0", forHTTPHeaderField: "Tus-Resumable")
        if let chunk {
            request.httpBody = chunk.data
            request.setValue(String(chunk.offset), forHTTPHeaderField: "Upload-Offset")
            request.setValue("application/offset+octet-stream", forHTTPHeaderField: "Content-Type")
        }
        return try await withProbes {
            try await client.tokens.withToken { token in
                let (response, failure) = try await client.http.execute(request, token: token)
                if [404, 410].contains(response.statusCode) { return nil }
                if [408, 409, 423, 460, 507].contains(response.statusCode) { throw KithError.offline("HTTP status \(response.statusCode)") }
                if let failure { throw failure }
                guard let offset = UInt64(response.value(forHTTPHeaderField: "Upload-Offset") ?? "") else {
                    throw KithError.offline("the response has no Upload-Offset")
                }
                return offset
            }
        }
    }

    /// Probes the socket while `request` is slow. If the network is dead, the socket then stalls, which restarts all transfers.
    private func withProbes<T: Sendable>(_ request: @KithActor () async throws -> T) async throws -> T {
        let probes = client.scope.launch { [self] in
            try await delay(Self.probeDelay)
            while true {
                try await probing.withLock {
                    _ = try? await client.callOnce(API.Messages.limits, API.MessageLimitsRequest())  // Only silence matters.
                    try await delay(Self.probeInterval)
                }
            }
        }
        defer { probes.cancel() }
        return try await request()
    }

    /// Repeats `attempt` until it succeeds, or fails `maxStalls` times in a row without changing `progress`.
    private func retrying<T: Sendable>(progress: () -> some Equatable, _ attempt: @KithActor () async throws -> T) async throws -> T {
        let backoff = Backoff(client.options)
        var stalls = 0
        while true {
            let before = progress()
            do {
                return try await attempt()
            } catch let error as KithError {
                stalls = progress() == before ? stalls + 1 : 0
                if !error.retryable || stalls == Self.maxStalls { throw error }
                if stalls == 0 { backoff.reset() }
                try await backoff.pause()
            }
        }
    }
}
