package kith.expo

import android.util.Base64
import expo.modules.kotlin.exception.Exceptions
import expo.modules.kotlin.modules.Module
import expo.modules.kotlin.modules.ModuleDefinition
import java.io.File
import kith.engine.NativeEngine
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.launch

/** Implements `EngineModule` of @kith/sdk/react-native/encryption. All functions run on one background queue. */
class KithEncryptionModule : Module() {
    private val queue = CoroutineScope(SupervisorJob() + Dispatchers.IO.limitedParallelism(1))
    private val engines = mutableSetOf<Long>()

    // System backups omit this directory. A restored ratchet would reuse keys.
    private val stores by lazy {
        val context = appContext.reactContext ?: throw Exceptions.ReactContextLost()
        Stores(File(context.noBackupFilesDir, "kith-encryption"))
    }

    override fun definition() = ModuleDefinition {
        Name("KithEncryption")

        AsyncFunction("createEngine") {
            NativeEngine.create().also(engines::add).toDouble()
        }.runOnQueue(queue)

        AsyncFunction("exchange") { engine: Long, input: String ->
            checkNotNull(NativeEngine.exchange(engine, input.toByteArray())) { "the engine is closed" }.decodeToString()
        }.runOnQueue(queue)

        AsyncFunction("closeEngine") { engine: Long ->
            engines.remove(engine)
            NativeEngine.close(engine)
        }.runOnQueue(queue)

        AsyncFunction("createStore") { store: String ->
            stores.create(store)
        }.runOnQueue(queue)

        AsyncFunction("deleteStore") { store: String ->
            stores.delete(store)
        }.runOnQueue(queue)

        AsyncFunction("fileSize") { store: String, name: String ->
            stores.size(store, name).toDouble()
        }.runOnQueue(queue)

        AsyncFunction("readFile") { store: String, name: String, offset: Long, size: Int ->
            Base64.encodeToString(stores.read(store, name, offset, size), Base64.NO_WRAP)
        }.runOnQueue(queue)

        AsyncFunction("appendFile") { store: String, name: String, data: String ->
            stores.append(store, name, Base64.decode(data, Base64.DEFAULT))
        }.runOnQueue(queue)

        AsyncFunction("deleteFile") { store: String, name: String ->
            stores.deleteFile(store, name)
        }.runOnQueue(queue)

        // A reload of the JavaScript closes no engine.
        OnDestroy {
            queue.launch { engines.forEach(NativeEngine::close) }
        }
    }
}
