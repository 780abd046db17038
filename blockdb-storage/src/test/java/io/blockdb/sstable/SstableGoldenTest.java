package io.blockdb.sstable;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.fixtures.Events;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * All versions must be able to read files of versions 1 and 2. The golden files are never changed. A later LZ4 version
 * or trainer may produce other bytes, so only the file without compression must be identical.
 */
final class SstableGoldenTest {
    private static final Path FILE = Path.of("/000042.sst");

    /** 2 tables with 150 keys, every third one with 3 revisions, and both compressible and incompressible values. */
    private static Oracle content() {
        Oracle oracle = new Oracle();
        long noise = 1;
        long sequence = 0;
        for (int i = 0; i < 150; i++) {
            TableName table = i % 2 == 0 ? TableName.DEFAULT : TableName.of("größe");
            byte[] key = table.indexKey("key-%05d".formatted(i * 7).getBytes(StandardCharsets.UTF_8));
            for (int revision = 0; revision < (i % 3 == 0 ? 3 : 1); revision++) {
                byte[] value = new byte[i % 40];
                for (int at = 0; i > 75 && at < value.length; at++) {
                    noise = noise * 6364136223846793005L + 1442695040888963407L;
                    value[at] = (byte) (noise >>> 56);
                }
                oracle.entries.put(new Oracle.At(key, sequence++), value);
            }
        }
        return oracle;
    }

    /** Events with hexadecimal keys, most of them coded with one of two dictionaries, and the entries of version 1. */
    static Oracle codedContent() {
        Oracle oracle = content();
        for (int number = 1000; number < 1200; number++) {
            TableName table = TableName.of("events-" + number % 2);
            oracle.entries.put(
                    new Oracle.At(table.indexKey(Events.key(number)), number), Events.value(number % 2, number));
        }
        return oracle;
    }

    @Test
    void readsWhatVersionTwoWrote() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        files.setContent(FILE, golden("sstable-v2.sst"));
        try (Sstable table = Sstable.open(files, FILE, 42, new PageCache(1 << 20))) {
            assertEquals(2, table.dictionaries().size());
            codedContent().assertContentOf(table);
            codedContent().assertVerifies(files, FILE, 42);
        }
    }

    private static byte[] golden(String name) throws IOException {
        try (InputStream in = SstableGoldenTest.class.getResourceAsStream(name)) {
            assertNotNull(in, name);
            return in.readAllBytes();
        }
    }

    @Test
    void readsWhatVersionOneWrote() throws IOException {
        for (String name : new String[] {"sstable-v1-raw.sst", "sstable-v1-lz4.sst"}) {
            MemoryFileSystem files = new MemoryFileSystem();
            files.setContent(FILE, golden(name));
            Oracle oracle = content();
            try (Sstable table = Sstable.open(files, FILE, 42, new PageCache(1 << 20));
                    EntryCursor cursor = table.cursor()) {
                Sstable.verify(files.openUncached(FILE), FILE, 42, SstableSink.NONE);
                assertEquals(oracle.entries.size(), table.summary().entries());
                boolean at = cursor.first();
                for (Map.Entry<Oracle.At, byte[]> entry : oracle.entries.entrySet()) {
                    Oracle.assertAt(entry, cursor, at);
                    assertNotNull(table.get(entry.getKey().key(), entry.getKey().sequence()));
                    at = cursor.next();
                }
            }
        }
    }

    @Test
    void writesWhatVersionOneWrote() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        content().write(files, FILE, 42, new SstableOptions(256, 4, 12, false));
        assertArrayEquals(golden("sstable-v1-raw.sst"), files.content(FILE));
    }
}
