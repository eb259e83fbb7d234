import Foundation

/// Encodes and decodes Kith's JSON, as described in docs/api.md.
enum JSON {
    static func encode(_ value: some Encodable) throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return try encoder.encode(value)
    }

    static func decode<T: Decodable>(_ type: T.Type = T.self, from data: Data) throws -> T {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN")
        return try decoder.decode(type, from: data)
    }
}

struct FieldName: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    /// Whether the field can have the ID of a chat that exists only on this device. See `JSONValue.chatId`.
    var isChatId: Bool { stringValue.hasSuffix("conversation_id") }

    init(stringValue: String) {
        self.stringValue = stringValue
    }

    init?(intValue: Int) {
        nil
    }
}

/// Reads the fields of an object, from which the server omits zero values.
struct FieldDecoder {
    private let container: KeyedDecodingContainer<FieldName>

    init(_ decoder: any Decoder) throws {
        container = try decoder.container(keyedBy: FieldName.self)
    }

    func decode<T: Decodable>(_ name: String, _ zero: T) throws -> T {
        let key = FieldName(stringValue: name)
        if T.self == UInt64.self && key.isChatId { return try container.decodeIfPresent(JSONValue.self, forKey: key)?.asChatId as? T ?? zero }
        return try container.decodeIfPresent(T.self, forKey: key) ?? zero
    }
}

/// Writes the fields of an object.
struct FieldEncoder {
    private var container: KeyedEncodingContainer<FieldName>

    init(_ encoder: any Encoder) {
        container = encoder.container(keyedBy: FieldName.self)
    }

    mutating func encode(_ name: String, _ value: some Encodable) throws {
        try container.encode(value, forKey: FieldName(stringValue: name))
    }

    mutating func encode<T: Encodable & Equatable>(_ name: String, _ value: T, unless zero: T) throws {
        if value != zero { try encode(name, value) }
    }
}

/// Stores an optional value on the heap, which keeps the API's structs small and lets them contain themselves.
@propertyWrapper
public enum Indirect<Value: Equatable & Sendable>: Equatable, Sendable {
    case absent
    indirect case present(Value)

    public init(wrappedValue: Value?) {
        self = wrappedValue.map(Self.present) ?? .absent
    }

    public var wrappedValue: Value? {
        get {
            if case .present(let value) = self { value } else { nil }
        }
        set {
            self = Self(wrappedValue: newValue)
        }
    }
}

/// An enum of the API. It is a struct, because a newer server can send values that this SDK does not know.
public protocol APIEnum: RawRepresentable<String>, Codable, Hashable, Sendable {
    init(rawValue: String)
}

extension APIEnum {
    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        // After a downgrade, the server sends the number of a value that it has no name for.
        self.init(rawValue: try (try? container.decode(String.self)) ?? String(container.decode(Int.self)))
    }
}

/// Any JSON value, for methods and events that have no generated types. Integers keep all 64 bits.
///
/// ```swift
/// let reply: JSONValue = try await kith.call("Search.Messages", ["query": "lunch"] as JSONValue)
/// ```
public enum JSONValue: Codable, Equatable, Sendable {
    case null
    case bool(Bool)
    /// An integer that is not negative, such as an ID, a seq or a time.
    case unsigned(UInt64)
    case negative(Int64)
    case double(Double)
    case string(String)
    case array([JSONValue])
    case object([String: JSONValue])

    /// A field of an object, or nil if the field is omitted or this is not an object.
    public subscript(name: String) -> JSONValue? {
        if case .object(let fields) = self { fields[name] } else { nil }
    }

    /// Converts the value to another type. It throws a `DecodingError` if the value does not match.
    public func decode<T: Decodable>(as type: T.Type = T.self) throws -> T {
        try JSON.decode(from: JSON.encode(self))
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if container.decodeNil() {
            self = .null
        } else if let value = try? container.decode(String.self) {
            self = .string(value)
        } else if let value = try? container.decode(Bool.self) {
            self = .bool(value)
        } else if let value = try? container.decode(UInt64.self) {
            self = .unsigned(value)
        } else if let value = try? container.decode(Int64.self) {
            self = .negative(value)
        } else if let value = try? container.decode(Double.self) {
            self = .double(value)
        } else if let value = try? container.decode([JSONValue].self) {
            self = .array(value)
        } else {
            self = try .object(container.decode([String: JSONValue].self))
        }
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .bool(let value): try container.encode(value)
        case .unsigned(let value): try container.encode(value)
        case .negative(let value): try container.encode(value)
        case .double(let value): try container.encode(value)
        case .string(let value): try container.encode(value)
        case .array(let value): try container.encode(value)
        case .object(let value): try container.encode(value)
        }
    }
}

extension JSONValue: ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral, ExpressibleByFloatLiteral,
    ExpressibleByStringInterpolation, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    public init(booleanLiteral value: Bool) {
        self = .bool(value)
    }

    public init(integerLiteral value: Int64) {
        self = value < 0 ? .negative(value) : .unsigned(UInt64(value))
    }

    public init(floatLiteral value: Double) {
        self = .double(value)
    }

    public init(stringLiteral value: String) {
        self = .string(value)
    }

    public init(arrayLiteral elements: JSONValue...) {
        self = .array(elements)
    }

    public init(dictionaryLiteral fields: (String, JSONValue)...) {
        self = .object(Dictionary(fields) { _, last in last })
    }
}
