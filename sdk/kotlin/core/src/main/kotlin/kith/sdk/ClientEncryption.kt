package kith.sdk

import com.google.protobuf.MessageLite
import com.google.protobuf.Parser
import kith.engine.v1.AcknowledgeMembersRequest
import kith.engine.v1.BackUpRequest
import kith.engine.v1.BackupResult
import kith.engine.v1.ChatRequest
import kith.engine.v1.ChatStatus
import kith.engine.v1.DeviceLink
import kith.engine.v1.DeviceStatus
import kith.engine.v1.Empty
import kith.engine.v1.LocalSearchRequest
import kith.engine.v1.LocalSearchResponse
import kith.engine.v1.MessageEvidence
import kith.engine.v1.MessageRequest
import kith.engine.v1.RecoveryKeyValue
import kith.engine.v1.SafetyNumber
import kith.engine.v1.UserRequest
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow

/**
 * The end-to-end encryption of a client. Without [KithOptions.encryption], the device is `UNAVAILABLE`, and the methods throw the
 * reason `encryption_unavailable`.
 */
class ClientEncryption internal constructor(private val client: KithClient) {
    /** A first device becomes `READY` by itself. A `LOCKED` one needs [unlock], [requestLink] or [resetIdentity]. */
    val device: StateFlow<DeviceStatus> = (client.engine?.device ?: MutableStateFlow(deviceStatus(DeviceStatus.State.UNAVAILABLE))).asStateFlow()

    /** The status of each encrypted chat, by its ID. Messages stay pending while their chat is `blocked`. */
    val chats: StateFlow<Map<Long, ChatStatus>> = (client.engine?.chats ?: MutableStateFlow(emptyMap())).asStateFlow()

    /** Returns the key that the user's other devices need. It throws the reason `device_locked`. */
    suspend fun recoveryKey(): String = call("RecoveryKey", EMPTY, RecoveryKeyValue.parser()).recoveryKey

    /** Records that the user has saved the recovery key. */
    suspend fun confirmRecoveryKey() = run("ConfirmRecoveryKey", EMPTY)

    /** Links this device to the user's identity. It throws the reason `wrong_recovery_key`. */
    suspend fun unlock(recoveryKey: String) = run("Unlock", RecoveryKeyValue.newBuilder().setRecoveryKey(recoveryKey).build())

    /** Replaces the user's identity and recovery key. Other devices become locked, and backups are deleted. */
    suspend fun resetIdentity() = run("ResetIdentity", EMPTY)

    /** Returns the link that a locked device shows as a QR code, beside its code. The device unlocks once another one approves it. */
    suspend fun requestLink(): DeviceLink = call("RequestLink", EMPTY, DeviceLink.parser())

    /** Gives the recovery key to the device that shows [link]. The user must type its [code]. It throws the reason `invalid_link`. */
    suspend fun approveLink(link: String, code: String) = run("ApproveLink", DeviceLink.newBuilder().setLink(link).setCode(code).build())

    /** Returns the safety number with a user. It throws the reason `peer_has_no_device`. */
    suspend fun safety(userId: String): SafetyNumber = call("Safety", user(userId), SafetyNumber.parser())

    /** Marks an identity as verified or not. It has no effect if the number has changed. */
    suspend fun setVerified(number: SafetyNumber, verified: Boolean) = run("SetVerified", number.toBuilder().setVerified(verified).build())

    /** Accepts a user's changed identity, which resumes sending. */
    suspend fun acceptIdentity(userId: String) = run("AcceptIdentity", user(userId))

    /** Removes the users that the user has been shown from a chat's `newMembers`. */
    suspend fun acknowledgeMembers(chatId: Long, userIds: List<String>) =
        run("AcknowledgeMembers", AcknowledgeMembersRequest.newBuilder().setConversationId(chatId).addAllUserIds(userIds).build())

    /** Turns a chat with `canAllowUnencrypted` into an ordinary chat. Call it only if the user agrees. */
    suspend fun allowUnencrypted(chatId: Long) = run("AllowUnencrypted", ChatRequest.newBuilder().setConversationId(chatId).build())

    /** Invites a user to a secret chat, and returns its ID, which is negative. The chat exists only on this device. */
    suspend fun startSecretChat(userId: String): Long = call("StartSecretChat", user(userId), ChatRequest.parser()).conversationId

    /** Starts the timer of a secret chat's photo or video that expires in less than a minute. */
    suspend fun openMessage(chatId: Long, seq: Long) = run("OpenMessage", message(chatId, seq))

    /** Returns the newest encrypted messages on this device that contain all words of [text]. [limit] can be up to 200. */
    suspend fun search(text: String, chatId: Long? = null, limit: Int = 50): List<Message> {
        val request = LocalSearchRequest.newBuilder().setText(text).setConversationId(chatId ?: 0).setLimit(limit).build()
        return call("Search", request, LocalSearchResponse.parser()).messagesList.mapNotNull { it.message.toMessage(it.conversationId) }
    }

    /** Returns what a report needs to prove a message. */
    suspend fun evidence(chatId: Long, seq: Long): MessageEvidence = call("Evidence", message(chatId, seq), MessageEvidence.parser())

    /** Updates the user's backup, which the server keeps for [days]. 0 means no limit. The default is the last choice, or 90. */
    suspend fun backUp(days: Int? = null): BackupResult =
        call("BackUp", BackUpRequest.newBuilder().also { if (days != null) it.days = days }.build(), BackupResult.parser())

    /** Adds the backup's messages and files to this device. It throws the reason `vault_item_not_found` without a backup. */
    suspend fun restore(): BackupResult = call("Restore", EMPTY, BackupResult.parser())

    private suspend fun run(method: String, request: MessageLite) {
        call(method, request, Empty.parser())
    }

    private suspend fun <T> call(method: String, request: MessageLite, response: Parser<T>): T = client.perform {
        val engine = client.engine ?: throw KithError("unsupported", "the option encryption is not set", "encryption_unavailable")
        client.lifecycle.withConnection {
            client.tryOffline { engine.call(method, request, response) } ?: run {
                client.awaitConnection()
                engine.call(method, request, response)
            }
        }
    }

    private fun user(userId: String) = UserRequest.newBuilder().setUserId(userId).build()

    private fun message(chatId: Long, seq: Long) = MessageRequest.newBuilder().setConversationId(chatId).setSeq(seq).build()

    private companion object {
        val EMPTY: Empty = Empty.getDefaultInstance()
    }
}
