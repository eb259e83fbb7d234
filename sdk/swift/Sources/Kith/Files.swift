import Foundation

func removeIfPresent(_ path: String) throws {
    if FileManager.default.fileExists(atPath: path) { try FileManager.default.removeItem(atPath: path) }
}

/// Returns 0 if the file does not exist.
func fileSize(_ path: String) -> UInt64 {
    (try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? UInt64 ?? 0
}

/// Returns `count` bytes, or fewer at the end of the file.
func readFile(_ file: URL, from offset: UInt64, upTo count: Int) throws -> Data {
    let handle = try FileHandle(forReadingFrom: file)
    try handle.seek(toOffset: offset)
    return try handle.read(upToCount: count) ?? Data()
}

/// Creates the file if necessary.
func append(_ data: Data, to file: URL, isDurable: Bool) throws {
    let descriptor = open(file.path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw POSIXError.current }
    let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    try handle.write(contentsOf: data)
    if isDurable { try handle.synchronize() }
}

extension POSIXError {
    /// The error in `errno`.
    static var current: POSIXError { POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
}
