import CKith
import Foundation

/// A ``Storage`` in a SQLite file, which is created on first use. The SDK does not encrypt it.
///
/// A corrupt file is renamed to `NAME.corrupt`, and its readable entries, except for the cache, are copied to a new file.
public final class SqliteStorage: Storage {
    enum Mode {
        /// Replaces a corrupt file with its readable entries.
        case recovering
        /// Fails with `store_corrupt`, and leaves a corrupt file as it is.
        case strict
        /// Is like `strict`, but neither creates nor changes the file.
        case readOnly
    }

    private struct State {
        var database: Database?
        var wasCorrupt = false
    }

    private let path: String
    private let maxBytes: Int
    private let mode: Mode
    private let state = Locked(State())

    private var corruptPath: String { path + ".corrupt" }
    private var recoveredPath: String { path + ".recovered" }

    /// - Parameter maxBytes: Limits the file's size. Writes beyond it fail as they do on a full disk.
    public convenience init(file: URL, maxBytes: Int = 1 << 30) {
        self.init(file: file, maxBytes: maxBytes, mode: .recovering)
    }

    init(file: URL, maxBytes: Int, mode: Mode) {
        path = file.path
        self.maxBytes = maxBytes
        self.mode = mode
    }

    public func read(prefix: String) throws -> [String: Data] {
        try withRecovery { try $0.select(where: "key >= ? AND key < ?", .text(prefix), .text(prefix + "\u{10FFFF}")) }
    }

    public func write(_ changes: [String: Data?]) throws {
        try withRecovery { try $0.commit(changes) }
        // Signing out must not leave a copy of the user's data in the corrupt file.
        if changes.keys.contains(Keys.owner) { try removeIfPresent(corruptPath) }
    }

    public func takeCorruption() -> Bool {
        state.withLock { state in
            defer { state.wasCorrupt = false }
            return state.wasCorrupt
        }
    }

    public func close() {
        state.withLock { $0.database = nil }
    }

    private func withRecovery<T>(_ action: (Database) throws -> T) throws -> T {
        try state.withLock { state in
            do {
                return try action(open(&state))
            } catch let error as SqliteError where error.isCorruption {
                guard mode == .recovering else { throw KithError(.storage, "the store is corrupt", reason: "store_corrupt") }
                state.database = nil
                try recover()
                state.wasCorrupt = true
                return try action(open(&state))
            }
        }
    }

    private func open(_ state: inout State) throws -> Database {
        if let database = state.database { return database }
        let files = FileManager.default
        if !files.fileExists(atPath: path) && files.fileExists(atPath: recoveredPath) {
            try files.moveItem(atPath: recoveredPath, toPath: path)
        }
        let database = try mode == .readOnly ? Database(path: path) : initialize(path)
        if mode == .readOnly { try database.execute("PRAGMA query_only = ON") }
        state.database = database
        return database
    }

    private func initialize(_ path: String) throws -> Database {
        let files = FileManager.default
        if !files.fileExists(atPath: path) {
            try files.createDirectory(at: URL(filePath: path).deletingLastPathComponent(), withIntermediateDirectories: true)
            _ = files.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: 0o600])
        }
        let database = try Database(path: path)
        // A write-ahead log would keep deleted messages until it is overwritten.
        try database.execute("PRAGMA journal_mode = TRUNCATE")
        try database.execute("PRAGMA secure_delete = ON")
        try database.execute("PRAGMA synchronous = FULL")
        try database.execute("PRAGMA fullfsync = ON")  // On Apple's platforms, fsync alone does not reach the disk.
        try database.execute("CREATE TABLE IF NOT EXISTS entries (key TEXT PRIMARY KEY, checksum INTEGER, value BLOB)")
        var pageBytes = 1
        try database.execute("PRAGMA page_size") { pageBytes = Int($0.integer(0)) }
        try database.execute("PRAGMA max_page_count = \(min(max(maxBytes / pageBytes, 1), Int(Int32.max)))")
        return database
    }

    /// Renames the corrupt file only after its replacement is durable, so a kill or a full disk loses nothing more.
    private func recover() throws {
        let entries = try Database(path: path).salvage()
        try removeIfPresent(recoveredPath)
        try initialize(recoveredPath).commit(entries)
        for obsolete in [path + "-journal", recoveredPath + "-journal", corruptPath] {
            try removeIfPresent(obsolete)
        }
        try FileManager.default.moveItem(atPath: path, toPath: corruptPath)
    }
}

private struct SqliteError: LocalizedError {
    let code: Int32
    let message: String

    var errorDescription: String? { message }

    /// SQLite reports a damaged schema with its generic error code.
    var isCorruption: Bool {
        code == SQLITE_CORRUPT || code == SQLITE_NOTADB || ["unsupported file format", "no such column"].contains(where: message.hasPrefix)
    }
}

/// A connection to a SQLite file.
private final class Database {
    enum Argument {
        case integer(Int64)
        case text(String)
        case blob(Data)
    }

    struct Row {
        let statement: OpaquePointer?

        func integer(_ column: Int32) -> Int64 {
            sqlite3_column_int64(statement, column)
        }

        func data(_ column: Int32) -> Data {
            guard let bytes = sqlite3_column_blob(statement, column) else { return Data() }
            return Data(bytes: bytes, count: Int(sqlite3_column_bytes(statement, column)))
        }
    }

    /// How long to wait for another connection, such as a push preview's.
    private static let busyMillis: Int32 = 3000

    private var handle: OpaquePointer?

    init(path: String) throws {
        try check(sqlite3_open_v2(path, &handle, SQLITE_OPEN_READWRITE, nil))
        sqlite3_busy_timeout(handle, Self.busyMillis)
    }

    deinit {
        sqlite3_close(handle)
    }

    func execute(_ sql: String, _ arguments: [Argument] = [], onRow: (Row) throws -> Void = { _ in }) throws {
        var statement: OpaquePointer?
        try check(sqlite3_prepare_v2(handle, sql, -1, &statement, nil))
        defer { sqlite3_finalize(statement) }
        for (index, argument) in zip(Int32(1)..., arguments) {
            try check(bind(argument, to: statement, at: index))
        }
        while try check(sqlite3_step(statement)) == SQLITE_ROW {
            try onRow(Row(statement: statement))
        }
    }

    private func bind(_ argument: Argument, to statement: OpaquePointer?, at index: Int32) -> Int32 {
        let transient = unsafeBitCast(-1, to: sqlite3_destructor_type.self)  // SQLITE_TRANSIENT makes SQLite copy the value.
        switch argument {
        case .integer(let value):
            return sqlite3_bind_int64(statement, index, value)
        case .text(let value):
            return sqlite3_bind_text(statement, index, value, Int32(value.utf8.count), transient)
        case .blob(let value):
            return value.withUnsafeBytes { sqlite3_bind_blob(statement, index, $0.baseAddress, Int32($0.count), transient) }
        }
    }

    @discardableResult
    private func check(_ code: Int32) throws -> Int32 {
        if [SQLITE_OK, SQLITE_ROW, SQLITE_DONE].contains(code) { return code }
        throw SqliteError(code: code, message: String(cString: sqlite3_errmsg(handle)))
    }
}

/// The queries of the table `entries`.
extension Database {
    func select(where condition: String, _ arguments: Argument...) throws -> [String: Data] {
        var entries: [String: Data] = [:]
        try execute("SELECT key, checksum, value FROM entries WHERE \(condition)", arguments) { row in
            let key = row.data(0).utf8String
            let value = row.data(2)
            guard row.integer(1) == checksum(key, value) else {
                throw SqliteError(code: SQLITE_CORRUPT, message: "a stored entry does not match its checksum")
            }
            entries[key] = value
        }
        return entries
    }

    func commit(_ changes: [String: Data?]) throws {
        try execute("BEGIN IMMEDIATE")
        do {
            // Deleting first frees pages in a full file.
            for (key, value) in changes where value == nil {
                try execute("DELETE FROM entries WHERE key = ?", [.text(key)])
            }
            for case (let key, let value?) in changes {
                try execute("INSERT OR REPLACE INTO entries VALUES (?, ?, ?)", [.text(key), .integer(checksum(key, value)), .blob(value)])
            }
            try execute("COMMIT")
        } catch {
            try? execute("ROLLBACK")  // Fails if SQLite has already rolled back, as it can on a full disk.
            throw error
        }
    }

    /// Returns the readable entries outside the cache. It walks the table and its index from both ends, because a scan
    /// stops at the first damaged page.
    func salvage() throws -> [String: Data] {
        try ignoringCorruption { try execute("PRAGMA writable_schema = ON") }  // Lets SQLite read a truncated file.
        var rowIds: Set<Int64> = []
        for order in ["rowid ASC", "rowid DESC", "key ASC", "key DESC"] {
            var visited: Set<Int64> = []
            try ignoringCorruption {
                try execute("SELECT rowid, key FROM entries ORDER BY \(order)") { row in
                    guard visited.insert(row.integer(0)).inserted else {
                        throw SqliteError(code: SQLITE_CORRUPT, message: "the tree has a cycle")
                    }
                    if !row.data(1).starts(with: Keys.cache.utf8) { rowIds.insert(row.integer(0)) }
                }
            }
        }
        var entries: [String: Data] = [:]
        for id in rowIds {
            try ignoringCorruption { try entries.merge(select(where: "rowid = ?", .integer(id))) { first, _ in first } }
        }
        return entries
    }

    private func ignoringCorruption(_ action: () throws -> Void) throws {
        do {
            try action()
        } catch let error as SqliteError where error.isCorruption {
            return
        }
    }

    /// SQLite detects damage to its own structures, but not to the data in them.
    private func checksum(_ key: String, _ value: Data) -> Int64 {
        let bytes = Array(key.utf8) + value
        return Int64(crc32(0, bytes, uInt(bytes.count)))
    }
}
