import Foundation

/// One user's rows and files for the encryption engine. They are not a cache, so corruption is never repaired. Unless the
/// store is read-only, it is locked until `close`.
@KithActor
final class EngineStore {
    private static let inUse = KithError(.storage, "another client is using the encryption store", reason: "store_in_use")

    /// The paths that this process has locked.
    private static var locked: Set<String> = []

    let isReadOnly: Bool
    private let directory: URL
    private let rows: SqliteStorage
    private var lockFile: FileHandle?
    private var isClosed = false

    convenience init(in parent: URL, owner: Owner, isReadOnly: Bool = false) throws {
        // Linux has no CryptoKit to hash the name. Tenants and user IDs are short enough for it to fit.
        try self.init(in: parent, name: Data("\(owner.tenant)/\(owner.userId)".utf8).hex, isReadOnly: isReadOnly)
    }

    private init(in parent: URL, name: String, isReadOnly: Bool) throws {
        self.isReadOnly = isReadOnly
        directory = parent.absoluteURL.resolvingSymlinksInPath().appending(path: name)
        rows = SqliteStorage(file: directory.appending(path: "engine.db"), maxBytes: .max, mode: isReadOnly ? .readOnly : .strict)
        if !isReadOnly { try accessStorage(acquire) }
    }

    func file(named name: String) throws -> URL {
        guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }) else {
            throw KithError(.invalid, "the file name is invalid")
        }
        return directory.appending(components: "files", name)
    }

    /// Runs a `read`, a `write` or a `file` operation.
    func serve(_ output: EngineOutput) throws -> EngineAnswer {
        try accessStorage {
            if let operation = output.file { return try serve(operation) }
            if let read = output.read {
                return try ["rows": .array(rows.read(prefix: read.prefix ?? "").map { ["key": .string($0), "value": .bytes($1)] })]
            }
            guard let write = output.write else { throw KithError(.unsupported, "the output is unknown") }
            try rows.write(Dictionary((write.rows ?? []).map { ($0.key, $0.value) }) { _, last in last })
            return [:]
        }
    }

    func close() {
        if isClosed { return }
        isClosed = true
        rows.close()
        try? lockFile?.close()
        if !isReadOnly { Self.locked.remove(directory.path) }
    }

    /// Deletes the store of `owner`. If the tenant is unknown, it deletes the user's stores of any tenant.
    static func erase(in parent: URL, owner: Owner) throws {
        guard owner == .provisional(owner.userId) else { return try EngineStore(in: parent, owner: owner).erase() }
        guard FileManager.default.fileExists(atPath: parent.path) else { return }
        // A tenant has no slash, so the user ID follows the first one.
        let pattern = "^(?:(?!2f)..)*2f\(Data(owner.userId.utf8).hex)$"
        let names = try accessStorage { try FileManager.default.contentsOfDirectory(atPath: parent.path) }
        for name in names where name.range(of: pattern, options: .regularExpression) != nil {
            try EngineStore(in: parent, name: name, isReadOnly: false).erase()
        }
    }

    /// Deletes the store, and closes it. The keys go first, in case the process is killed.
    private func erase() throws {
        defer { close() }
        rows.close()
        try accessStorage {
            try removeIfPresent(directory.appending(path: "engine.db").path)
            try removeIfPresent(directory.path)
        }
    }

    private func serve(_ operation: EngineOutput.File) throws -> EngineAnswer {
        let file = try file(named: operation.name)
        switch operation.type {
        case "SIZE":
            return ["size": .unsigned(fileSize(file.path))]
        case "READ":
            return try ["data": .bytes(readFile(file, from: operation.offset ?? 0, upTo: operation.size ?? 0))]
        case "APPEND" where !isReadOnly:
            try append(operation.data ?? Data(), to: file, isDurable: true)
        case "DELETE" where !isReadOnly:
            try removeIfPresent(file.path)
        default:
            throw KithError(.unsupported, "the file operation \(operation.type) is unavailable")
        }
        return [:]
    }

    private func acquire() throws {
        if Self.locked.contains(directory.path) { throw Self.inUse }
        let files = FileManager.default
        try files.createDirectory(at: directory.appending(path: "files"), withIntermediateDirectories: true)
        try files.setAttributes([.posixPermissions: 0o700], ofItemAtPath: directory.path)
        #if canImport(Darwin)
            var excluded = directory
            var values = URLResourceValues()
            values.isExcludedFromBackup = true
            try excluded.setResourceValues(values)
        #endif
        // An iOS app has one process, which the system would kill for holding a lock in an app group's container while suspended.
        #if !os(iOS)
            let descriptor = open(directory.appending(path: "lock").path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else { throw POSIXError.current }
            let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
            guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else { throw errno == EWOULDBLOCK ? Self.inUse : POSIXError.current }
            lockFile = handle
        #endif
        Self.locked.insert(directory.path)
    }
}
