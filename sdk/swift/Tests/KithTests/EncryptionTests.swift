import Foundation
import KithEncryption
import XCTest

@testable import Kith

/// Tests the parts of encryption that the conformance suite does not reach, against the server at `TEST_KITH_URL`.
final class EncryptionTests: XCTestCase {
    /// A new user's installation.
    private struct Device {
        let url: URL
        let token: String
        let directory: URL
        let storage = MemoryStorage()
        let errors = StateStream<[String]>([])

        func encryption(keyByte: UInt8 = 1) -> Encryption {
            Encryption(directory: directory, key: Data(repeating: keyByte, count: 32))
        }

        func folders() throws -> [URL] {
            try FileManager.default.contentsOfDirectory(at: directory, includingPropertiesForKeys: nil)
        }
    }

    func testStoreHasOneClientAtATime() async throws {
        let device = try await signUp()
        let kith = try await openReady(device)
        let error = try await failure { _ = try await open(device) }
        XCTAssertEqual([error.code.rawValue, error.reason], ["storage", "store_in_use"])
        XCTAssertEqual(try FileManager.default.attributesOfItem(atPath: device.folders()[0].path)[.posixPermissions] as? Int, 0o700)

        let recoveryKey = try await kith.encryption.recoveryKey()
        await kith.close()
        let reopened = try await open(device).encryption.recoveryKey()
        XCTAssertEqual(reopened, recoveryKey)
    }

    func testWrongKeyFailsEveryCallAndKeepsTheOutbox() async throws {
        let device = try await signUp()
        let kith = try await openReady(device)
        let chatId = try await createGroup(kith)
        await kith.close()

        let locked = try await open(device, keyByte: 2)
        try await locked.send(chatId, text: "Later")
        let call = try await failure { _ = try await createGroup(locked) }
        let flush = try await failure { try await locked.outbox.flush() }
        XCTAssertEqual([call.reason, flush.reason] + device.errors.value, Array(repeating: "wrong_store_key", count: 3))
        await locked.close()

        _ = try await first(open(device).timeline(chatId).messages) { $0.map(\.status) == [.sent] }
    }

    func testCorruptStoreStaysUntilSignOut() async throws {
        let device = try await signUp()
        try await openReady(device).close()
        let database = try device.folders()[0].appending(path: "engine.db")
        let garbage = Data(repeating: 7, count: 4096)
        try garbage.write(to: database)

        let kith = try await open(device)
        XCTAssertEqual(device.errors.value, ["store_corrupt"])
        XCTAssertEqual(try Data(contentsOf: database), garbage)
        try await kith.signOut()
        XCTAssertEqual(try device.folders(), [])
    }

    func testPreviewDecryptsBesideAnOpenClient() async throws {
        let device = try await signUp()
        let ann = try await openReady(device)
        let bob = try await openReady(signUp())
        let chatId = try await createGroup(bob)
        try await ann.call(API.Groups.join, .init(conversationId: chatId))
        _ = try await first(ann.encryption.chats) { $0[chatId]?.members.count == 2 }
        ann.setForeground(false)
        _ = try await first(ann.status) { $0 == .connecting }
        try await bob.send(chatId, text: "Hello")
        let seq = try await first(bob.timeline(chatId).messages) { $0.first?.seq != nil }[0].sentSeq

        let preview = try await device.encryption().preview(url: device.url, token: device.token, chatId: chatId, seq: seq)
        XCTAssertEqual([preview.sender, preview.text], [bob.userId, "Hello"])

        ann.setForeground(true)  // The preview has used up no key.
        _ = try await first(ann.timeline(chatId).messages) { $0.map(\.text) == ["Hello"] }
        let found = try await ann.encryption.search("hello")
        XCTAssertEqual(found.map(\.seq), [seq])
    }

    private func signUp() async throws -> Device {
        guard let url = ProcessInfo.processInfo.environment["TEST_KITH_URL"].flatMap(URL.init(string:)) else {
            throw XCTSkip("TEST_KITH_URL is not set")
        }
        let auth = try await KithAuth(url: url, storage: MemoryStorage())
        try await auth.signIn(name: "user\(randomId().prefix(12))", password: randomId(), signUp: true)
        let token = try await auth.accessToken()
        return try Device(url: url, token: XCTUnwrap(token), directory: makeDirectory())
    }

    private func open(_ device: Device, keyByte: UInt8 = 1) async throws -> KithClient {
        let errors = device.errors
        let options = KithOptions(encryption: device.encryption(keyByte: keyByte), onError: { errors.set(errors.value + [$0.reason]) })
        let kith = try await KithClient.open(url: device.url, storage: device.storage, token: device.token, options: options)
        addTeardownBlock { await kith.close() }
        return kith
    }

    private func openReady(_ device: Device) async throws -> KithClient {
        let kith = try await open(device)
        _ = try await first(kith.encryption.device) { $0.state == .ready }
        return kith
    }

    private func createGroup(_ kith: KithClient) async throws -> UInt64 {
        try await kith.call(API.Groups.create, .init(name: "Board", joinRule: .open, encrypted: true)).conversationId
    }
}
