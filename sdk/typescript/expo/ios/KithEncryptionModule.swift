import CKithEngine
import ExpoModulesCore

/// Implements `EngineModule` of @kith/sdk/react-native/encryption. All functions run on one background queue.
public class KithEncryptionModule: Module {
    private let queue = DispatchQueue(label: "kith.encryption")
    private let stores = Stores()
    private var engines = Set<UInt>()

    public func definition() -> ModuleDefinition {
        Name("KithEncryption")

        AsyncFunction("createEngine") { () -> UInt in
            self.engines.insert(kith_engine_new()).memberAfterInsert
        }.runOnQueue(queue)

        AsyncFunction("exchange") { (engine: UInt, input: String) -> String in
            try exchange(engine, input)
        }.runOnQueue(queue)

        AsyncFunction("closeEngine") { (engine: UInt) in
            self.engines.remove(engine)
            kith_engine_close(engine)
        }.runOnQueue(queue)

        AsyncFunction("createStore") { (store: String) -> String in
            try self.stores.create(store)
        }.runOnQueue(queue)

        AsyncFunction("deleteStore") { (store: String) in
            try self.stores.delete(store)
        }.runOnQueue(queue)

        AsyncFunction("fileSize") { (store: String, name: String) -> Int in
            try self.stores.size(store, name)
        }.runOnQueue(queue)

        AsyncFunction("readFile") { (store: String, name: String, offset: Int, size: Int) -> String in
            try self.stores.read(store, name, offset: offset, size: size).base64EncodedString()
        }.runOnQueue(queue)

        AsyncFunction("appendFile") { (store: String, name: String, base64: String) in
            guard let data = Data(base64Encoded: base64) else { throw CocoaError(.formatting) }
            try self.stores.append(store, name, data)
        }.runOnQueue(queue)

        AsyncFunction("deleteFile") { (store: String, name: String) in
            try self.stores.deleteFile(store, name)
        }.runOnQueue(queue)

        // A reload of the JavaScript closes no engine.
        OnDestroy {
            self.queue.sync { self.engines.forEach(kith_engine_close) }
        }
    }
}

private func exchange(_ engine: UInt, _ input: String) throws -> String {
    var bytes = Array(input.utf8)
    let count = Int32(clamping: bytes.count)
    var size: Int32 = 0
    guard let outputs = kith_engine_exchange(engine, &bytes, count, &size) else {
        throw Exception(name: "EngineClosed", description: "the engine is closed")
    }
    defer { kith_engine_free(outputs) }
    return String(decoding: UnsafeRawBufferPointer(start: outputs, count: Int(size)), as: UTF8.self)
}
