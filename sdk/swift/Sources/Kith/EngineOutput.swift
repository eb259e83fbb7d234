import Foundation

/// The result of one exchange with the encryption engine. See sdk/engine/proto/kith/engine/v1/exchange.proto.
struct EngineOutputs: Decodable {
    let outputs: [EngineOutput]
    let wakeAt: Int64

    init(from decoder: any Decoder) throws {
        let json = try FieldDecoder(decoder)
        outputs = try json.decode("outputs", [])
        wakeAt = try json.decode("wake_at", 0)
    }
}

/// One output of the engine. It has one of the fields after `id`.
struct EngineOutput: Decodable, Sendable {
    struct Call: Decodable {
        let method: String
        let body: JSONValue?

        var json: Data {
            get throws { try JSON.encode(body ?? [:]) }
        }
    }

    struct Read: Decodable {
        let prefix: String?
    }

    struct Write: Decodable {
        struct Row: Decodable {
            let key: String
            let value: Data?
        }

        let rows: [Row]?
    }

    struct File: Decodable {
        let type: String
        let name: String
        let offset: UInt64?
        let size: Int?
        let data: Data?
    }

    struct Transfer: Decodable {
        let name: String
        let path: String
        let isUpload: Bool
        let maxBytes: UInt64

        init(from decoder: any Decoder) throws {
            let json = try FieldDecoder(decoder)
            name = try json.decode("name", "")
            path = try json.decode("path", "")
            isUpload = try json.decode("upload", false)
            maxBytes = try json.decode("max_bytes", .max)
        }
    }

    struct Reply: Decodable {
        let id: UInt64?
        let body: JSONValue?
        let error: Failure?
        let pass: Bool?
    }

    struct Event: Decodable {
        let chatId: UInt64?
        let event: API.Event?
        let isSignal: Bool

        init(from decoder: any Decoder) throws {
            let json = try FieldDecoder(decoder)
            let id: UInt64 = try json.decode("conversation_id", 0)
            chatId = id == 0 ? nil : id
            event = try json.decode("event", nil)
            isSignal = try json.decode("signal", false)
        }
    }

    struct ChatUpdate: Decodable {
        let status: ChatStatus
        let last: API.Event?
        let draft: API.Draft?
        let reload: Bool?
        let local: API.SyncedDialog?
        let removed: Bool?
    }

    struct Failure: Decodable {
        let code: KithError.Code
        let reason: String?
        let message: String?
        let params: [String: String]?

        var error: KithError { KithError(code, message ?? "", reason: reason ?? "", params: params ?? [:]) }
    }

    /// Is set if the engine expects an answer.
    let id: UInt64?
    let call: Call?
    let read: Read?
    let write: Write?
    let file: File?
    let transfer: Transfer?
    let reply: Reply?
    let event: Event?
    let state: DeviceStatus?
    let chat: ChatUpdate?
    let error: Failure?
}

/// The fields of an `Answer`.
typealias EngineAnswer = [String: JSONValue]

extension JSONValue {
    static func bytes(_ data: Data) -> Self {
        .string(data.base64EncodedString())
    }

    /// JSON has the ID of a chat that exists only on this device as a negative number.
    static func chatId(_ id: UInt64) -> Self {
        Self(integerLiteral: Int64(bitPattern: id))
    }

    var asChatId: UInt64? {
        switch self {
        case .unsigned(let id): id
        case .negative(let id): UInt64(bitPattern: id)
        default: nil
        }
    }
}
