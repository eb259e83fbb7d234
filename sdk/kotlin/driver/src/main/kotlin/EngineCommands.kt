package kith.conformance

import com.google.gson.JsonObject
import kith.engine.v1.BackupResult
import kith.sdk.ClientEncryption

/** Runs the op `engine`. A result that is not a map is empty. */
internal suspend fun ClientEncryption.run(method: String, request: JsonObject): Any = when (method) {
    "RecoveryKey" -> mapOf("recovery_key" to recoveryKey())
    "Unlock" -> unlock(request.text("recovery_key"))
    "ResetIdentity" -> resetIdentity()
    "RequestLink" -> requestLink().let { mapOf("link" to it.link, "code" to it.code) }
    "ApproveLink" -> approveLink(request.text("link"), request.text("code"))
    "Safety" -> safety(request.text("user_id")).let { mapOf("user_id" to it.userId, "number" to it.number, "verified" to it.verified, "changed" to it.changed) }
    "AcceptIdentity" -> acceptIdentity(request.text("user_id"))
    "AcknowledgeMembers" -> acknowledgeMembers(request.number("conversation_id"), request.getAsJsonArray("user_ids")?.map { it.asString }.orEmpty())
    "StartSecretChat" -> mapOf("conversation_id" to startSecretChat(request.text("user_id")))
    "BackUp" -> describe(backUp(request["days"]?.asInt))
    "Restore" -> describe(restore())
    else -> error("unknown method")
}

internal fun ClientEncryption.describe() = mapOf(
    "device" to device.value.state.name.lowercase(),
    "chats" to chats.value.mapValues { (_, chat) -> mapOf("blocked" to chat.blocked, "members" to chat.membersList, "new_members" to chat.newMembersList) },
)

private fun describe(result: BackupResult) =
    mapOf("messages" to result.messages, "files" to result.files, "damaged_parts" to result.damagedParts, "problem" to result.problem)
