// swift-tools-version: 6.0
import Foundation
import PackageDescription

// Only KithEncryption needs the engine. On Apple's platforms, it is the XCFramework that sdk/engine/build-mobile creates.
// On Linux, a release has it in Libraries, and the repository in bin/engine.
let framework = "Libraries/CKithEngine.xcframework"
#if arch(arm64)
    let libraries = ["Libraries/linux-arm64", "../../bin/engine"]
#else
    let libraries = ["Libraries/linux-amd64", "../../bin/engine"]
#endif
let absolute = { (path: String) in "\(Context.packageDirectory)/\(path)" }
let library = libraries.map(absolute).first(where: FileManager.default.fileExists)
#if os(Linux)
    let engine = Target.systemLibrary(name: "CKithEngine")
#else
    let engine: Target =
        FileManager.default.fileExists(atPath: absolute(framework))
        ? .binaryTarget(name: "CKithEngine", path: framework) : .systemLibrary(name: "CKithEngine")
#endif

let package = Package(
    name: "Kith",
    platforms: [.iOS(.v17), .macOS(.v14)],
    products: [
        .library(name: "Kith", targets: ["Kith"]),
        .library(name: "KithApple", targets: ["KithApple"]),
        .library(name: "KithEncryption", targets: ["KithEncryption"]),
    ],
    targets: [
        .systemLibrary(name: "CKith", providers: [.apt(["libsqlite3-dev", "zlib1g-dev"])]),
        engine,
        .target(name: "Kith", dependencies: ["CKith"], resources: [.copy("PrivacyInfo.xcprivacy")]),
        .target(name: "KithApple", dependencies: ["Kith"]),
        .target(
            name: "KithEncryption", dependencies: ["Kith", "CKithEngine"],
            linkerSettings: library.map { [.unsafeFlags(["-L", $0], .when(platforms: [.linux]))] }),
        .executableTarget(name: "ConformanceDriver", dependencies: ["Kith", "KithEncryption"]),
        .testTarget(name: "KithTests", dependencies: ["Kith", "KithEncryption"]),
    ]
)
