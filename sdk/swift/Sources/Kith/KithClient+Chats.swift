import Foundation

// MARK: Chats and threads

extension KithClient {
    /// Returns the ID of the direct chat with a user, creating it if needed. An existing chat is also found offline.
    public func openDirect(_ userId: String) async throws -> UInt64 {
        let existing = try performNow {
            cache.chats.first { chat in
                let canSend = !chat.isLocal && !chat.isEmptyRequest && !cache.isUnreadable(chat)
                return chat.dialog.peer.exact == userId.exact && chat.info.type == .direct && canSend
            }
        }
        if let existing { return existing.id }
        return try await call(API.Directs.open, API.OpenDirectRequest(userId: userId)).conversationId
    }

    /// Opens the timeline of a chat, or of a thread from ``openThread(_:seq:)``. It starts with the chat's stored messages.
    public func timeline(_ chatId: UInt64) -> Timeline {
        let timeline = Timeline(self, chatId: chatId)
        if status.value == .closed {
            timeline.stop()
        } else {
            timelines.add(timeline)
        }
        return timeline
    }

    /// Accepts a message request. It throws `offline` without a connection.
    public func accept(_ chatId: UInt64) async throws {
        try await call(API.Directs.accept, API.AcceptDirectRequest(conversationId: chatId))
    }

    /// Declines a message request, which removes it from ``chats``. The sender is not told.
    ///
    /// - Throws: The code `offline`, or the reason `not_message_request`.
    public func decline(_ chatId: UInt64) async throws {
        try await call(API.Directs.decline, API.DeclineDirectRequest(conversationId: chatId))
    }

    /// Returns the ID of a message's thread, creating the thread if needed. Use it like a chat's ID, with ``timeline(_:)``
    /// and the methods for messages. It needs a connection.
    ///
    /// - Throws: The reason `thread_not_found` if the message is deleted or hidden, or is not in an unencrypted group or a channel.
    public func openThread(_ chatId: UInt64, seq: UInt64) async throws -> UInt64 {
        try await threads.open(chatId: chatId, seq: seq)
    }

    /// Follows, mutes or unfollows the thread of a message. It needs a connection.
    public func setThreadFollowing(_ chatId: UInt64, seq: UInt64, _ following: API.ThreadItemFollowing) async throws {
        try await call(API.Threads.setFollowing, API.FollowThreadRequest(conversationId: chatId, seq: seq, following: following))
        threads.invalidate(chatId: chatId)
    }

    /// Returns a stream of the latest 50 threads of a group or channel, newest root first, with their reply and unread counts.
    ///
    /// They are not stored offline. In a large chat, they update only while its timeline is open. For older threads, call
    /// `API.Threads.list`.
    public nonisolated func watchThreads(_ chatId: UInt64) -> AsyncStream<[API.ThreadItem]> {
        makeStream { try await self.threads.watch(chatId: chatId, onList: $0) }
    }

    /// Returns a stream of a user's card, which includes their presence, and of each change. It is subscribed until the
    /// iteration ends.
    ///
    /// - Parameter sharedChatId: A group with both users, which may reveal more of the card.
    public nonisolated func watchUser(_ userId: String, sharedChatId: UInt64? = nil) -> AsyncStream<API.PersonItem> {
        makeStream { try await self.presence.watch(userId: userId, sharedChatId: sharedChatId, onCard: $0) }
    }

    /// Shows the other members that the user is typing. Call it on each keystroke: it is throttled, and never fails.
    public nonisolated func sendTyping(_ chatId: UInt64, activity: API.Activity = .unspecified) {
        schedule { $0.presence.sendTyping(chatId: chatId, activity: activity) }
    }
}

// MARK: Messages

extension KithClient {
    /// Queues a message, and returns its ``Message/id`` once it is stored. It does not wait for the server. For more
    /// options, pass an `API.SendRequest` to ``Outbox/enqueue(_:_:)``.
    ///
    /// - Parameter replyTo: The seq of a message to quote.
    /// - Throws: The code `storage`, `outboxFull` or `tooLarge`, or the reason `encryption_required`. Nothing was queued.
    @discardableResult
    public func send(_ chatId: UInt64, text: String, replyTo: UInt64? = nil) throws -> String {
        try send(chatId, content: API.Content(text: API.Text(text: text)), replyTo: replyTo)
    }

    /// Queues a message with any content, such as formatted text or a location.
    @discardableResult
    public func send(_ chatId: UInt64, content: API.Content, replyTo: UInt64? = nil) throws -> String {
        try queueMessage(chatId, content: content, replyTo: replyTo, upload: nil)
    }

    /// Queues an edit of a message's text or caption, and returns the ID of its outbox item. An uncached message needs a connection.
    @discardableResult
    public func edit(_ chatId: UInt64, seq: UInt64, text: String) async throws -> String {
        try plaintextGuard.checkCached(API.Messages.edit.name, chatId: chatId)
        var message = log(of: chatId)?[seq]
        if message == nil {
            let page = try await call(API.Messages.history, API.HistoryRequest(conversationId: chatId, before: seq &+ 1, limit: 1))
            message = Message(page.events.first { $0.seq == seq }, chatId: chatId)
        }
        guard let message else { throw KithError(.notFound, "the message was not found", reason: "message_not_found") }
        return try edit(chatId, seq: seq, content: message.content.withText(text))
    }

    /// Queues an edit of a message's content, and returns the ID of its outbox item.
    @discardableResult
    public func edit(_ chatId: UInt64, seq: UInt64, content: API.Content) throws -> String {
        try outbox.enqueue(API.Messages.edit, API.EditRequest(conversationId: chatId, seq: seq, content: content))
    }

    /// Queues the deletion of a message, for everyone or only for the user, and returns the ID of its outbox item.
    @discardableResult
    public func delete(_ chatId: UInt64, seq: UInt64, forEveryone: Bool = true) throws -> String {
        if forEveryone { return try outbox.enqueue(API.Messages.revoke, API.RevokeRequest(conversationId: chatId, seq: seq)) }
        return try outbox.enqueue(API.Messages.delete, API.DeleteRequest(conversationId: chatId, seqs: [seq]))
    }

    /// Queues a replacement of all the user's reactions to a message, and returns the ID of its outbox item. An empty list
    /// removes them. ``Message/reactions`` changes at once, and changes back if the item fails.
    @discardableResult
    public func react(_ chatId: UInt64, seq: UInt64, emojis: [String]) throws -> String {
        try outbox.enqueue(API.Reactions.react, API.ReactRequest(conversationId: chatId, seq: seq, emoji: emojis))
    }

    private func queueMessage(_ chatId: UInt64, content: API.Content, replyTo: UInt64?, upload: StoredUpload?) throws -> String {
        let request = API.SendRequest(conversationId: chatId, content: content, reply: replyTo.map { API.Reply(seq: $0) })
        presence.resetTyping(chatId: chatId)
        return try performNow { try commands.add(API.Messages.send, request, upload: upload) }
    }
}

// MARK: Files

extension KithClient {
    private static let imageTypes = ["image/jpeg", "image/png", "image/gif", "image/webp"]

    /// Queues a file like ``send(_:text:replyTo:)``. Later messages in the chat wait for it.
    ///
    /// The upload resumes after a lost connection or a restart, so keep the file unchanged until the message is sent.
    /// Copy a file from a picker into your app's container first, because access to the original ends.
    ///
    /// - Parameters:
    ///   - mime: JPEG, PNG, GIF and WebP files are sent as images, and others as documents.
    ///   - original: Sends the file as a document without removing its metadata, including its location.
    @discardableResult
    public func sendFile(_ chatId: UInt64, file: URL, mime: String = "", caption: String = "", original: Bool = false) throws -> String {
        let content =
            if Self.imageTypes.contains(mime) && !original {
                API.Content(image: API.Image(caption: caption))
            } else {
                API.Content(file: API.File(name: file.lastPathComponent, caption: caption))
            }
        return try queueMessage(chatId, content: content, replyTo: nil, upload: StoredUpload(file: file, mime: mime, original: original))
    }

    /// Queues a file as the media of `content`, which is an image, a video, a voice message or a document.
    @discardableResult
    public func sendFile(_ chatId: UInt64, file: URL, content: API.Content, replyTo: UInt64? = nil) throws -> String {
        let upload = try StoredUpload(file: file, mime: "", original: false)
        return try queueMessage(chatId, content: content.withMedia(API.Media()), replyTo: replyTo, upload: upload)
    }

    /// Uploads a file, and returns its ref for an album or a profile photo. After a failure or a restart, call it with the
    /// same file to resume. The file is never end-to-end encrypted.
    ///
    /// - Parameter onProgress: Receives fractions from 0 to 1. It must not block.
    public func upload(
        _ file: URL, mime: String = "", original: Bool = false, onProgress: @escaping @Sendable (Double) -> Void = { _ in }
    ) async throws -> String {
        let upload = try StoredUpload(file: file, mime: mime, original: original)
        return try await perform { try await self.transfers.upload(upload, onProgress: onProgress) }
    }

    /// Downloads a sent message's file.
    ///
    /// - Parameter size: `small` or `medium` for an image's thumbnail.
    public func download(_ message: Message, to destination: URL, size: String? = nil) async throws {
        guard let seq = message.seq, !message.content.fileRef.isEmpty else { throw KithError(.invalid, "the message is not a sent file") }
        var query = ["conversation_id": String(message.chatId), "seq": String(seq)]
        query["size"] = size
        try await download(ref: message.content.fileRef, to: destination, query: query)
    }

    /// Downloads a file. A failed download leaves a `.part` file next to `destination`, from which the next call resumes.
    ///
    /// - Parameter query: Tells the server where the user saw the file, such as `user_id` for a profile photo.
    public func download(ref: String, to destination: URL, query: [String: String] = [:]) async throws {
        try await perform { try await self.transfers.download(ref: ref, query: query, to: destination) }
    }
}
