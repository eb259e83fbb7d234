import Foundation

/// The state of a client. Stored chats are readable, and messages can be queued, before it is ``online``.
public enum Status: Sendable {
    /// Not connected. This includes a client that has disconnected in the background.
    case connecting
    /// Connected, and fetching missed changes.
    case syncing
    case online
    /// The client has stopped connecting. Close it, sign the user in, and open a new one.
    case signedOut
    case closed

    var isConnected: Bool { self == .syncing || self == .online }
}

/// An entry of the chat list.
public struct Chat: Identifiable, Equatable, Sendable {
    /// The API's item, which has the chat's type and the user's settings.
    public let dialog: API.DialogItem
    /// The other user's card in a direct chat. Use ``KithClient/watchUser(_:sharedChatId:)`` for their current presence.
    public let peer: API.PersonItem?
    public let lastMessage: Message?

    public var id: UInt64 { dialog.conversationId }

    /// The group's name, or the other user's name or ID. It is empty for saved messages.
    public var title: String {
        if let name = dialog.info?.name, !name.isEmpty { return name }
        return peer?.displayName ?? dialog.peer
    }

    /// The number of unread messages, up to 9,999.
    public var unread: Int { dialog.state?.unread ?? 0 }

    /// The number of unread messages that mention the user.
    public var mentions: Int { dialog.state?.mentions ?? 0 }

    /// Whether the chat is end-to-end encrypted. Reading and sending its messages needs ``KithOptions/encryption``.
    public var encrypted: Bool { dialog.info?.encrypted ?? false }

    /// Whether the chat is a message request, for ``KithClient/accept(_:)`` or ``KithClient/decline(_:)``.
    public var isRequest: Bool { dialog.side == .asked }

    /// The chat's ID in your app, such as `booking:1042`, or empty.
    public var externalId: String { dialog.info?.details?.externalId ?? "" }

    /// The kind of chat in your app, such as `booking`, or empty. Only your backend can set it.
    public var customType: String { dialog.info?.details?.customType ?? "" }

    /// Your app's data for the chat, or empty.
    public var metadata: String { dialog.info?.details?.metadata ?? "" }
}

/// Whether the server has accepted a message or another outbox item.
public enum MessageStatus: Sendable {
    case pending, sent, failed
}

/// The progress of the user's own message. It stays ``sent``, except in a direct chat where both users have read receipts on.
public enum Receipt: Sendable {
    case sent, delivered, read
}

/// A message in a ``Timeline``.
public struct Message: Identifiable, Equatable, Sendable {
    /// A key for a list view, which stays the same when a pending message is sent. For a pending or failed message, it is
    /// also the ID of its ``OutboxItem``.
    public internal(set) var id: String
    public let chatId: UInt64
    /// The message's position in the chat, or nil until it is sent.
    public let seq: UInt64?
    public internal(set) var sender: String
    /// When the message was sent or queued, in Unix milliseconds.
    public let at: Int64
    /// The API's message, which includes the quoted message and the time of the last edit.
    public internal(set) var body: API.MessageSent
    public internal(set) var status = MessageStatus.sent
    /// Why the message failed.
    public internal(set) var error: KithError?
    /// The reactions in order of first use, including the user's queued ones. It is empty in ``Chat/lastMessage``.
    public internal(set) var reactions: [Reaction] = []
    /// Nil unless the message is the user's own, and has been sent.
    public internal(set) var receipt: Receipt?

    /// The content. All of its fields are nil if its type is newer than this SDK.
    public var content: API.Content { body.content ?? API.Content() }

    /// The text or caption. It is empty for other content. For its formatting, use `content.formattedText`.
    public var text: String { content.formattedText.text }

    /// ``at`` as a date.
    public var date: Date { Date(timeIntervalSince1970: Double(at) / 1000) }

    /// Set for a message from another service, which a UI must label. If ``sender`` is empty, show its `authorName`.
    public var imported: API.Imported? { body.imported }

    /// The seq of a message that is known to be sent.
    var sentSeq: UInt64 { seq ?? 0 }

    var event: API.Event { API.Event(type: "MessageSent", seq: sentSeq, at: at, by: sender, body: .messageSent(body)) }
}

extension Message {
    /// Returns the event's message, or nil if it has none to display.
    init?(_ event: API.Event?, chatId: UInt64) {
        guard let event, case .messageSent(let body) = event.body else { return nil }
        if body.revoked || body.content?.isQuiet == true { return nil }
        self.init(id: "\(chatId):\(event.seq)", chatId: chatId, seq: event.seq, sender: event.by, at: event.at, body: body)
    }
}

/// A live event or signal.
public struct KithEvent: Sendable {
    /// The chat or thread, or nil if the event is about the user.
    public let chatId: UInt64?
    public let event: API.Event

    /// The name of the body's type, such as `MessageSent`.
    public var type: String { event.type }
    public var body: API.EventBody { event.body }
}

extension API.PersonItem {
    /// The name in the user's contacts, or else the profile's name, the username or the ID.
    public var displayName: String {
        let names = ["\(contactName?.firstName ?? "") \(contactName?.lastName ?? "")", "\(firstName) \(lastName)", username]
        return names.map { $0.trimmingCharacters(in: .whitespaces) }.first { !$0.isEmpty } ?? userId
    }
}
