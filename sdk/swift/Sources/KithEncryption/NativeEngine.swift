import CKithEngine
import Foundation
import Kith

extension Encryption {
    /// Turns on end-to-end encryption.
    ///
    /// - Parameters:
    ///   - directory: Holds each user's keys, messages and files, which exist nowhere else. Never restore it from a backup,
    ///     because that would reuse keys. For push previews, put it in an app group's container. Use one per tenant: before
    ///     the first token, a sign-out erases the store by `userId` alone.
    ///   - key: 32 bytes that encrypt the store, such as a key from the Keychain. Without it, the store contains its own key.
    public init(directory: URL, key: Data? = nil) {
        self.init(directory: directory, key: key) { NativeEngine() }
    }
}

private final class NativeEngine: EncryptionEngine {
    private let handle = kith_engine_new()

    deinit {
        kith_engine_close(handle)
    }

    func exchange(_ input: Data) -> Data {
        var input = input
        var size: Int32 = 0
        let outputs = input.withUnsafeMutableBytes { kith_engine_exchange(handle, $0.baseAddress, Int32($0.count), &size) }
        defer { kith_engine_free(outputs) }
        return outputs.map { Data(bytes: $0, count: Int(size)) } ?? Data()
    }
}
