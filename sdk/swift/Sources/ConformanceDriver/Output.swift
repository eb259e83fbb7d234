import Foundation
import Kith

@MainActor
func write(_ line: JSONValue) {
    do {
        try FileHandle.standardOutput.write(contentsOf: JSONEncoder().encode(line) + Data("\n".utf8))
    } catch {
        exit(1)  // The runner has gone.
    }
}

func number(_ value: Int) -> JSONValue {
    .unsigned(UInt64(value))
}

/// The protocol's chat IDs are signed.
func signed(_ chatId: UInt64) -> JSONValue {
    JSONValue(integerLiteral: Int64(bitPattern: chatId))
}

func describe(_ error: KithError) -> JSONValue {
    [
        "code": .string(error.code.rawValue),
        "reason": .string(error.reason),
        "params": .object(error.params.mapValues(JSONValue.string)),
        "retryable": .bool(error.retryable),
        "message": .string(error.message),
    ]
}

func describe(_ item: OutboxItem) -> JSONValue {
    ["id": .string(item.id), "status": "\(item.status)", "error": item.error.map(describe) ?? .null]
}

func describe(_ chat: Chat) -> JSONValue {
    [
        "id": signed(chat.id),
        "title": .string(chat.title),
        "unread": number(chat.unread),
        "last_text": .string(chat.lastMessage?.text ?? ""),
        "encrypted": .bool(chat.encrypted),
    ]
}

func describe(_ reaction: Reaction) -> JSONValue {
    ["emoji": .string(reaction.emoji), "count": number(reaction.count), "mine": .bool(reaction.mine)]
}

func describe(_ message: Message) -> JSONValue {
    [
        "id": .string(message.id),
        "seq": .unsigned(message.seq ?? 0),
        "sender": .string(message.sender),
        "text": .string(message.text),
        "status": "\(message.status)",
        "error": message.error.map(describe) ?? .null,
        "reactions": .array(message.reactions.map(describe)),
        "receipt": message.receipt.map { "\($0)" } ?? .null,
    ]
}

func describe(_ stream: MessageStream) -> JSONValue {
    [
        "id": .unsigned(stream.id),
        "author": .string(stream.author),
        "text": .string(stream.text),
        "can_stop": .bool(stream.canStop),
    ]
}

func describe(_ timeline: Timeline) -> JSONValue {
    [
        "has_older": .bool(timeline.hasOlder.value),
        "typing": .array(timeline.typing.value.map(JSONValue.string)),
        "messages": .array(timeline.messages.value.map(describe)),
        "streams": .array(timeline.streams.value.map(describe)),
    ]
}
