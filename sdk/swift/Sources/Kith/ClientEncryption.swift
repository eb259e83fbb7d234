/// The end-to-end encryption of a client.
///
/// Without ``KithOptions/encryption``, the device is `unavailable`, and the methods throw the reason `encryption_unavailable`.
public struct ClientEncryption: Sendable {
    private struct SearchResponse: Decodable {
        let messages: [FoundMessage]?
    }

    let client: KithClient

    /// A first device becomes `ready` by itself. A `locked` one needs ``unlock(recoveryKey:)``, ``requestLink()`` or
    /// ``resetIdentity()``.
    public var device: StateStream<DeviceStatus> { client.deviceStatus }

    /// The status of each encrypted chat, by its ID. Messages stay pending while their chat is ``ChatStatus/blocked``.
    public var chats: StateStream<[UInt64: ChatStatus]> { client.encryptedChats }

    /// Returns the key that the user's other devices need. It throws the reason `device_locked`.
    public func recoveryKey() async throws -> String {
        let response: [String: String] = try await call("RecoveryKey", [:])
        return response["recovery_key"] ?? ""
    }

    /// Records that the user has saved the recovery key.
    public func confirmRecoveryKey() async throws {
        try await run("ConfirmRecoveryKey", [:])
    }

    /// Links this device to the user's identity. It throws the reason `wrong_recovery_key`.
    public func unlock(recoveryKey: String) async throws {
        try await run("Unlock", ["recovery_key": .string(recoveryKey)])
    }

    /// Replaces the user's identity and recovery key. Other devices become locked, and backups are deleted.
    public func resetIdentity() async throws {
        try await run("ResetIdentity", [:])
    }

    /// Returns what a locked device shows in a QR code. The device unlocks once another one approves it.
    public func requestLink() async throws -> DeviceLink {
        try await call("RequestLink", [:])
    }

    /// Gives the recovery key to the device that shows `link`. The user must type its `code`. It throws the reason `invalid_link`.
    public func approveLink(_ link: String, code: String) async throws {
        try await run("ApproveLink", ["link": .string(link), "code": .string(code)])
    }

    /// Returns the safety number with a user. It throws the reason `peer_has_no_device`.
    public func safety(_ userId: String) async throws -> SafetyNumber {
        try await call("Safety", ["user_id": .string(userId)])
    }

    /// Marks an identity as verified or not. It has no effect if the number has changed.
    public func setVerified(_ safety: SafetyNumber, _ verified: Bool) async throws {
        try await run("SetVerified", ["user_id": .string(safety.userId), "number": .string(safety.number), "verified": .bool(verified)])
    }

    /// Accepts a user's changed identity, which resumes sending.
    public func acceptIdentity(_ userId: String) async throws {
        try await run("AcceptIdentity", ["user_id": .string(userId)])
    }

    /// Removes the users that the user has been shown from ``ChatStatus/newMembers``.
    public func acknowledgeMembers(_ chatId: UInt64, userIds: [String]) async throws {
        try await run("AcknowledgeMembers", ["conversation_id": .chatId(chatId), "user_ids": .array(userIds.map(JSONValue.string))])
    }

    /// Turns a chat with ``ChatStatus/canAllowUnencrypted`` into an ordinary chat. Call it only if the user agrees.
    public func allowUnencrypted(_ chatId: UInt64) async throws {
        try await run("AllowUnencrypted", ["conversation_id": .chatId(chatId)])
    }

    /// Invites a user to a secret chat, which exists only on this device, and returns its ID.
    public func startSecretChat(_ userId: String) async throws -> UInt64 {
        let response: JSONValue = try await call("StartSecretChat", ["user_id": .string(userId)])
        return response["conversation_id"]?.asChatId ?? 0
    }

    /// Starts the timer of a secret chat's photo or video that expires in less than a minute.
    public func openMessage(_ chatId: UInt64, seq: UInt64) async throws {
        try await run("OpenMessage", ["conversation_id": .chatId(chatId), "seq": .unsigned(seq)])
    }

    /// Returns the newest encrypted messages on this device that contain all words of `text`. `limit` can be up to 200.
    public func search(_ text: String, chatId: UInt64? = nil, limit: Int = 50) async throws -> [Message] {
        let request: JSONValue = ["text": .string(text), "conversation_id": .chatId(chatId ?? 0), "limit": JSONValue(integerLiteral: Int64(limit))]
        let response: SearchResponse = try await call("Search", request)
        return response.messages?.compactMap(\.message) ?? []
    }

    /// Returns what a report needs to prove a message.
    public func evidence(_ chatId: UInt64, seq: UInt64) async throws -> MessageEvidence {
        try await call("Evidence", ["conversation_id": .chatId(chatId), "seq": .unsigned(seq)])
    }

    /// Updates the user's backup, which the server keeps for `days`. 0 means no limit. The default is the last choice, or 90.
    @discardableResult
    public func backUp(days: Int? = nil) async throws -> BackupResult {
        try await call("BackUp", days.map { ["days": JSONValue(integerLiteral: Int64($0))] } ?? [:])
    }

    /// Adds the backup's messages and files to this device. It throws the reason `vault_item_not_found` without a backup.
    @discardableResult
    public func restore() async throws -> BackupResult {
        try await call("Restore", [:])
    }

    private func run(_ method: String, _ request: JSONValue) async throws {
        let _: JSONValue = try await call(method, request)
    }

    @KithActor
    private func call<Response: Decodable & Sendable>(_ method: String, _ request: JSONValue) async throws -> Response {
        guard let engine = client.engine else {
            throw KithError(.unsupported, "the option encryption is not set", reason: "encryption_unavailable")
        }
        return try await client.perform {
            try await client.lifecycle.withConnection {
                if let response = try await client.tryOffline({ try await engine.call(method, request) as Response }) { return response }
                try await client.waitForConnection()
                return try await engine.call(method, request)
            }
        }
    }
}
