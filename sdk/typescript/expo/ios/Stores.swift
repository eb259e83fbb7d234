import CryptoKit
import Foundation

/// The engine's stores. Each is a directory, with the engine's files in `files`.
struct Stores {
    private let root = URL.applicationSupportDirectory.appendingPathComponent("kith-encryption")

    func create(_ store: String) throws -> String {
        var directory = directoryOf(store)
        try FileManager.default.createDirectory(at: directory.appendingPathComponent("files"), withIntermediateDirectories: true)
        var values = URLResourceValues()
        values.isExcludedFromBackup = true  // A restored ratchet would reuse keys.
        try directory.setResourceValues(values)
        return directory.path
    }

    func delete(_ store: String) throws {
        try remove(directoryOf(store))
    }

    func size(_ store: String, _ name: String) throws -> Int {
        let file = try fileOf(store, name)
        return exists(file) ? try file.resourceValues(forKeys: [.fileSizeKey]).fileSize ?? 0 : 0
    }

    func read(_ store: String, _ name: String, offset: Int, size: Int) throws -> Data {
        let file = try FileHandle(forReadingFrom: fileOf(store, name))
        defer { try? file.close() }
        try file.seek(toOffset: UInt64(clamping: offset))
        return try file.read(upToCount: size) ?? Data()
    }

    func append(_ store: String, _ name: String, _ data: Data) throws {
        let url = try fileOf(store, name)
        if !exists(url) { try Data().write(to: url) }
        let file = try FileHandle(forWritingTo: url)
        defer { try? file.close() }
        try file.seekToEnd()
        try file.write(contentsOf: data)
        try file.synchronize()
    }

    func deleteFile(_ store: String, _ name: String) throws {
        try remove(fileOf(store, name))
    }

    private func exists(_ url: URL) -> Bool {
        FileManager.default.fileExists(atPath: url.path)
    }

    private func remove(_ url: URL) throws {
        if exists(url) { try FileManager.default.removeItem(at: url) }
    }

    private func directoryOf(_ store: String) -> URL {
        root.appendingPathComponent(SHA256.hash(data: Data(store.utf8)).map { String(format: "%02x", $0) }.joined())
    }

    private func fileOf(_ store: String, _ name: String) throws -> URL {
        guard name.range(of: "^[a-z0-9-]+\\z", options: .regularExpression) != nil else {
            throw CocoaError(.fileWriteInvalidFileName)
        }
        return directoryOf(store).appendingPathComponent("files/\(name)")
    }
}
