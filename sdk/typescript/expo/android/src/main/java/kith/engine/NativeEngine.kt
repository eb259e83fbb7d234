package kith.engine

/** The JNI functions of sdk/engine/jni.c. */
internal object NativeEngine {
    init {
        System.loadLibrary("kith_engine")
    }

    @JvmStatic
    external fun create(): Long

    /** Returns null if the engine is closed. */
    @JvmStatic
    external fun exchange(engine: Long, input: ByteArray): ByteArray?

    @JvmStatic
    external fun close(engine: Long)
}
