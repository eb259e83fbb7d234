package kith.sdk

import java.io.File
import java.io.FileOutputStream
import java.io.IOException
import java.io.RandomAccessFile
import java.nio.file.Files
import java.nio.file.StandardCopyOption
import java.util.UUID
import kith.api.v1.Api
import kith.api.v1.BeginFileRequest
import kith.api.v1.MessageLimitsRequest
import kith.engine.v1.Transfer
import kith.sdk.stored.StoredUpload
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.coroutines.withContext
import okhttp3.HttpUrl
import okhttp3.MediaType.Companion.toMediaType
import okhttp3.Request
import okhttp3.RequestBody.Companion.toRequestBody
import okhttp3.Response

/** Resumable uploads with tus 1.0.0, and resumable downloads with range requests. See docs/files.md. */
internal class Transfers(private val client: KithClient) {
    /** Is held during a probe and the pause after it, so that all uploads share one rate. */
    private val probing = Mutex()

    /** The destinations of the running downloads. Two downloads must not share a partial file. */
    private val destinations = MutableStateFlow(emptySet<File>())

    fun describe(file: File, mime: String, original: Boolean): StoredUpload {
        if (!file.isFile || !file.canRead()) throw KithError(KithError.STORAGE, "the file is missing or unreadable")
        return StoredUpload.newBuilder().setPath(file.absolutePath).setBytes(file.length()).setModifiedAt(file.lastModified())
            .setMime(mime).setOriginal(original).setRequestId(randomId()).build()
    }

    /** Uploads a file outside of the outbox, continuing an unfinished upload of the same file. */
    suspend fun uploadFile(fresh: StoredUpload, onProgress: (Float) -> Unit): String {
        val key = Keys.UPLOAD + digest(fresh.toBuilder().clearRequestId().build().toByteArray())
        val unfinished = client.store.read(Keys.UPLOAD)
        for (other in (unfinished.keys - key).drop(MAX_UNFINISHED - 1)) client.store.defer(other) { null }
        var state = unfinished[key]?.let { StoredUpload.parser().parseRecord(it) } ?: fresh
        val save = { next: StoredUpload ->
            state = next
            client.store.defer(key) { next }
        }
        var progress = 0f
        val ref = retrying({ progress }) {
            upload(state, save) {
                progress = it
                onProgress(it)
            }
        }
        client.store.flush(mapOf(key to null))
        return ref
    }

    /** Makes one attempt to finish an upload, and returns its ref. [save] receives the state for the next attempt. */
    suspend fun upload(upload: StoredUpload, save: (StoredUpload) -> Unit, onProgress: (Float) -> Unit): String {
        val ref = upload.ref.ifEmpty {
            val request = BeginFileRequest.newBuilder().setRequestId(upload.requestId).setName(File(upload.path).name)
                .setBytes(upload.bytes).setMime(upload.mime).setOriginal(upload.original)
            withProbes { client.call(Api.Files.begin(), request.build()) }.ref.also {
                save(upload.toBuilder().setRef(it).build())
                client.store.flush()
            }
        }
        val url = client.http.url("v1/uploads").addPathSegment(ref).build()
        if (!sendChunks(url, upload, isNew = upload.ref.isEmpty(), onProgress)) {
            save(upload.toBuilder().clearRef().setRequestId(randomId()).build())
            throw offline(IOException("the upload has expired, and must start again"))
        }
        onProgress(1f)
        return ref
    }

    /** Uploads or downloads a file of the encryption engine. */
    suspend fun transfer(transfer: Transfer, file: File) {
        val url = client.http.url(transfer.path.removePrefix("/")).build()
        if (!transfer.upload) return fetch(url, file, transfer.maxBytes.takeIf { it > 0 } ?: Long.MAX_VALUE, isDurable = true)
        val upload = describe(file, "", original = true)
        var progress = 0f
        val isComplete = retrying({ progress }) { sendChunks(url, upload, isNew = false) { progress = it } }
        if (!isComplete) throw KithError("not_found", "the upload has expired")
    }

    /** Sends the chunks that the server lacks. It returns false if the upload no longer exists. */
    private suspend fun sendChunks(url: HttpUrl, upload: StoredUpload, isNew: Boolean, onProgress: (Float) -> Unit): Boolean {
        var offset = if (isNew) 0L else withProbes { tus(url, Request.Builder().head()) }
        while (offset != null && offset < upload.bytes) {
            onProgress(offset.toFloat() / upload.bytes)
            val chunk = upload.read(offset, CHUNK_BYTES).toRequestBody("application/offset+octet-stream".toMediaType())
            val request = Request.Builder().header("Upload-Offset", "$offset").patch(chunk)
            offset = withProbes { tus(url, request) }
        }
        return offset != null
    }

    suspend fun download(ref: String, query: Map<String, String>, destination: File) {
        val path = destination.absoluteFile.normalize()
        destinations.first { path !in destinations.value }
        destinations.value += path
        try {
            downloadAlone(ref, query, destination)
        } finally {
            destinations.value -= path
        }
    }

    private suspend fun downloadAlone(ref: String, query: Map<String, String>, destination: File) {
        val url = client.http.url("v1/files").addPathSegment(ref).apply { for ((name, value) in query) addQueryParameter(name, value) }.build()
        val partial = File("${destination.path}.${digest("$url".toByteArray())}.part")
        val engine = client.engine?.takeIf { ref.startsWith(ENCRYPTED_REF) }
        if (engine != null) engine.download(ref, partial) else fetch(url, partial)
        accessStorage { Files.move(partial.toPath(), destination.toPath(), StandardCopyOption.REPLACE_EXISTING) }
    }

    /** Appends to [partial] what it lacks of [url]. */
    private suspend fun fetch(url: HttpUrl, partial: File, maxBytes: Long = Long.MAX_VALUE, isDurable: Boolean = false) = retrying(partial::length) {
        val request = Request.Builder().url(url)
        if (partial.length() > 0) request.header("Range", "bytes=${partial.length()}-")
        client.tokens.withToken { token -> client.http.execute(request, token) { receive(it, partial, maxBytes, isDurable) } }
    }

    private fun receive(response: Response, partial: File, maxBytes: Long, isDurable: Boolean) {
        if (response.code == 416 && partial.delete()) throw offline()
        val input = response.requireSuccess().body!!.byteStream()
        accessStorage { FileOutputStream(partial, response.code == 206) }.use { output ->
            val buffer = ByteArray(DEFAULT_BUFFER_SIZE)
            var size = partial.length()
            while (true) {
                val count = input.read(buffer)
                if (count < 0) break
                size += count
                if (size > maxBytes) throw KithError("too_large", "the file is larger than $maxBytes bytes")
                accessStorage { output.write(buffer, 0, count) }
            }
            if (isDurable) accessStorage { output.fd.sync() }
        }
    }

    /** Probes the socket while [request] is slow. If the network is dead, the socket then stalls, which restarts all transfers. */
    private suspend fun <T> withProbes(request: suspend () -> T): T {
        val probes = client.scope.launch {
            delay(PROBE_DELAY)
            while (true) probing.withLock { probe() }
        }
        try {
            return request()
        } finally {
            probes.cancel()
        }
    }

    private suspend fun probe() {
        try {
            client.callOnce(Api.Messages.limits(), MessageLimitsRequest.getDefaultInstance())
        } catch (_: KithError) {
            // Only silence matters.
        }
        delay(PROBE_INTERVAL)
    }

    /** Sends a tus request, and returns the server's offset, or null if the upload no longer exists. */
    private suspend fun tus(url: HttpUrl, request: Request.Builder): Long? = client.tokens.withToken { token ->
        request.url(url).header("Tus-Resumable", "1.0.0")
        client.http.execute(request, token) {
            when (it.code) {
                404, 410 -> null
                408, 409, 423, 460, 507 -> throw offline(IOException("HTTP status ${it.code}"))
                else -> it.requireSuccess().header("Upload-Offset")?.toLongOrNull() ?: throw offline()
            }
        }
    }

    /** Repeats [attempt] until it succeeds, or fails [MAX_STALLS] times in a row without changing [progress]. */
    private suspend fun <T> retrying(progress: () -> Number, attempt: suspend () -> T): T {
        val backoff = Backoff(client.options)
        var stalls = 0
        while (true) {
            val before = progress()
            try {
                return attempt()
            } catch (e: KithError) {
                stalls = if (progress() == before) stalls + 1 else 0
                if (!e.retryable || stalls == MAX_STALLS) throw e
                if (stalls == 0) backoff.reset()
                backoff.pause()
            }
        }
    }

    private fun digest(bytes: ByteArray) = UUID.nameUUIDFromBytes(bytes).toString()

    private companion object {
        const val CHUNK_BYTES = 1L shl 20
        const val ENCRYPTED_REF = "kith-encrypted-"
        const val MAX_STALLS = 6
        val PROBE_DELAY = 1.seconds
        val PROBE_INTERVAL = 3.seconds

        /** Limits the records of abandoned uploads. */
        const val MAX_UNFINISHED = 100
    }
}

/** Returns up to [size] bytes of the upload's file, unless it has changed. */
internal suspend fun StoredUpload.read(offset: Long, size: Long): ByteArray = withContext(Dispatchers.IO) {
    val file = File(path)
    if (file.length() != bytes || file.lastModified() != modifiedAt) {
        throw KithError(KithError.STORAGE, "the file was changed or deleted before its upload finished")
    }
    accessStorage { file.readRange(offset, size) }
}

/** Returns [size] bytes, or fewer at the end of the file. */
internal fun File.readRange(offset: Long, size: Long): ByteArray = RandomAccessFile(this, "r").use { file ->
    file.seek(offset)
    ByteArray((file.length() - offset).coerceIn(0, size).toInt()).also(file::readFully)
}
