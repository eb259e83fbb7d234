import Foundation

/// The engine of sdk/engine. It is behind a protocol so that only the product `KithEncryption` links it.
package protocol EncryptionEngine: AnyObject {
    /// Takes an `Input`, and returns the `Outputs`, both in JSON.
    func exchange(_ input: Data) -> Data
}

/// Turns on end-to-end encryption, as ``KithOptions/encryption``. Import `KithEncryption` to create one.
public struct Encryption: Sendable {
    private static let keyBytes = 32

    let directory: URL
    let key: Data?
    let makeEngine: @Sendable () -> any EncryptionEngine

    package init(directory: URL, key: Data?, makeEngine: @escaping @Sendable () -> any EncryptionEngine) {
        self.directory = directory
        self.key = key
        self.makeEngine = makeEngine
    }

    /// Decrypts the message of a push notification without a client, for example in a notification service extension.
    ///
    /// It changes nothing, so a client can be open meanwhile, even in another process. `token` is never refreshed. After any
    /// failure, show the notification's generic text.
    ///
    /// - Throws: The reason `preview_unavailable` if the message has a timer or cannot be decrypted.
    @KithActor
    public func preview(url: URL, token: String, chatId: UInt64, seq: UInt64, transport: (any Transport)? = nil) async throws -> Message {
        try checkKey()
        let http = try HTTP(url: url, transport: transport)
        let claims = try Claims(token: token)
        let store = try EngineStore(in: directory, owner: Owner(tenant: claims.tenant ?? "", userId: claims.sub), isReadOnly: true)
        let scope = TaskScope(owner: nil) { _ in }
        let loop = EngineLoop(makeEngine(), store: store, scope: scope, options: KithOptions()) { output in
            guard let call = output.call else { throw KithError(.unsupported, "a preview transfers no files") }
            return try await ["body": http.post(call.method, call.json, token: token)]
        } onOutput: { _ in
        }
        defer {
            loop.close()
            scope.cancel()
        }
        try await loop.waitUntilOpen(loop.open(userId: claims.sub, key: key))
        let found: FoundMessage = try await loop.call("Preview", ["conversation_id": .chatId(chatId), "seq": .unsigned(seq)])
        guard let message = found.message else {
            throw KithError(.notFound, "the message has nothing to show", reason: "preview_unavailable")
        }
        return message
    }

    func checkKey() throws {
        if let key, key.count != Self.keyBytes { throw KithError(.invalid, "the encryption key must have \(Self.keyBytes) bytes") }
    }
}
