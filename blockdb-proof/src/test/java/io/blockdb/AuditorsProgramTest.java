package io.blockdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.proof.Vectors;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's program checks a receipt in a JVM that has only this module on its class path. */
@Tag("gate")
class AuditorsProgramTest {
    private static final Pattern PROGRAM = Pattern.compile("```java\n([^`]*class CheckReceipt [^`]*)```");

    @TempDir
    Path directory;

    private record Result(int exitCode, String output) {}

    @Test
    void theProgramAcceptsAReceiptAndRefusesAChangedOne() throws Exception {
        Vectors ledger = Vectors.load().objects("ledgers").get(0);
        String key = ledger.objects("keys").get(0).string("verifier_key");
        Vectors receipt = ledger.objects("receipts").stream()
                .map(each -> each.object("receipt"))
                .filter(each -> !each.isNull("value") && each.string("value").length() > 8)
                .findFirst()
                .orElseThrow();
        String forged = Base64.getEncoder().encodeToString("forged".getBytes(StandardCharsets.UTF_8));

        Result valid = run(receipt.json(), key);
        Result changed = run(receipt.json().replace(receipt.string("value"), forged), key);

        assertEquals(0, valid.exitCode(), valid.output());
        assertTrue(
                valid.output().contains(new String(receipt.base64("value"), StandardCharsets.UTF_8)), valid.output());
        assertNotEquals(0, changed.exitCode());
        assertTrue(changed.output().contains("ProofException"), changed.output());
    }

    private Result run(String receipt, String key) throws IOException, InterruptedException {
        Matcher program = PROGRAM.matcher(Files.readString(Path.of("../docs/develop/embedding.md")));
        assertTrue(program.find(), "the manual has no class CheckReceipt");
        Process java = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dfile.encoding=UTF-8",
                        "-cp",
                        "target/classes",
                        Files.writeString(directory.resolve("CheckReceipt.java"), program.group(1))
                                .toString(),
                        Files.writeString(directory.resolve("receipt.json"), receipt)
                                .toString(),
                        key)
                .redirectErrorStream(true)
                .start();
        String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(java.waitFor(), output);
    }
}
