/// Keeps plaintext for an encrypted chat on the device. The server would reject it, but only after seeing it. The encryption
/// engine replaces the guard.
@KithActor
final class PlaintextGuard {
    private static let servicesWithoutContent: Set<Substring> = [
        "Calls", "Dialogs", "Directs", "Encryption", "Folders", "Groups", "Modes", "People", "Profiles", "Push", "Receipts",
        "Reports", "Typing",
    ]
    private static let methodsWithoutContent: Set = [
        "Messages.ClearHistory", "Messages.Delete", "Messages.History", "Messages.Revoke", "Search.Members",
        "Timers.AutoDelete", "Timers.SetAutoDelete",
    ]
    private static let roster = APIMethod<JSONValue, JSONValue>("Encryption.Roster")
    private static let refusal = KithError(
        .invalid, "the chat is end-to-end encrypted, and the option encryption is not set", reason: "encryption_required")

    private unowned let client: KithClient

    /// The chats that the server has confirmed as unencrypted before this connection's first sync. It is nil after that sync.
    private var confirmed: Set<UInt64>?

    init(_ client: KithClient) {
        self.client = client
    }

    func onConnected() {
        confirmed = []
    }

    func onSynced() {
        confirmed = nil
    }

    /// Throws if the cache shows that the request must not be sent.
    func checkCached(_ method: String, chatId: UInt64) throws {
        if client.cache[chatId].map(client.cache.isUnreadable) == true && hasContent(method) { throw Self.refusal }
    }

    /// Is like `checkCached`, but asks the server about a chat that this connection has not synced.
    func check(_ method: String, chatId: UInt64) async throws {
        try checkCached(method, chatId: chatId)
        let isKnown = confirmed?.contains(chatId) ?? (client.cache[chatId]?.dialog.info != nil)
        guard client.engine == nil, chatId != 0, !isKnown, hasContent(method) else { return }
        do {
            try await client.callOnce(Self.roster, ["conversation_id": .unsigned(chatId)])
        } catch let error as KithError where error.reason == "chat_not_encrypted" || error.isNoAccess {
            confirmed?.insert(chatId)  // Users can write to some chats without being members, such as comment threads.
            return
        }
        throw Self.refusal
    }

    private func hasContent(_ method: String) -> Bool {
        if method == "Dialogs.SetDraft" { return true }
        return !Self.servicesWithoutContent.contains(method.prefix { $0 != "." }) && !Self.methodsWithoutContent.contains(method)
    }
}
