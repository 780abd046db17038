package io.blockdb.server.http.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the browser's check of receipts with the test vectors of LEDGER.md, without a browser. */
@Timeout(60)
@Tag("gate")
class ReceiptScriptTest {
    @Test
    void acceptsAndRefusesWhatTheVectorsSay() throws IOException, InterruptedException {
        String sample = "../docs/internals/verify-by-hand/";
        Process node = new ProcessBuilder(
                        Program.NODE.require(),
                        "src/test/js/check_receipt_test.mjs",
                        "../blockdb-proof/src/test/resources/vectors/ledger-v1.json",
                        sample + "receipt.json",
                        sample + "blockdb.vkey")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String printed = new String(node.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertEquals(0, node.waitFor(), printed);
        assertTrue(printed.matches("[0-9]{4,} checks passed"), printed);
    }
}
