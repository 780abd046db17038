package io.blockdb.db.open;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.Stats;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads, searches and verifies while another process flushes, compacts and begins segments. */
@Timeout(1800)
@Tag("gate")
class SecondProcessTest {
    private static final TableName TABLE = BusyWriter.TABLE;
    private static final int GROUP = 10;

    private final Random random = Seed.random();

    @TempDir
    Path directory;

    private static byte[] value(int number) {
        return ("{\"group\":" + number / GROUP + ",\"text\":\"" + "x".repeat(number % 500) + "\"}").getBytes(UTF_8);
    }

    /** Writes until enough has changed. Answers each byte of input with the last number written. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] arguments) throws IOException {
            int changes = Integer.parseInt(arguments[1]);
            try (BlockDb db = BlockDb.open(Path.of(arguments[0]), BusyWriter.options())) {
                db.createTable(TABLE, TablePolicy.WRITE_ONCE, false);
                db.createIndex(TABLE, "by_group", "group", "");
                for (int number = 0; number % 100 != 0 || changes(db.stats()) < changes; number++) {
                    db.put(TABLE, BusyWriter.key(number), value(number));
                    if ((number == 0 || System.in.available() > 0) && System.in.read() >= 0) {
                        System.out.println(number);
                    }
                }
            }
            System.out.println(-1);
            System.in.readAllBytes();
        }

        private static long changes(Stats stats) {
            return Math.min(stats.ledgerSegments(), Math.min(stats.flushes(), stats.compactions()));
        }
    }

    @Test
    void someFlushesCompactionsAndSegments() throws Exception {
        readDuring(Sample.size(4, 15));
    }

    @Test
    @Tag("soak")
    void aThousandFlushesCompactionsAndSegments() throws Exception {
        readDuring(1000);
    }

    private BlockDb open() throws IOException {
        return BlockDb.open(directory, Options.defaults().withReadOnly(true));
    }

    private void readDuring(int changes) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process writer = new ProcessBuilder(
                        java,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Writer.class.getName(),
                        directory.toString(),
                        Integer.toString(changes))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            int answered = answered(writer);
            try (BlockDb reader = open()) {
                for (int round = 0; answered >= 0; round++) {
                    reader.refresh();
                    check(reader, answered);
                    if (round % 10 == 0) {
                        try (BlockDb another = open()) {
                            check(another, answered);
                        }
                    }
                    if (round % 200 == 0) {
                        scanAndVerify(reader, answered);
                    }
                    answered = answered(writer);
                }
            }
        } finally {
            writer.destroyForcibly().waitFor();
        }
    }

    /** The last number that the writer has written, or -1 if it has finished. */
    private static int answered(Process writer) throws IOException {
        writer.getOutputStream().write(0);
        writer.getOutputStream().flush();
        String line = writer.inputReader(UTF_8).readLine();
        assertNotNull(line, "the writer has failed");
        return Integer.parseInt(line);
    }

    private void check(BlockDb reader, int answered) throws IOException {
        for (int number : new int[] {answered, random.nextInt(answered + 1)}) {
            assertArrayEquals(value(number), reader.get(TABLE, BusyWriter.key(number)));
            Hits found = reader.snapshot().search(Query.of(TABLE).where("group = " + number / GROUP));
            assertTrue(found.count() > number % GROUP && found.count() <= GROUP, found.count() + " for " + number);
        }
    }

    private void scanAndVerify(BlockDb reader, int answered) throws IOException {
        int found = 0;
        try (Cursor cursor = reader.snapshot().cursor(TABLE, KeyRange.all())) {
            for (; cursor.next(); found++) {
                assertArrayEquals(value(Integer.parseInt(new String(cursor.key(), UTF_8))), cursor.value());
            }
        }
        assertTrue(found > answered, found + " keys, " + answered + " answered");
        VerifyReport report = BlockDb.verify(directory, Options.defaults(), (done, total, blocks) -> {});
        assertTrue(report.valid(), report::toString);
    }
}
