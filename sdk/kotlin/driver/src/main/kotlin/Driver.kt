package kith.conformance

import com.google.gson.Gson
import com.google.gson.JsonObject
import com.google.gson.JsonParser
import java.io.File
import java.io.IOException
import java.net.URI
import java.util.concurrent.ConcurrentHashMap
import java.util.concurrent.CopyOnWriteArrayList
import kith.api.v1.Api
import kith.api.v1.ChangeGroupRequest
import kith.api.v1.CreateGroupRequest
import kith.api.v1.SignInMethodsRequest
import kith.api.v1.ThreadItem
import kith.sdk.Encryption
import kith.sdk.KithAuth
import kith.sdk.KithClient
import kith.sdk.KithError
import kith.sdk.KithOptions
import kith.sdk.Message
import kith.sdk.SqliteStorage
import kith.sdk.Storage
import kith.sdk.Timeline
import kotlin.system.exitProcess
import kotlin.time.Duration.Companion.milliseconds
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking

private val gson = Gson()

/** The driver protocol's name for each value of [ThreadItem.Following]. */
private val followingNames = listOf("none", "followed", "muted")

/** Implements the driver protocol of sdk/conformance/README.md. */
fun main() {
    var session = Session()
    for (line in System.`in`.bufferedReader().lineSequence()) {
        val command = JsonParser.parseString(line).asJsonObject
        val reply = try {
            "ok" to (runBlocking { session.run(command) } as? Map<*, *> ?: emptyMap<String, Any>())
        } catch (e: KithError) {
            "error" to describe(e)
        } catch (e: Exception) {
            "error" to mapOf("code" to "untyped", "message" to e.stackTraceToString())
        }
        if (command.text("op") == "close") session = Session()
        write(reply)
    }
    exitProcess(0)
}

private class FaultyStorage(private val real: Storage) : Storage by real {
    @Volatile
    var full = false

    override fun write(changes: Map<String, ByteArray?>) = if (full) throw IOException("the disk is full") else real.write(changes)

    fun keysContaining(text: String) = read("").filterValues { text in String(it) }.keys
}

/** The state from one `open` to the next `close`. */
private class Session {
    private lateinit var client: KithClient
    private lateinit var storage: FaultyStorage

    // Unconfined collectors see every value, so the runner also checks states that last only a moment.
    private val collectors = SupervisorJob()
    private val scope = CoroutineScope(collectors + Dispatchers.Unconfined)
    private val timelines = HashMap<Long, Pair<Timeline, Job>>()
    private val online = ConcurrentHashMap<String, Boolean>()
    private val errors = CopyOnWriteArrayList<KithError>()
    private val events = ConcurrentHashMap.newKeySet<String>()

    @Volatile
    private var threads = emptyList<ThreadItem>()

    suspend fun run(command: JsonObject): Any? = with(command) {
        val chat = number("chat")
        when (text("op")) {
            "open" -> open(command)
            "close" -> close()
            "sign_out" -> client.signOut()
            "reconnect" -> client.reconnect()
            "set_foreground" -> client.setForeground(flag("foreground"))
            "state" -> state()
            "open_direct" -> mapOf("chat" to client.openDirect(text("user")))
            "watch" -> watch(chat, number("tail").toInt())
            "unwatch" -> unwatch(chat)
            "open_thread" -> mapOf("chat" to client.openThread(chat, number("seq")))
            "watch_threads" -> scope.launch { client.watchThreads(chat).collect { threads = it } }
            "follow_thread" -> client.setThreadFollowing(chat, number("seq"), ThreadItem.Following.forNumber(followingNames.indexOf(text("following"))))
            "load_older" -> timeline(chat).loadOlder()
            "mark_read" -> timeline(chat).markRead()
            "stop_stream" -> timeline(chat).stopStream(number("seq"))
            "send" -> mapOf("id" to client.send(chat, text("text"), replyTo = number("seq").takeIf { it != 0L }))
            "send_file" -> mapOf("id" to client.sendFile(chat, File(text("path")), "application/octet-stream"))
            "download" -> client.download(timeline(chat).messages.value.single { it.seq == number("seq") }, File(text("path")))
            "edit" -> client.edit(chat, number("seq"), text("text"))
            "delete" -> client.delete(chat, number("seq"))
            "react" -> client.react(chat, number("seq"), getAsJsonArray("emoji")?.map { it.asString }.orEmpty())
            "accept" -> client.accept(chat)
            "decline" -> client.decline(chat)
            "enqueue" ->
                client.outbox.enqueue(Api.Groups.change(), ChangeGroupRequest.newBuilder().setConversationId(chat).setName(text("name")).build())
            "retry" -> client.outbox.retry(text("id"))
            "discard" -> client.outbox.discard(text("id"))
            "flush" -> client.outbox.flush()
            "typing" -> client.sendTyping(chat)
            "watch_user" -> scope.launch { client.watchUser(text("user")).collect { online[it.userId] = it.presence.online } }
            "register_push" -> client.registerPush(text("token"))
            "create_group" -> {
                val request = CreateGroupRequest.newBuilder().setName(text("name")).setEncrypted(flag("encrypted"))
                mapOf("chat" to client.call(Api.Groups.create(), request.build()).conversationId)
            }
            "engine" -> client.encryption.run(text("method"), getAsJsonObject("request") ?: JsonObject())
            "sign_in_methods" ->
                mapOf("password_sign_up" to client.call(Api.SignIn.methods(), SignInMethodsRequest.getDefaultInstance()).passwordSignUp)
            "storage_full" -> storage.apply { full = command.flag("full") }
            "stored" -> mapOf("count" to storage.keysContaining(text("text")).size)
            else -> error("unknown op")
        }
    }

    private suspend fun open(command: JsonObject) {
        val url = command.text("url")
        storage = FaultyStorage(SqliteStorage(File(command.text("dir"), "kith.db")))
        val corrupt = command.text("corrupt")
        if (corrupt.isNotEmpty()) storage.write(storage.keysContaining(corrupt).associateWith { "{corrupt".toByteArray() })
        val auth = command.getAsJsonObject("sign_in")?.let {
            KithAuth(url, storage).apply { if (it.has("name")) signIn(it.text("name"), it.text("password")) }
        }
        val getToken = command.text("token_url").ifEmpty { null }?.let { suspend { URI(it).toURL().readText() } }
        val offset = command.number("clock_offset_ms")
        val defaults = KithOptions().takeIf { command.flag("default_backoff") }
        val options = KithOptions(
            clock = { System.currentTimeMillis() + offset },
            minBackoff = defaults?.minBackoff ?: 10.milliseconds,
            maxBackoff = defaults?.maxBackoff ?: 200.milliseconds,
            encryption = if (command.flag("encryption")) Encryption(File(command.text("dir"), "encryption")) else null,
            onError = { errors += it },
        )
        val userId = command.text("user_id").ifEmpty { null }
        client = KithClient.open(url, storage, command.text("token").ifEmpty { null }, getToken, auth, options, userId, command.flag("stay_connected"))
        scope.launch { client.events.collect { event -> event.body?.let { events += it.javaClass.simpleName } } }
    }

    private suspend fun close() {
        collectors.cancelAndJoin()
        if (::client.isInitialized) client.close() else if (::storage.isInitialized) storage.close()
    }

    private fun timeline(chat: Long) = timelines.getValue(chat).first

    private suspend fun watch(chat: Long, tail: Int) {
        unwatch(chat)
        val timeline = client.timeline(chat)
        timelines[chat] = timeline to scope.launch {
            timeline.messages.collect { write("timeline" to chat, "messages" to it.takeLast(tail).map(::describe)) }
        }
    }

    private suspend fun unwatch(chat: Long) {
        val (timeline, collector) = timelines.remove(chat) ?: return
        timeline.close()
        collector.cancelAndJoin()
    }

    private fun state() = mapOf(
        "status" to client.status.value.name.lowercase(),
        "user_id" to client.userId,
        "outbox" to client.outbox.items.value.map {
            mapOf("id" to it.id, "status" to it.status.name.lowercase(), "error" to it.error?.let(::describe))
        },
        "has_unavailable_chats" to client.hasUnavailableChats.value,
        "unread_count" to client.unreadCount.value,
        "chats" to client.chats.value.map {
            mapOf("id" to it.id, "title" to it.title, "unread" to it.unread, "last_text" to it.lastMessage?.text, "encrypted" to it.encrypted)
        },
        "requests" to client.chats.value.filter { it.isRequest }.map { it.id },
        "timelines" to timelines.keys.associateWith {
            timeline(it).run {
                mapOf(
                    "has_older" to hasOlder.value,
                    "typing" to typing.value.toList(),
                    "messages" to messages.value.map(::describe),
                    "streams" to streams.value.map { s -> mapOf("id" to s.id, "author" to s.author, "text" to s.text, "can_stop" to s.canStop) },
                )
            }
        },
        "threads" to threads.map { mapOf("replies" to it.replies, "unread" to it.unread, "following" to followingNames[it.followingValue]) },
        "encryption" to client.encryption.describe(),
        "online" to online,
        "errors" to errors.map(::describe),
        "events" to events.toList(),
    )
}

private fun describe(message: Message): Map<String, Any?> = message.run {
    mapOf(
        "id" to id, "seq" to seq, "sender" to sender, "text" to text, "status" to status.name.lowercase(), "error" to error?.let { describe(it) },
        "reactions" to reactions.map { mapOf("emoji" to it.emoji, "count" to it.count, "mine" to it.mine) },
        "receipt" to receipt?.name?.lowercase(),
    )
}

private fun describe(error: KithError): Map<String, Any?> = error.run {
    mapOf("code" to code, "reason" to reason, "params" to params, "retryable" to retryable, "message" to message)
}

internal fun JsonObject.text(name: String) = get(name)?.asString.orEmpty()

private fun JsonObject.flag(name: String) = get(name)?.asBoolean == true

internal fun JsonObject.number(name: String) = get(name)?.asLong ?: 0

private fun write(vararg fields: Pair<String, Any>) = System.out.write((gson.toJson(fields.toMap()) + "\n").toByteArray())
