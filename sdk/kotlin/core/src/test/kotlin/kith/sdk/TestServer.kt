package kith.sdk

import java.io.File
import java.nio.file.Files

/** A temporary server, run from the binary in TEST_KITH_BIN. */
internal class TestServer(fastClock: Boolean = false) {
    val dir: File = Files.createTempDirectory("kith").toFile()

    // A second tenant keeps the simulated phones of `kith dev` away from these users.
    private val settings = listOf(
        "tenants.demo.profile=dev", "tenants.phones.profile=dev", "tenants.phones.policy.encounter_words=1",
        "listen.ws=127.0.0.1:0", "listen.internal=127.0.0.1:0", "storage.min_free_bytes=0", "log.level=error",
    ).map { "--set=$it" }
    private val process = if (fastClock) start("dev", "--clock=600") else start("serve")
    val url = process.inputStream.bufferedReader().lineSequence().first { it.trim().startsWith("HTTP ") }.substringAfterLast(' ')

    fun token(user: String): String {
        val data = dir.listFiles()!!.single { File(it, "keys").exists() }
        return start("token", user, "--tenant=phones", "--ttl=30d", "--data-dir=$data").inputStream.reader().readText().trim()
    }

    fun close() {
        process.destroyForcibly().waitFor()
        dir.deleteRecursively()
    }

    private fun start(vararg args: String): Process {
        val binary = System.getenv("TEST_KITH_BIN") ?: File("../../../bin/kith").absolutePath
        return ProcessBuilder(listOf(binary, *args) + settings).directory(dir).redirectError(ProcessBuilder.Redirect.INHERIT)
            .apply { environment()["TMPDIR"] = "$dir" }.start()
    }
}
