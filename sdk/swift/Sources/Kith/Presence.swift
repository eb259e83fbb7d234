/// The user's typing signals, and the cards of watched users.
@KithActor
final class Presence {
    @KithActor
    private final class WatchedUser {
        let changed = Condition()
        var card: API.PersonItem?
        var watchers = 0
    }

    private static let typingInterval = Duration.seconds(3)

    private unowned let client: KithClient
    private var watchedUsers: [ExactString: WatchedUser] = [:]
    private var recentActivity: [UInt64: API.Activity] = [:]

    init(_ client: KithClient) {
        self.client = client
    }

    func sendTyping(chatId: UInt64, activity: API.Activity) {
        guard recentActivity.updateValue(activity, forKey: chatId) != activity else { return }
        client.scope.launch { [self] in
            let request = API.TypeRequest(conversationId: chatId, activity: activity)
            _ = try? await client.callOnce(API.Typing.type, request)
            try await delay(Self.typingInterval)
            if recentActivity[chatId] == activity { resetTyping(chatId: chatId) }
        }
    }

    /// Lets the next keystroke send a signal.
    func resetTyping(chatId: UInt64) {
        recentActivity[chatId] = nil
    }

    /// Passes a user's card and each change to `onCard`, until the task is canceled.
    func watch(userId: String, sharedChatId: UInt64?, onCard: (API.PersonItem) -> Void) async throws {
        let channel = "p:\(userId)"
        let user = watchedUsers[userId.exact] ?? WatchedUser()
        watchedUsers[userId.exact] = user
        user.watchers += 1
        defer {
            user.watchers -= 1
            if user.watchers == 0 {
                watchedUsers[userId.exact] = nil
                client.connection.unwatch(channel)
            }
        }
        client.connection.watch(channel, data: sharedChatId.map { ["conversation_id": .unsigned($0)] }) { [sync = client.sync] frame in
            guard let card: API.PersonItem = try frame.payload() else { return }
            user.card = card
            user.changed.notify()
            sync.updatePeer(card)
        }
        var delivered: API.PersonItem?
        while true {
            try await user.changed.wait { user.card != delivered }
            delivered = user.card
            if let delivered { onCard(delivered) }
        }
    }
}
