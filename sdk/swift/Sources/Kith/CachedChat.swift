/// A chat as it is stored.
struct StoredChat: Codable {
    var synced: API.SyncedDialog
    var peer: API.PersonItem?
    var reactions: [UInt64: [Reaction]]
    var staleReactions: [UInt64]
}

/// A chat's list entry and messages. They have separate positions, because a sync's state can be newer than its events.
@KithActor
final class CachedChat {
    /// The server's counts stop here.
    private static let maxUnread = 9999

    let id: UInt64
    private let me: ExactString
    private(set) var dialog: API.DialogItem
    private(set) var log: MessageLog
    var peer: API.PersonItem?

    /// Whether the chat comes from the encryption engine, because the server does not list it.
    var isLocal = false

    /// The seq of the last message that an incremental sync returned. A new chat has no events, so the log may lack it.
    var lastSynced: UInt64 = 0

    var state: API.DialogState {
        get { dialog.state ?? API.DialogState() }
        set { dialog.state = newValue }
    }

    var info: API.DialogInfo { dialog.info ?? API.DialogInfo() }
    var activeAt: Int64 { state.last?.at ?? dialog.joinedAt }

    /// Whether a stranger has opened the chat without writing. As in `Dialogs.List`, the user does not see it.
    var isEmptyRequest: Bool { dialog.side == .asked && state.last == nil }

    var snapshot: Chat { Chat(dialog: dialog, peer: peer, lastMessage: lastMessage.map(withReceipt)) }

    private var lastMessage: Message? { Message(state.last, chatId: id) }

    /// The seq to report as delivered. A full sync does not count, because it would take a request for each chat.
    var unreportedDelivery: UInt64? {
        guard info.type == .direct, dialog.side != .asked else { return nil }
        let seq = max(lastSynced, log.messages.last?.seq ?? 0)
        return seq > max(state.delivered, state.read) ? seq : nil
    }

    init(_ synced: API.SyncedDialog, me: String) {
        dialog = synced.dialog ?? API.DialogItem()
        id = dialog.conversationId
        self.me = me.exact
        log = MessageLog(chatId: id, through: synced.start)
        applyEvents(of: synced)
    }

    convenience init(_ stored: StoredChat, me: String) {
        self.init(stored.synced, me: me)
        log.hasOlder = stored.synced.more
        peer = stored.peer
        for (seq, reactions) in stored.reactions {
            log.update(seq) { $0.reactions = reactions }
        }
        for seq in stored.staleReactions {
            log.invalidateReactions(seq)
        }
    }

    /// Returns the stored form, with up to `limit` of the latest messages.
    func stored(limit: Int) -> StoredChat {
        // Posts are not stored, because a reader can lose access to them without an event.
        let hasPosts = info.type == .tribe || info.type == .page
        let messages = log.messages.suffix(hasPosts ? 0 : limit)
        let more = log.hasOlder || messages.count < log.messages.count
        return StoredChat(
            synced: API.SyncedDialog(dialog: dialog, events: messages.map(\.event), more: more, through: log.through),
            peer: peer,
            reactions: Dictionary(uniqueKeysWithValues: messages.filter { !$0.reactions.isEmpty }.map { ($0.sentSeq, $0.reactions) }),
            staleReactions: messages.map(\.sentSeq).filter { !log.reactions.isFresh($0) })
    }

    /// The stored form without any message or draft.
    var storedWithoutContent: StoredChat {
        var dialog = dialog
        dialog.state?.last = nil
        dialog.settings?.draft = nil
        let synced = API.SyncedDialog(dialog: dialog, more: log.through > 0, through: log.through)
        return StoredChat(synced: synced, peer: peer, reactions: [:], staleReactions: [])
    }

    /// Drops the messages in memory. An open timeline loads them again.
    func reload(through: UInt64? = nil) {
        log = MessageLog(chatId: id, through: through ?? log.through)
    }

    /// Replaces the last message and the draft, which the server cannot read in an encrypted chat.
    func applyDecrypted(_ update: EngineOutput.ChatUpdate) {
        var settings = dialog.settings ?? API.DialogSettings()
        settings.draft = update.draft
        dialog.settings = settings
        dialog.info?.encrypted = update.removed != true
        state.last = update.last
    }

    func withReceipt(_ message: Message) -> Message {
        guard let seq = message.seq, message.sender.exact == me else { return message }
        let state = state
        var result = message
        result.receipt = if seq <= state.peerRead { .read } else if seq <= state.peerDelivered { .delivered } else { .sent }
        return result
    }

    func applySync(_ synced: API.SyncedDialog) {
        let read = state.read
        dialog = synced.dialog ?? dialog
        if synced.reset || (synced.more && synced.start > log.through) {
            log = MessageLog(chatId: id, through: synced.start)
        }
        applyEvents(of: synced)
        if !synced.hidden.isEmpty { log.apply(deletion(where: Set(synced.hidden).contains)) }
        markRead(read)  // The marker may still be in the outbox.
    }

    /// Applies a live event. It returns false if a sync must supply the event, because it is incomplete or follows a gap.
    func applyLive(_ event: API.Event) -> Bool {
        guard isComplete(event) else { return event.seq <= log.through }
        if event.previousSeq <= log.through { log.apply(event) }
        if event.previousSeq <= state.head && state.head < event.seq {
            state.head = event.seq
            if case .messageSent = event.body { countMessage(event) }
            if let change = event.change { changeLastMessage(change) }
        }
        return min(log.through, state.head) >= event.seq
    }

    func markRead(_ seq: UInt64) {
        var next = state
        guard seq > next.read else { return }
        next.read = seq
        // If some later messages are not cached, the next sync corrects the count.
        if seq >= next.last?.seq ?? 0 {
            next.unread = 0
        } else if log.start <= seq && log.through >= next.head {
            next.unread = log.messages(after: seq).filter { $0.sentSeq <= next.head && canBeUnread($0) }.count
        }
        next.mentions = min(next.mentions, next.unread)
        state = next
    }

    /// Deletes the disappearing messages that are due, and returns whether there were any.
    func expire(now: Int64) -> Bool {
        var due: Set<UInt64> = []
        for message in log.messages + [lastMessage].compactMap({ $0 }) {
            let isDue = { (seconds: Int) in seconds > 0 && seconds <= (now - message.at) / 1000 }
            if isDue(message.body.autoDeleteSeconds) { due.insert(message.sentSeq) }
            // A quoted message is older than its reply.
            if isDue(message.body.replied?.autoDeleteSeconds ?? 0) { due.insert(message.body.replyTo) }
        }
        if due.isEmpty { return false }
        let change = deletion(where: due.contains)
        log.apply(change)
        changeLastMessage(change)
        return true
    }

    private func applyEvents(of synced: API.SyncedDialog) {
        for event in synced.events {
            log.apply(event)
        }
        log.advance(to: synced.through)
    }

    private func countMessage(_ event: API.Event) {
        var next = state
        defer { state = next }
        // If the user's message marks others as read, the server sends ReadMoved instead.
        if event.by.exact == me && next.unread == 0 { next.read = event.seq }
        guard let message = Message(event, chatId: id) else { return }
        next.last = event
        next.deleted = false
        if message.sender.exact == me {
            if info.slowModeSeconds > 0 { next.slowModeUntil = event.at + Int64(info.slowModeSeconds) * 1000 }
            if next.requestMessagesLeft > 0 { next.requestMessagesLeft -= 1 }
        }
        if event.seq > next.read && canBeUnread(message) {
            next.unread = min(next.unread + 1, Self.maxUnread)
            if mentionsMe(message) { next.mentions = min(next.mentions + 1, Self.maxUnread) }
        }
    }

    private func changeLastMessage(_ change: Change) {
        guard let old = lastMessage else { return }
        let next = change(old) ?? log.message(before: old.sentSeq)
        state.last = next?.event
    }

    private func canBeUnread(_ message: Message) -> Bool {
        if message.sender.exact == me { return false }
        guard let call = message.content.call else { return true }
        return [.missed, .canceled, .busy].contains(call.outcome)
    }

    private func mentionsMe(_ message: Message) -> Bool {
        let inGroup = info.type == .group
        if inGroup && message.body.repliedBy.exact == me && message.body.generated?.agent != false { return true }
        if message.body.forwarded != nil { return false }
        return message.content.formattedText.entities.contains {
            ($0.type == "mention" && $0.value.exact == me) || (inGroup && $0.type == "mention_all")
        }
    }

    /// Live events omit the parts that any member may not read.
    private func isComplete(_ event: API.Event) -> Bool {
        switch event.body {
        case .stub: false
        case .messageEdited(let edited): edited.message != nil
        case .messageSent(let sent): sent.replyTo == 0 || sent.replied != nil
        default: true
        }
    }
}

extension API.SyncedDialog {
    /// The seq before the first event.
    fileprivate var start: UInt64 { events.first?.previousSeq ?? through }
}
