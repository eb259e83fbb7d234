package kith.sdk

import kith.api.v1.AnswerChanged
import kith.api.v1.AnswerChunk
import kith.api.v1.AnswerEnded
import kith.api.v1.AnswerPending
import kith.api.v1.AnswerTextRequest
import kith.api.v1.Api
import kith.api.v1.Conversation
import kith.api.v1.OpenAnswerItem
import kith.api.v1.OpenAnswersRequest
import kith.api.v1.TextEntity
import kith.api.v1.ToolCall
import kotlin.time.Duration.Companion.milliseconds
import kotlinx.coroutines.Job
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.launch

/**
 * A message that is still being written. Label it as AI-generated.
 *
 * @property writer `WRITER_UNSPECIFIED` for an assistant. The text is Markdown, except that a bot's has [entities].
 * @property author The writer's user ID. It is empty in a channel without signatures.
 * @property replyTo The seq of the message that is being answered.
 * @property asker The only user who can confirm a tool call, or empty.
 * @property text The text so far. It starts over if the writer does.
 */
data class Stream(
    val id: Long,
    val writer: OpenAnswerItem.Writer,
    val author: String,
    val replyTo: Long?,
    val asker: String,
    val text: String,
    val entities: List<TextEntity>,
    val canStop: Boolean,
    val toolCalls: List<ToolCall>,
)

/**
 * What has arrived of a stream.
 *
 * @property length What the server is known to have. If it exceeds the length of [text], the rest must be fetched.
 * @property isUnconfirmed Set after a reconnect, because a restarted server may have lost the text.
 */
private data class StreamText(
    val attempt: Int = 0,
    val text: String = "",
    val entities: List<TextEntity> = emptyList(),
    val length: Int = 0,
    val isUnconfirmed: Boolean = false,
) {
    /** Applies a chunk or a fetched piece. */
    fun with(attempt: Int, offset: Int, piece: String = "", entities: List<TextEntity> = emptyList(), more: Boolean = false): StreamText {
        val end = offset + piece.length
        val startsOver = attempt > this.attempt || (isUnconfirmed && (attempt < this.attempt || end < text.length))
        val base = if (startsOver) StreamText(attempt) else this
        if (attempt < base.attempt) return this
        val next = base.copy(length = maxOf(base.length, if (more) end + 1 else end), isUnconfirmed = false)
        if (offset > base.text.length || end <= base.text.length) return next
        return next.copy(text = base.text.take(offset) + piece, entities = entities.ifEmpty { base.entities })
    }
}

/** Follows the streams of a timeline. Their text arrives in signals, which can be lost, so missing text is fetched. */
internal class Streams(private val client: KithClient, private val chatId: Long) {
    val state = MutableStateFlow(emptyList<Stream>())
    private var items = emptyList<OpenAnswerItem>()

    /** It also has the chunks of unlisted streams, while a list that may include them is awaited. */
    private val texts = HashMap<Long, StreamText>()

    /** While a list is being fetched, the streams that have ended meanwhile, with the seqs of their AnswerEnded. */
    private var ended: HashMap<Long, Long>? = null

    /** The messages up to this seq belong to no listed stream. */
    private var settled = 0L
    private var isStale = true
    private var fetching: Job? = null

    private val isSupported: Boolean
        get() = client.threads[chatId] != null || client.cache[chatId]?.dialog?.info?.let { !it.encrypted && it.type in CHAT_TYPES } == true

    fun stop() {
        fetching?.cancel()
    }

    /** Follows the server's state, after events may have been missed. */
    fun invalidate() {
        isStale = true
        for (entry in texts.entries) entry.setValue(entry.value.copy(isUnconfirmed = true))
        fetchIfNeeded()
    }

    fun onEvent(event: KithEvent) {
        when (val body = event.body) {
            is AnswerPending -> isStale = isStale || !isListed(body.question)

            is AnswerChanged -> isStale = true

            is AnswerChunk -> if (isListed(body.question) || isStale || ended != null) {
                texts[body.question] = textOf(body.question).with(body.attempt, body.offset, body.text, body.entitiesList)
                publish()
            }

            is AnswerEnded -> {
                ended?.put(body.question, event.event.seq)
                items = items.filter { it.question != body.question }
                texts -= body.question
                settled = event.event.seq
                client.changed(chatId) // Publishes the change together with the message.
            }
        }
        fetchIfNeeded()
    }

    /** Omits each stream whose message has arrived ahead of its AnswerEnded, so that the two never show together. */
    fun publish() {
        val streams = items.filter { isSupported }.mapTo(ArrayList()) {
            val (_, text, entities) = textOf(it.question)
            Stream(it.question, it.writer, it.author, it.replyTo.takeIf { seq -> seq != 0L }, it.asker, text, entities, it.canStop, it.toolCallsList)
        }
        for (message in client.logOf(chatId)?.takeIf { streams.isNotEmpty() }?.messages?.tailMap(settled + 1)?.values.orEmpty()) {
            val candidates = streams.filter { mayEnd(it, message) }
            val finished = candidates.find { it.text.isNotEmpty() && message.text.startsWith(it.text.take(message.text.length)) }
            (finished ?: candidates.firstOrNull())?.let(streams::remove)
        }
        state.value = streams
        fetchIfNeeded()
    }

    private fun mayEnd(stream: Stream, message: Message): Boolean {
        val isGenerated = message.body.hasGenerated() && message.body.replyTo == (stream.replyTo ?: 0L)
        return (message.seq ?: 0L) > stream.id && message.sender == stream.author && (stream.writer == OpenAnswerItem.Writer.BOT || isGenerated)
    }

    private fun isListed(id: Long) = items.any { it.question == id }

    private fun textOf(id: Long) = texts[id] ?: StreamText()

    private fun gaps() = items.map { it.question }.filter { textOf(it).run { length > text.length } }

    private fun hasWork() = isSupported && (isStale || gaps().isNotEmpty())

    private fun fetchIfNeeded() {
        if (fetching?.isActive != true && hasWork()) fetching = client.scope.launch { catchUp() }
    }

    private suspend fun catchUp() {
        val backoff = Backoff(client.options)
        while (true) {
            client.awaitOnline()
            if (!hasWork()) return
            try {
                if (isStale) fetchList()
                for (id in gaps()) fetchText(id)
                backoff.reset()
                delay(MIN_INTERVAL)
            } catch (_: KithError) {
                backoff.pause()
            }
        }
    }

    private suspend fun fetchList() {
        val head = client.logOf(chatId)?.through ?: 0L
        val endedMeanwhile = HashMap<Long, Long>().also { ended = it }
        isStale = false
        val answers = try {
            client.callOnce(Api.Assistants.openAnswers(), OpenAnswersRequest.newBuilder().setConversationId(chatId).build()).answersList
        } catch (e: KithError) {
            isStale = isStale || e.retryable
            if (e.retryable) throw e else emptyList() // The user has lost access.
        } finally {
            ended = null
        }
        items = answers.filter { it.question !in endedMeanwhile }
        for (item in items) texts[item.question] = textOf(item.question).with(item.attempt, item.length)
        if (!isStale) texts.keys.retainAll(::isListed)
        settled = (endedMeanwhile.values + head).max()
        publish()
    }

    private suspend fun fetchText(id: Long) {
        val before = textOf(id)
        val request = AnswerTextRequest.newBuilder().setConversationId(chatId).setSeq(id).setOffset(before.text.length).build()
        val piece = try {
            client.callOnce(Api.Assistants.text(), request).takeIf { it.attempt != 0 }
        } catch (e: KithError) {
            if (e.retryable) throw e else null
        }
        if (!isListed(id)) return
        val next = piece?.let { textOf(id).with(it.attempt, it.offset, it.text, it.entitiesList, it.more) } ?: textOf(id)
        // If the server has nothing more, the next chunk reopens the gap.
        texts[id] = if (next == before) next.copy(length = next.text.length) else next
        publish()
    }

    private companion object {
        /** Keeps other users' streams from exhausting the rate limit. */
        val MIN_INTERVAL = 250.milliseconds
        val CHAT_TYPES = setOf(Conversation.Type.DIRECT, Conversation.Type.GROUP, Conversation.Type.CHANNEL)
    }
}
