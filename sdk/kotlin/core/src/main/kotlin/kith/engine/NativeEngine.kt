package kith.engine

import java.nio.file.Files
import java.nio.file.StandardCopyOption.REPLACE_EXISTING
import kith.sdk.KithError

/** The JNI functions of sdk/engine/jni.c. Call [load] first. */
internal object NativeEngine {
    private const val LIBRARY = "kith_engine"
    private var isLoaded = false

    @JvmStatic
    external fun create(): Long

    /** Returns null if the engine is closed. */
    @JvmStatic
    external fun exchange(engine: Long, input: ByteArray): ByteArray?

    @JvmStatic
    external fun close(engine: Long)

    /** Loads the library from the APK or `java.library.path`, or else from the JAR of the artifact `kith-engine`. */
    @Synchronized
    fun load() {
        if (isLoaded) return
        try {
            System.loadLibrary(LIBRARY)
        } catch (missing: UnsatisfiedLinkError) {
            runCatching { loadResource(missing) }.onFailure {
                throw KithError("unsupported", "the library kith-engine cannot be loaded: ${it.message}", "encryption_unavailable", cause = it)
            }
        }
        isLoaded = true
    }

    private fun loadResource(missing: UnsatisfiedLinkError) {
        val platform = "${System.getProperty("os.name")}-${System.getProperty("os.arch")}".lowercase().replace("aarch64", "arm64")
        val resource = javaClass.getResourceAsStream("/kith/engine/$platform/lib$LIBRARY.so") ?: throw missing
        val copy = Files.createTempDirectory(LIBRARY).resolve("lib$LIBRARY.so")
        try {
            resource.use { Files.copy(it, copy, REPLACE_EXISTING) }
            System.load("$copy")
        } finally {
            copy.parent.toFile().deleteRecursively()
        }
    }
}
