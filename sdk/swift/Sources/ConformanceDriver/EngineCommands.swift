import Kith

/// The requests of the op `engine`.
struct EngineRequest: Decodable {
    var recoveryKey, link, code, userId: String?
    var conversationId: Int64?
    var userIds: [String]?
    var days: Int?
}

func callEngine(_ method: String, _ request: EngineRequest, on encryption: ClientEncryption) async throws -> JSONValue {
    let user = request.userId ?? ""
    switch method {
    case "RecoveryKey": return try await ["recovery_key": .string(encryption.recoveryKey())]
    case "Unlock": try await encryption.unlock(recoveryKey: request.recoveryKey ?? "")
    case "ResetIdentity": try await encryption.resetIdentity()
    case "RequestLink": return try await describe(encryption.requestLink())
    case "ApproveLink": try await encryption.approveLink(request.link ?? "", code: request.code ?? "")
    case "Safety": return try await describe(encryption.safety(user))
    case "AcceptIdentity": try await encryption.acceptIdentity(user)
    case "AcknowledgeMembers":
        try await encryption.acknowledgeMembers(UInt64(bitPattern: request.conversationId ?? 0), userIds: request.userIds ?? [])
    case "StartSecretChat": return try await ["conversation_id": signed(encryption.startSecretChat(user))]
    case "BackUp": return try await describe(encryption.backUp(days: request.days))
    case "Restore": return try await describe(encryption.restore())
    default: throw DriverError(message: "unknown method")
    }
    return [:]
}

func describe(_ encryption: ClientEncryption) -> JSONValue {
    let chats = encryption.chats.value.map { (String(Int64(bitPattern: $0)), describe($1)) }
    return ["device": "\(encryption.device.value.state)", "chats": .object(Dictionary(uniqueKeysWithValues: chats))]
}

private func describe(_ status: ChatStatus) -> JSONValue {
    [
        "blocked": .string(status.blocked),
        "members": .array(status.members.map(JSONValue.string)),
        "new_members": .array(status.newMembers.map(JSONValue.string)),
    ]
}

private func describe(_ link: DeviceLink) -> JSONValue {
    ["link": .string(link.link), "code": .string(link.code)]
}

private func describe(_ safety: SafetyNumber) -> JSONValue {
    ["user_id": .string(safety.userId), "number": .string(safety.number), "verified": .bool(safety.verified), "changed": .bool(safety.changed)]
}

private func describe(_ result: BackupResult) -> JSONValue {
    [
        "messages": number(result.messages),
        "files": number(result.files),
        "damaged_parts": number(result.damagedParts),
        "problem": .string(result.problem),
    ]
}
