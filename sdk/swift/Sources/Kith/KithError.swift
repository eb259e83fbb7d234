import Foundation

/// A failed operation. Branch on ``reason`` or ``code``, because ``message`` can change between versions.
///
/// ```swift
/// do {
///     try await kith.send(chatId, text: text)
/// } catch let error as KithError where error.code == .outboxFull {
///     showOutbox()
/// }
/// ```
///
/// The only other error that the SDK throws is `CancellationError`, if the calling task is canceled.
public struct KithError: LocalizedError, Equatable, Sendable {
    /// A class of errors. The server's codes are described in docs/api.md.
    public struct Code: APIEnum, CustomStringConvertible {
        public let rawValue: String
        public var description: String { rawValue }

        public init(rawValue: String) {
            self.rawValue = rawValue
        }

        /// No response arrived. A command may have taken effect.
        public static let offline = Self(rawValue: "offline")
        /// The local storage or a local file is full, corrupt or unavailable.
        public static let storage = Self(rawValue: "storage")
        /// The outbox has ``Outbox/maxItems`` items.
        public static let outboxFull = Self(rawValue: "outbox_full")
        /// A time limit has passed. For an outbox item, it is too old to retry safely, and may have been sent.
        public static let expired = Self(rawValue: "expired")
        /// An encrypted chat cannot send until its status changes. See ``ClientEncryption/chats``.
        public static let blocked = Self(rawValue: "blocked")
        /// The user must sign in again.
        public static let unauthorized = Self(rawValue: "unauthorized")
        /// The request is malformed.
        public static let invalid = Self(rawValue: "invalid")
        /// The user does not have permission.
        public static let denied = Self(rawValue: "denied")
        /// The user must first meet a requirement. Call `Devices.Requirements`.
        public static let restricted = Self(rawValue: "restricted")
        /// The resource does not exist, or is hidden from the user.
        public static let notFound = Self(rawValue: "not_found")
        /// The method or operation is not available.
        public static let unsupported = Self(rawValue: "unsupported")
        /// The request conflicts with the current state.
        public static let conflict = Self(rawValue: "conflict")
        /// The request exceeds a size limit or quota.
        public static let tooLarge = Self(rawValue: "too_large")
        /// The user hit a rate limit.
        public static let exhausted = Self(rawValue: "exhausted")
        /// The server is busy, and did not run the request.
        public static let overloaded = Self(rawValue: "overloaded")
        /// The command may have taken effect.
        public static let unknown = Self(rawValue: "unknown")
        /// The server or the SDK has a bug.
        public static let `internal` = Self(rawValue: "internal")
        /// The data is corrupted on the server's disk.
        public static let damaged = Self(rawValue: "damaged")
    }

    public let code: Code
    /// An English description.
    public let message: String
    /// Identifies the specific error, such as `message_too_long`. It can be empty.
    public let reason: String
    /// The values that appear in ``message``, by name.
    public let params: [String: String]

    public init(_ code: Code, _ message: String, reason: String = "", params: [String: String] = [:]) {
        self.code = code
        self.message = message
        self.reason = reason
        self.params = params
    }

    /// Whether the same request can succeed later. Retry a command with the same request ID.
    public var retryable: Bool { [.offline, .blocked, .exhausted, .overloaded, .unknown].contains(code) }

    public var errorDescription: String? { message }
}

/// Uses the server's error format.
extension KithError: Codable {
    public init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        code = try decoder.container(keyedBy: FieldName.self).decode(Code.self, forKey: FieldName(stringValue: "code"))
        message = try json.decode("detail", "")
        reason = try json.decode("reason", "")
        params = try json.decode("params", [:])
    }

    public func encode(to encoder: any Encoder) throws {
        var json = FieldEncoder(encoder)
        try json.encode("code", code)
        try json.encode("detail", message)
        try json.encode("reason", reason)
        try json.encode("params", params)
    }
}

extension KithError {
    static let signedOut = KithError(.unauthorized, "the user is signed out")

    static func offline(_ cause: String? = nil) -> KithError {
        KithError(.offline, "the server is unreachable" + (cause.map { ": \($0)" } ?? ""))
    }

    /// Whether the request needs a part of the cluster that is down. Other chats may still work.
    var isUnreachable: Bool { reason == "cluster_unreachable" }

    /// Whether a query was about a chat or a feature that is unavailable to the user.
    var isNoAccess: Bool { [.notFound, .denied, .unsupported].contains(code) }
}

/// Runs `action`, and converts its errors to `storage` errors.
func accessStorage<T>(_ action: () throws -> T) throws -> T {
    do {
        return try action()
    } catch {
        throw error as? KithError ?? KithError(.storage, "local storage failed: \(error.localizedDescription)")
    }
}

/// Decodes a method's response. The error is permanent, because retrying would return the same response.
func decodeResponse<T: Decodable>(_ data: Data) throws -> T {
    do {
        return try JSON.decode(from: data)
    } catch {
        throw KithError(.invalid, "the response does not match its type: \(error)", reason: "response_mismatch")
    }
}
