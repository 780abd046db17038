package io.blockdb.system.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Row;
import io.blockdb.client.Scan;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.RawHttp;
import io.blockdb.system.fixtures.ServerProcess;
import java.io.BufferedWriter;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The packaged programs with a heap that is much smaller than the data, and with one that is too small for anything. */
@Timeout(600)
@Tag("full")
final class SmallHeapIT {
    private static final int ROWS = 200_000;
    private static final String VALUE = "a value that the index stores, ".repeat(12);

    @TempDir
    private Path temp;

    private static Launched.Outcome cli(String heap, String... arguments) throws Exception {
        String[] command = new String[arguments.length + 1];
        command[0] = Launched.CLI;
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        ProcessBuilder builder = Launched.prepare(command);
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx" + heap);
        return Launched.run(builder);
    }

    @Test
    void moreThanTheHeapHoldsIsImportedVerifiedExportedAndServed() throws Exception {
        Path rows = temp.resolve("rows.jsonl");
        try (BufferedWriter out = Files.newBufferedWriter(rows)) {
            for (int i = 0; i < ROWS; i++) {
                out.write("{\"key\":\"key-%06d\",\"value\":\"%s%d\"}\n".formatted(i, VALUE, i));
            }
        }
        String data = temp.resolve("data").toString();
        assertDone(cli("48m", "-d", data, "import", rows.toString()));
        assertDone(cli("48m", "-d", data, "verify"));
        Path exported = temp.resolve("exported.jsonl");
        assertDone(cli("48m", "-d", data, "export", "--output", exported.toString()));
        assertTrue(Files.size(exported) > (long) ROWS * VALUE.length());

        Launched.Outcome tooSmall = cli("8m", "-d", data, "verify");
        assertEquals(3, tooSmall.exit(), tooSmall::toString);
        assertTrue(tooSmall.err().contains("BLOCKDB_JAVA_OPTS=-Xmx256m"), tooSmall::toString);

        try (ServerProcess server = ServerProcess.startWithHeap("80m", temp);
                BlockDbClient client = server.client().build();
                Socket slow = RawHttp.connect(server.port())) {
            slow.getOutputStream()
                    .write(RawHttp.bytes(
                            "GET /api/v1/scan?limit=1000 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
            InputStream answer = slow.getInputStream();
            assertEquals("HTTP/1.1 200", new String(answer.readNBytes(12), StandardCharsets.US_ASCII));
            // This client stops reading while others read everything.
            int count = 0;
            for (Row row : client.scan(Scan.of("default").pageSize(1000))) {
                count += row.text().startsWith(VALUE) ? 1 : 0;
            }
            assertEquals(ROWS, count);
            server.checkHealthy();
            server.stop();
        }
    }

    private static void assertDone(Launched.Outcome outcome) {
        assertEquals(0, outcome.exit(), outcome::toString);
    }
}
