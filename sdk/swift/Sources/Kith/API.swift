import Foundation

/// The methods and types of Kith's API that a chat app needs, such as `API.Groups.create` and `API.CreateGroupRequest`.
///
/// They are generated from the .proto files. A field that the server omits is zero, empty or nil. Set at most one field of
/// a `oneof`, such as the `text` or `image` of ``Content``.
///
/// Other services are left out, because Swift compiles every type. The nesting keeps `Text` and `Image` from conflicting
/// with SwiftUI.
public enum API {}

/// A method with its request and response types. ``API`` lists the common ones.
public struct APIMethod<Request: Encodable & Sendable, Response: Decodable & Sendable>: Sendable {
    /// The name, such as `Messages.Send`.
    public let name: String
    let traits: MethodTraits

    /// Describes a method with your own types, whose JSON must match the server's API reference.
    ///
    /// - Parameter traits: Only needed for a method that this SDK does not know, such as one of a custom server. Such a
    ///   method is otherwise called once, over the WebSocket.
    public init(_ name: String, traits: MethodTraits? = nil) {
        self.name = name
        self.traits = traits ?? API.traits(ofMethod: name) ?? []
    }
}

/// How a method is called.
public struct MethodTraits: OptionSet, Sendable {
    public let rawValue: Int

    public init(rawValue: Int) {
        self.rawValue = rawValue
    }

    /// The method only reads data.
    public static let query = Self(rawValue: 1 << 0)
    /// The request has a `request_id`, which makes retries safe.
    public static let requestId = Self(rawValue: 1 << 1)
    /// The method is unavailable over the WebSocket.
    public static let httpOnly = Self(rawValue: 1 << 2)
    /// The method needs no token.
    public static let noToken = Self(rawValue: 1 << 3)
    /// A user with unmet requirements can call the method over HTTP.
    public static let whileRestricted = Self(rawValue: 1 << 4)
    /// The request has an `epoch`, which keeps its seqs from being taken for newer messages after a restore.
    public static let epoch = Self(rawValue: 1 << 5)

    var usesHTTP: Bool { !isDisjoint(with: [.httpOnly, .noToken, .whileRestricted]) }
}

extension API {
    /// An entry of a chat's or a user's log, or a signal. Signals are not stored, and have no seq.
    public struct Event: Codable, Equatable, Sendable {
        /// The name of the body's type, such as `MessageSent`.
        public var type: String
        /// The position in the log, from 1.
        public var seq: UInt64 = 0
        /// Unix milliseconds.
        public var at: Int64 = 0
        /// The author's user ID. It is empty if the server created the event.
        public var by = ""
        /// For a signal about a chat, `c:` and the chat's ID.
        public var channel = ""
        public var body: EventBody
    }
}

extension API.Event {
    public init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        // After a downgrade, the server sends the number of a type that it has no name for.
        type = (try? json.decode("type", "")) ?? ""
        seq = try json.decode("seq", 0)
        at = try json.decode("at", 0)
        by = try json.decode("by", "")
        channel = try json.decode("channel", "")
        body = try API.EventBody(type: type, fields: json)
    }

    public func encode(to encoder: any Encoder) throws {
        var json = FieldEncoder(encoder)
        try json.encode("type", type)
        try json.encode("seq", seq, unless: 0)
        try json.encode("at", at, unless: 0)
        try json.encode("by", by, unless: "")
        try json.encode("channel", channel, unless: "")
        try json.encode("body", body.value)
    }

    /// The seq before those that the event covers. Only a Hole covers more than one.
    var previousSeq: UInt64 {
        let first = if case .hole(let hole) = body { hole.from } else { seq }
        return max(first, 1) - 1
    }
}

func randomId() -> String {
    UUID().uuidString.lowercased().filter { $0 != "-" }
}

/// A request as JSON. It gets a random request ID if its method accepts one and the caller set none.
struct EncodedRequest {
    /// The server closes the connection on a much larger request, and the outbox would retry it forever.
    private static let maxBytes = 64 << 10

    let id: String
    /// The chat that the request affects, or 0.
    let chatId: UInt64
    let json: Data

    init<Request, Response>(_ method: APIMethod<Request, Response>, _ request: Request) throws {
        guard var fields = try? JSON.decode([String: JSONValue].self, from: JSON.encode(request)) else {
            throw KithError(.invalid, "the request cannot be encoded as a JSON object")
        }
        id = if case .string(let id) = fields["request_id"], !id.isEmpty { id } else { randomId() }
        chatId = (fields["to_conversation_id"] ?? fields["conversation_id"])?.asChatId ?? 0
        if method.traits.contains(.requestId) { fields["request_id"] = .string(id) }
        json = try JSON.encode(fields)
        if json.count > Self.maxBytes {
            throw KithError(.tooLarge, "the request is larger than \(Self.maxBytes) bytes")
        }
    }
}

/// Adds the epoch in which a request's seqs were read, unless it has one or its method accepts none.
func withEpoch(_ epoch: String?, method: String, _ json: Data) throws -> Data {
    guard let epoch, API.traits(ofMethod: method)?.contains(.epoch) == true else { return json }
    var fields = try JSON.decode([String: JSONValue].self, from: json)
    guard fields["epoch"] == nil else { return json }
    fields["epoch"] = .string(epoch)
    return try JSON.encode(fields)
}
