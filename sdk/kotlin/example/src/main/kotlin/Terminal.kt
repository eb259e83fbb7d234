// A terminal chat app with files, history, typing indicators and offline sending.
package example

import java.io.File
import kith.sdk.*
import kotlin.system.exitProcess
import kotlinx.coroutines.*

private const val HELP = "Type a message, or /chats, /older, /file PATH, /retry or /flush. Press Ctrl-D to quit."

fun main(args: Array<String>): Unit = runBlocking {
    if (args.size != 3) return@runBlocking println("Usage: example.TerminalKt URL TOKEN PEER")
    val (url, token, peer) = args
    val options = KithOptions(onError = { println("Error: ${it.message}") })
    val kith = KithClient.open(url, SqliteStorage(File("kith.db")), token, options = options)
    try {
        val timeline = kith.timeline(kith.openDirect(peer))
        println(HELP)
        launch { kith.status.collect { println("Status: $it") } }
        launch { timeline.typing.collect { if (it.isNotEmpty()) println("$peer is typing…") } }
        launch { printChanges(timeline) }
        while (true) {
            val line = withContext(Dispatchers.IO) { readlnOrNull() } ?: break
            printErrors { execute(kith, timeline, line) }
        }
    } finally {
        coroutineContext.cancelChildren()
        kith.close()
    }
    exitProcess(0) // OkHttp's idle threads would delay the exit by a minute.
}

private suspend fun execute(kith: KithClient, timeline: Timeline, line: String) {
    when (line.substringBefore(' ')) {
        "/chats" -> for (chat in kith.chats.value) println("${chat.title}: ${chat.unread} unread")
        "/older" -> timeline.loadOlder()
        "/file" -> kith.sendFile(timeline.chatId, File(line.substringAfter(' ')))
        "/retry" -> for (item in kith.outbox.items.value) kith.outbox.retry(item.id)
        "/flush" -> kith.outbox.flush()
        else -> if (line.isBlank() || line.startsWith("/")) println(HELP) else kith.send(timeline.chatId, line)
    }
}

private suspend fun printChanges(timeline: Timeline) {
    var shown = emptyMap<String, String>()
    timeline.messages.collect { messages ->
        val lines = messages.associate {
            it.id to "${it.sender}: ${it.text.ifEmpty { it.content.typeCase.name }} [${it.error?.message ?: it.status}]"
        }
        for ((id, line) in lines) if (line != shown[id]) println(line)
        shown = lines
        printErrors { timeline.markRead() }
    }
}

private inline fun printErrors(action: () -> Unit) = try {
    action()
} catch (e: KithError) {
    println("Error: ${e.message}")
}
