package kith.sdk

import java.io.File
import java.nio.file.Files
import java.nio.file.attribute.PosixFilePermissions
import java.util.concurrent.CopyOnWriteArrayList
import kith.api.v1.Api
import kith.api.v1.CreateGroupRequest
import kith.api.v1.JoinRequest
import kith.api.v1.JoinRule
import kith.engine.v1.DeviceStatus
import kotlin.test.AfterTest
import kotlin.test.Test
import kotlin.test.assertContentEquals
import kotlin.test.assertEquals
import kotlin.test.assertFailsWith
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeout
import org.junit.AfterClass

/** Covers the parts of encryption that the conformance suite does not reach. */
class EncryptionTest {
    private val directory = Files.createTempDirectory(server.dir.toPath(), "keys").toFile()
    private val clients = ArrayList<KithClient>()
    private val errors = CopyOnWriteArrayList<KithError>()

    @AfterTest
    fun closeClients() = runBlocking { clients.forEach { it.close() } }

    @Test
    fun storeHasOneClientAtATime() = test {
        val first = open("ann").awaitReady()
        val error = assertFailsWith<KithError> { open("ann") }
        assertEquals("storage" to "store_in_use", error.code to error.reason)
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.listFiles()!!.single().toPath())))

        val recoveryKey = first.encryption.recoveryKey()
        first.close()
        assertEquals(recoveryKey, open("ann").encryption.recoveryKey())
    }

    @Test
    fun wrongKeyFailsEveryCallAndKeepsTheOutbox() = test {
        val storage = MemoryStorage()
        val chat = open("bob", storage).awaitReady().run { createGroup().also { close() } }

        val locked = open("bob", storage, keyByte = 2)
        locked.send(chat, "Later")
        assertEquals("wrong_store_key", assertFailsWith<KithError> { locked.createGroup() }.reason)
        assertEquals("wrong_store_key", assertFailsWith<KithError> { locked.outbox.flush() }.reason)
        assertEquals(listOf("wrong_store_key"), errors.map { it.reason })
        locked.close()

        open("bob", storage).timeline(chat).messages.first { it.singleOrNull()?.status == MessageStatus.SENT }
    }

    @Test
    fun corruptStoreStaysUntilSignOut() = test {
        open("cat").awaitReady().close()
        val database = File(directory.listFiles()!!.single(), "engine.db")
        val garbage = ByteArray(4096) { 7 }
        database.writeBytes(garbage)

        val client = open("cat")
        assertEquals(listOf("store_corrupt"), errors.map { it.reason })
        assertContentEquals(garbage, database.readBytes())
        client.signOut()
        assertEquals(emptyList(), directory.list()!!.toList())
    }

    @Test
    fun previewDecryptsBesideAnOpenClient() = test {
        val dan = open("dan").awaitReady()
        val eve = open("eve").awaitReady()
        val chat = eve.createGroup()
        dan.call(Api.Groups.join(), JoinRequest.newBuilder().setConversationId(chat).build())
        dan.encryption.chats.first { it[chat]?.membersCount == 2 }
        dan.setForeground(false)
        dan.status.first { it == Status.CONNECTING }
        eve.send(chat, "Hello")
        val seq = eve.timeline(chat).messages.first { it.singleOrNull()?.seq != null }.single().seq!!

        val preview = encryption().preview(server.url, tokenOf("dan"), chat, seq)
        assertEquals("eve" to "Hello", preview.sender to preview.text)

        dan.setForeground(true) // The preview has used up no key.
        dan.timeline(chat).messages.first { it.singleOrNull()?.text == "Hello" }
        assertEquals(listOf(seq), dan.encryption.search("hello").map { it.seq })
    }

    private fun encryption(keyByte: Byte = 1) = Encryption(directory, ByteArray(32) { keyByte })

    private suspend fun open(user: String, storage: Storage = MemoryStorage(), keyByte: Byte = 1): KithClient {
        val options = KithOptions(encryption = encryption(keyByte)) { errors += it }
        return KithClient.open(server.url, storage, tokenOf(user), options = options).also { clients += it }
    }

    private suspend fun KithClient.awaitReady() = apply { encryption.device.first { it.state == DeviceStatus.State.READY } }

    private suspend fun KithClient.createGroup(): Long {
        val request = CreateGroupRequest.newBuilder().setName("Board").setEncrypted(true).setJoinRule(JoinRule.OPEN)
        return call(Api.Groups.create(), request.build()).conversationId
    }

    private fun test(body: suspend () -> Unit): Unit = runBlocking { withTimeout(120_000) { body() } }

    companion object {
        private val server by lazy { TestServer() }

        /** A user keeps one token, and so one device. */
        private val tokens = HashMap<String, String>()

        private fun tokenOf(user: String) = tokens.getOrPut(user) { server.token(user) }

        @AfterClass
        @JvmStatic
        fun stopServer() = server.close()
    }
}
