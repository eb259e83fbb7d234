import Foundation

// The messages of sdk/engine/proto that apps see.

/// Whether this device can read and send encrypted messages.
public struct DeviceStatus: Decodable, Equatable, Sendable {
    public enum State: String, Decodable, Sendable {
        /// The device has not reached the server yet.
        case starting = "STARTING"
        case ready = "READY"
        /// The device needs the recovery key, or a link from another device.
        case locked = "LOCKED"
        /// The tenant does not offer end-to-end encryption, or the client's option is not set.
        case unavailable = "UNAVAILABLE"
    }

    public let state: State
    /// Whether the user has yet to save the recovery key. See ``ClientEncryption/confirmRecoveryKey()``.
    public let recoveryKeyUnsaved: Bool

    init(_ state: State) {
        self.state = state
        recoveryKeyUnsaved = false
    }

    public init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        state = try json.decode("state", .starting)
        recoveryKeyUnsaved = try json.decode("recovery_key_unsaved", false)
    }
}

/// The state of an encrypted chat.
public struct ChatStatus: Decodable, Equatable, Sendable {
    public let chatId: UInt64
    /// The other user of a direct or secret chat, or empty.
    public let peer: String
    /// The users that this device encrypts for, including its own. It is empty until the device has fetched them.
    public let members: [String]
    /// The users who gained access to a group since ``ClientEncryption/acknowledgeMembers(_:userIds:)``.
    public let newMembers: [String]
    /// Why the chat cannot send, or empty: `no_device`, `identity_changed`, `not_encrypted`, `pending`, `needs_request` or `closed`.
    public let blocked: String
    /// With `no_device` and `identity_changed`, the users concerned.
    public let blockedBy: [String]
    /// With `not_encrypted`, whether ``ClientEncryption/allowUnencrypted(_:)`` would succeed.
    public let canAllowUnencrypted: Bool
    public let isSecret: Bool

    public init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        chatId = try json.decode("conversation_id", 0)
        peer = try json.decode("peer", "")
        members = try json.decode("members", [])
        newMembers = try json.decode("new_members", [])
        blocked = try json.decode("blocked", "")
        blockedBy = try json.decode("blocked_by", [])
        canAllowUnencrypted = try json.decode("can_allow_unencrypted", false)
        isSecret = try json.decode("secret", false)
    }
}

/// What a locked device shows, so that another device can unlock it.
public struct DeviceLink: Decodable, Equatable, Sendable {
    /// The text of the QR code.
    public let link: String
    /// Six digits to show beside the QR code.
    public let code: String
}

/// The number that two users compare to verify each other.
public struct SafetyNumber: Decodable, Equatable, Sendable {
    public let userId: String
    /// 60 digits, identical on both users' devices.
    public let number: String
    public let verified: Bool
    /// Whether the identity has changed, and the user has not accepted that yet.
    public let changed: Bool

    public init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        userId = try json.decode("user_id", "")
        number = try json.decode("number", "")
        verified = try json.decode("verified", false)
        changed = try json.decode("changed", false)
    }
}

/// What a report needs to prove an encrypted message.
public struct MessageEvidence: Decodable, Equatable, Sendable {
    /// For an edited message, the seq of the last edit.
    public let seq: UInt64
    public let payload: String
    /// Empty in a secret chat, whose messages cannot be proven.
    public let key: Data

    public init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        seq = try json.decode("seq", 0)
        payload = try json.decode("payload", "")
        key = try json.decode("key", Data())
    }
}

/// What a backup has uploaded, or what a restore has added.
public struct BackupResult: Decodable, Equatable, Sendable {
    public let messages: Int
    public let files: Int
    /// The parts of the backup that cannot be read.
    public let damagedParts: Int
    /// `quota` or `limit` if the user's storage quota or daily upload limit has left files out, or else empty.
    public let problem: String

    public init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        messages = try json.decode("messages", 0)
        files = try json.decode("files", 0)
        damagedParts = try json.decode("damaged_parts", 0)
        problem = try json.decode("problem", "")
    }
}

struct FoundMessage: Decodable {
    let message: Message?

    init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        message = try Message(json.decode("message", nil), chatId: json.decode("conversation_id", 0))
    }
}
