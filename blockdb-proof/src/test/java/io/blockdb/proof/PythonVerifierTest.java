package io.blockdb.proof;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Program;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stand-alone Python verifier gives the expected result for every test vector. */
@Tag("gate")
class PythonVerifierTest {
    @Test
    void everyVectorHasItsExpectedResult() throws Exception {
        Process process = new ProcessBuilder(
                        Program.PYTHON.require(),
                        "-B",
                        "../tools/verify_receipt_test.py",
                        Path.of("src/test/resources/vectors/ledger-v1.json").toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        assertTrue(output.contains("Ran 8 tests"), output);
    }
}
