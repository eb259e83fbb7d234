package kith.sdk

import kith.api.v1.MessageReactions
import kith.api.v1.ReactionCount

/**
 * The reactions to a message with one emoji.
 *
 * @property count The number of users who reacted, at least 1.
 * @property mine Whether the user is one of them.
 * @property userIds Up to 3 of them. It is empty if the user cannot see the chat's members.
 */
data class Reaction(val emoji: String, val count: Int, val mine: Boolean, val userIds: List<String> = emptyList())

/** Keeps the reactions in a [MessageLog] up to date. Events and history omit them, so stale ones must be fetched. */
internal class LogReactions(private val messages: MutableMap<Long, Message>) {
    private val stale = HashSet<Long>()

    /** The seqs that the running requests will update. */
    private val loading = HashSet<Long>()

    fun isFresh(seq: Long) = seq !in stale && seq !in loading

    fun invalidate(seq: Long) {
        if (seq in messages) stale += seq
    }

    /** Forgets the messages that have left the log. */
    fun prune() {
        stale.retainAll(messages.keys)
    }

    /** Returns the seqs to fetch, newest first. */
    fun staleSeqs(): List<Long> = (stale - loading).sortedDescending()

    fun set(reactions: MessageReactions) = update(reactions.seq) { reactionsOf(reactions.countsList, reactions.mineList) }

    fun setCounts(seq: Long, counts: List<ReactionCount>) {
        update(seq) { reactionsOf(counts, it.myEmojis()) }
        if (seq in loading) invalidate(seq)
    }

    /** Applies the user's reactions once the server has accepted them. */
    fun setMine(seq: Long, emojis: List<String>, me: String) {
        update(seq) { it.withMine(emojis, me) }
        loading -= seq // The response may predate them.
        invalidate(seq)
    }

    /** Replaces the reactions of [seqs] with the result of [fetch]. They stay stale if it throws. */
    suspend fun load(seqs: List<Long>, fetch: suspend () -> List<MessageReactions>) {
        stale -= seqs.toSet()
        loading += seqs
        try {
            val found = fetch().associateBy { it.seq }
            for (seq in seqs.filter(loading::contains)) set(found[seq] ?: MessageReactions.newBuilder().setSeq(seq).build())
        } catch (e: Exception) {
            seqs.forEach(::invalidate)
            throw e
        } finally {
            loading -= seqs.toSet()
        }
    }

    private fun update(seq: Long, change: (List<Reaction>) -> List<Reaction>) {
        val message = messages[seq] ?: return
        val next = change(message.reactions)
        if (next != message.reactions) messages[seq] = message.copy(reactions = next)
    }
}

/** Returns the reactions after the user [me] has replaced their own with [emojis]. It is idempotent. */
internal fun List<Reaction>.withMine(emojis: List<String>, me: String): List<Reaction> {
    val wanted = emojis.associateBy(::emojiKey)
    val existing = map {
        when (emojiKey(it.emoji) in wanted) {
            it.mine -> it
            true -> it.copy(count = it.count + 1, mine = true)
            false -> it.copy(count = it.count - 1, mine = false, userIds = it.userIds - me)
        }
    }
    val added = wanted - map { emojiKey(it.emoji) }.toSet()
    return existing.filter { it.count > 0 } + added.values.map { Reaction(it, 1, true) }
}

internal fun Message.storedReactions(): MessageReactions {
    val counts = reactions.map { ReactionCount.newBuilder().setEmoji(it.emoji).setCount(it.count).addAllUserIds(it.userIds).build() }
    return MessageReactions.newBuilder().setSeq(seq!!).addAllCounts(counts).addAllMine(reactions.myEmojis()).build()
}

private fun reactionsOf(counts: List<ReactionCount>, mine: List<String>) =
    counts.map { Reaction(it.emoji, it.count, emojiKey(it.emoji) in mine.map(::emojiKey), it.userIdsList) }

private fun List<Reaction>.myEmojis() = filter { it.mine }.map { it.emoji }

/** The server ignores variation selectors. */
private fun emojiKey(emoji: String) = emoji.filter { it != '\uFE0E' && it != '\uFE0F' }
