package io.blockdb.io;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a file is read from its map. A read with system calls shows as a second open file. */
@Tag("posix")
class MapPolicyTest {
    private static final Path ROOT = Path.of("/data");
    private static final Path FILE = ROOT.resolve("shards/1/index/000001.sst");

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final MapPolicy policy = new MapPolicy(files, ROOT.resolve("shards/1"));

    private MappedFile open() throws IOException {
        files.setCacheBytesMax(1000);
        files.setContent(FILE, new byte[] {1, 2, 3});
        return MappedFile.open(files, FILE, policy);
    }

    private void grow(String name, int bytes) throws IOException {
        files.setContent(ROOT.resolve(name), new byte[bytes]);
        policy.review(bytes);
    }

    private static void read(MappedFile file) throws IOException {
        byte[] bytes = new byte[3];
        file.get(0, bytes, 0, 3);
        assertArrayEquals(new byte[] {1, 2, 3}, bytes);
    }

    @Test
    void anOpenFileLeavesItsMapWhenAllFilesTogetherOutgrowTheMemory() throws IOException {
        try (MappedFile file = open()) {
            grow("ledger/0000000001.seg", 400);
            grow("index/7/index/000001.sst", 400);
            grow("quarantine/never-read", 400);
            read(file);
            assertEquals(1, files.openFiles());

            grow("shards/2/ledger/0000000001.seg", 400);
            read(file);
            assertEquals(2, files.openFiles());

            grow("ledger/0000000001.seg", 100);
            assertTrue(policy.usesMaps());
        }
        files.assertNoOpenFiles();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileThatAnotherProcessHasDeletedStaysReadable(boolean nameIsUsedAgain) throws IOException {
        try (MappedFile file = open()) {
            files.delete(FILE);
            if (nameIsUsedAgain) {
                files.setContent(FILE, new byte[4]);
            }
            grow("ledger/0000000001.seg", 2000);
            read(file);
        }
        files.assertNoOpenFiles();
    }
}
