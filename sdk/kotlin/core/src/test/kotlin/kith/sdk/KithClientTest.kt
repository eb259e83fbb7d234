package kith.sdk

import java.io.File
import kith.api.v1.*
import kith.sdk.place.*
import kith.sdk.stored.StoredChat
import kotlin.random.Random
import kotlin.test.*
import kotlinx.coroutines.*
import kotlinx.coroutines.flow.first
import org.junit.AfterClass

/** Covers the parts of the client that the conformance suite does not reach. */
class KithClientTest {
    @Test
    fun plaintextForEncryptedChatStaysOnDevice() = test("ann") { client ->
        val chat = client.createGroup(encrypted = true)
        assertEquals("encryption_required", assertFailsWith<KithError> { client.send(chat, "secret") }.reason)
        val draft = SetDraftRequest.newBuilder().setConversationId(chat).setText("secret").build()
        assertEquals("encryption_required", assertFailsWith<KithError> { client.call(Api.Dialogs.setDraft(), draft) }.reason)

        // Before the chat has synced, only the server knows that it is encrypted.
        val unsynced = PlaintextGuard(Cache(client.store, { false }, {}), client.connection)
        assertEquals("encryption_required", assertFailsWith<KithError> { client.perform { unsynced.check("Messages.Send", chat) } }.reason)

        val storage = MemoryStorage()
        KithClient.open("http://127.0.0.1:1", storage, server.token("ann")).apply { send(chat, "secret") }.close()
        test("ann", storage) {
            it.outbox.flush()
            assertEquals("encryption_required", it.outbox.items.value.single().error?.reason) // The server's reason differs.
        }
    }

    @Test
    fun chatFollowsItsMetadataAndCountsByType() = test("mia") { client ->
        val chat = client.createGroup()
        val details = ChatDetails.newBuilder().setMetadata("paid")
        client.call(Api.Groups.change(), ChangeGroupRequest.newBuilder().setConversationId(chat).setDetails(details).build())
        assertEquals("", client.chats.first { it.single().metadata == "paid" }.single().customType)
        assertEquals(emptyMap(), client.unreadCountByType.value)
        test("leo") { leo ->
            leo.send(leo.openDirect("mia"), "Hello")
            leo.outbox.flush()
        }
        assertEquals(mapOf("" to 1), client.unreadCountByType.first { it.isNotEmpty() })
    }

    @Test
    fun uploadResumesAfterRestart() {
        val storage = MemoryStorage()
        val file = File(server.dir, "upload").apply { writeBytes(Random(1).nextBytes(2 shl 20)) }
        test("bob", storage) { client -> assertFailsWith<IllegalStateException> { client.upload(file, original = true) { check(it == 0f) } } }
        test("bob", storage) { client ->
            val progress = ArrayList<Float>()
            val ref = client.upload(file, original = true) { progress += it }
            assertEquals(listOf(0.5f, 1f), progress)

            // A download that cannot replace its destination leaves its partial file.
            val copy = File(server.dir, "copy").apply { resolve("obstacle").mkdirs() }
            assertEquals("storage", assertFailsWith<KithError> { client.download(ref, copy) }.code)
            copy.deleteRecursively()
            server.dir.listFiles()!!.single { it.extension == "part" }.writeBytes(ByteArray(100))
            client.download(ref, copy)
            assertContentEquals(file.readBytes().apply { fill(0, 0, 100) }, copy.readBytes())

            // Overlapping downloads must not share a partial file.
            coroutineScope { repeat(2) { launch { client.download(ref, copy) } } }
            assertContentEquals(file.readBytes(), copy.readBytes())
        }
    }

    @Test
    fun replyKeepsItsIdAndFollowsEditsOfItsQuote() = test("cat") { client ->
        val chat = client.createGroup()
        val messages = client.timeline(chat).messages
        val question = client.send(chat, "Noon?")
        val seq = messages.first { it.firstOrNull()?.seq != null }.single().seq!!
        val answer = client.send(chat, "Yes", replyTo = seq)
        client.edit(chat, seq, "One?")
        client.outbox.flush()
        assertEquals(listOf(question, answer), messages.first { it.last().body.replied.content.text.text == "One?" }.map { it.id })
    }

    @Test
    fun queuedEditAndDeletionShowAtOnce() {
        val storage = MemoryStorage()
        var sent = emptyList<Message>()
        test("ida", storage) { client ->
            val chat = client.createGroup()
            val messages = client.timeline(chat).messages
            client.send(chat, "tpyo")
            client.send(chat, "oops")
            sent = messages.first { list -> list.count { it.seq != null } == 2 }
        }
        runBlocking {
            val (first, second) = sent
            val offline = KithClient.open(server.url, storage, getToken = { awaitCancellation() }, userId = "ida")
            offline.edit(first.chatId, first.seq!!, "typo")
            offline.delete(second.chatId, second.seq!!)
            withTimeout(30_000) { offline.timeline(first.chatId).messages.first { list -> list.map { it.text } == listOf("typo") } }
            offline.close()
        }
    }

    @Test
    fun editingCaptionKeepsFile() = test("gus") { client ->
        val chat = client.createGroup()
        val messages = client.timeline(chat).messages
        client.sendFile(chat, File(server.dir, "notes").apply { writeText("notes") }, caption = "old")
        val sent = messages.first { it.firstOrNull()?.seq != null }.single()
        client.edit(chat, sent.seq!!, "new")
        assertEquals(sent.content.fileRef, messages.first { it.firstOrNull()?.text == "new" }.single().content.fileRef)
    }

    @Test
    fun closingEndsWaitingCalls() = runBlocking {
        val client = KithClient.open("http://127.0.0.1:1", MemoryStorage(), server.token("dan"))
        assertEquals("too_large", assertFailsWith<KithError> { client.send(1, "a".repeat(2 shl 20)) }.code)
        client.send(1, "Hello")
        val flush = async(start = CoroutineStart.UNDISPATCHED) { assertFailsWith<KithError> { client.outbox.flush() } }
        client.close()
        assertEquals("client_closed", flush.await().reason)
    }

    @Test
    fun remoteSignOutErasesLocations() {
        val storage = MemoryStorage()
        test("eve", storage) { client ->
            Proximity.open(client).addPrivatePlace(Fix(52.5, 13.4, 10.0, System.currentTimeMillis()))
            assertNotEquals(emptyMap(), storage.read("place/"))
            runCatching { client.call(Api.Accounts.delete(), DeleteAccountRequest.newBuilder().setUserId("eve").build()) }
            client.status.first { it == Status.SIGNED_OUT }
        }
        assertEquals(emptyMap(), storage.read(""))
    }

    @Test
    fun firstCallWaitsForSlowConnection() = runBlocking {
        val token = server.token("fay")
        val client = KithClient.open(server.url, MemoryStorage(), getToken = { token.also { delay(8500) } }) // TOKEN_WAIT + CONNECT_WAIT is 8 s.
        client.createGroup()
        client.close()
    }

    @Test
    fun messageQueuedBeforeFirstTokenWaitsForExpectedUser() = runBlocking {
        var chat = 0L
        test("hal") { chat = it.createGroup() }
        val storage = MemoryStorage()
        val offline = KithClient.open(server.url, storage, getToken = { awaitCancellation() }, userId = "hal")
        offline.send(chat, "Hello")
        offline.close()
        test("ivy", storage) { assertEquals(emptyList(), it.outbox.items.value) }
        test("hal", storage) { client -> client.chats.first { it.single().lastMessage?.text == "Hello" } }
    }

    @Test
    fun chatStoredByEarlierVersionOpensAndLoadsReactions() {
        val storage = MemoryStorage()
        var chat = 0L
        test("jon", storage) { client ->
            chat = client.createGroup()
            client.send(chat, "Hello")
            client.outbox.flush()
            client.react(chat, client.chats.value.single().lastMessage!!.seq!!, listOf("👍"))
            client.outbox.flush()
            client.chats.first { it.single().dialog.state.run { head > last.seq } }
        }
        val (key, record) = storage.read(Keys.CHAT).entries.single()
        val earlier = SyncResponse.newBuilder().addDialogs(StoredChat.parser().parseRecord(record)!!.synced).build()
        storage.write(mapOf(key to earlier.toRecord()))
        test("jon", storage) { client ->
            assertEquals(1, client.perform { client.cache[chat]!!.log.messages.size })
            client.timeline(chat).messages.first { it.firstOrNull()?.reactions == listOf(Reaction("👍", 1, true, listOf("jon"))) }
        }
    }

    @Test
    fun flushConnectsInBackground() = test("kim") { client ->
        val chat = client.createGroup()
        client.setForeground(false)
        client.status.first { it == Status.CONNECTING }
        client.sendFile(chat, File(server.dir, "report").apply { writeText("report") }, caption = "Done")
        client.outbox.flush()
        assertEquals("Done", client.chats.value.single().lastMessage?.text)
        client.status.first { it == Status.CONNECTING }
    }

    private suspend fun KithClient.createGroup(encrypted: Boolean = false): Long {
        val id = call(Api.Groups.create(), CreateGroupRequest.newBuilder().setName("Club").setEncrypted(encrypted).build()).conversationId
        chats.first { it.isNotEmpty() }
        return id
    }

    private fun test(user: String, storage: Storage = MemoryStorage(), body: suspend (KithClient) -> Unit): Unit = runBlocking {
        val client = KithClient.open(server.url, storage, server.token(user))
        try {
            withTimeout(120_000) {
                client.awaitOnline()
                body(client)
            }
        } finally {
            client.close()
        }
    }

    companion object {
        private val server by lazy { TestServer() }

        @AfterClass
        @JvmStatic
        fun stopServer() = server.close()
    }
}
