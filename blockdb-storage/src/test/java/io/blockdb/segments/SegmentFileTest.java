package io.blockdb.segments;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A thin file reads as the bytes that it was made from. */
@Timeout(300)
class SegmentFileTest {
    private static final Path FILE = Path.of("/1.seg");

    private final Random random = Seed.random();
    private final MemoryFileSystem disk = new MemoryFileSystem();

    private static void create(FileSystem files, Path file, byte[] bytes) throws IOException {
        try (WritableFile out = files.create(file)) {
            out.write(0, bytes, 0, bytes.length);
        }
    }

    private static void thin(FileSystem files, Path file) throws IOException {
        SegmentReplacement writer = new SegmentReplacement(files, file);
        writer.prepareCompact(bytes -> {});
        writer.install(true, failure -> {});
        writer.removeCopies();
    }

    private static byte[] content(ReadableFile file) throws IOException {
        return ThinFormat.readPadded(file, 0, (int) file.size()).array();
    }

    @Test
    void everyRangeReadsTheSame() throws IOException {
        for (int longest : new int[] {10, 150, 3_000, 90_000}) {
            byte[] bytes = new byte[200_000 + random.nextInt(70_000)];
            random.nextBytes(bytes);
            Arrays.fill(bytes, 100, 5_000, (byte) 0);
            for (int at = 100; at < bytes.length; at += random.nextInt(2 * longest)) {
                Arrays.fill(bytes, at, Math.min(bytes.length, at + random.nextInt(longest)), (byte) 0);
            }
            create(disk, FILE, bytes);
            thin(disk, FILE);
            try (SegmentFile file = SegmentFile.open(disk, FILE)) {
                assertArrayEquals(bytes, content(file));
                for (int i = 0; i < 50; i++) {
                    int from = random.nextInt(bytes.length);
                    byte[] read = new byte[3 + random.nextInt(70_000)];
                    int length = file.read(from, read, 3, read.length - 3);
                    assertEquals(Math.min(read.length - 3, bytes.length - from), length);
                    assertTrue(Arrays.equals(bytes, from, from + length, read, 3, 3 + length));
                }
            }
            disk.delete(FILE);
        }
    }

    @Test
    void theFormatStaysAndEveryChangedByteShowsInOnePage() throws IOException {
        byte[] bytes = new byte[40_000];
        bytes[15] = 2;
        bytes[200] = 7;
        bytes[39_999] = 9;
        create(disk, FILE, bytes);
        thin(disk, FILE);
        String header = "424c4f434b44424c42c6ebd4000000035448494e0000000000009c400000000000000100" + "00".repeat(60);
        String table = "00000000000000d000000000000000ee";
        String pages =
                "7bcc4d5800020008000800c80008000000000000000207000000000000002857109b00011c3800080000000000000009";
        assertEquals(header + header + table + pages, HexFormat.of().formatHex(disk.content(FILE)));
        for (int at = 0; at < disk.size(FILE); at++) {
            int bit = 1 << random.nextInt(8);
            disk.corrupt(FILE, at, bit);
            try (SegmentFile file = SegmentFile.open(disk, FILE)) {
                byte[] read = content(file);
                int page = ThinFormat.PAGE;
                assertTrue(
                        Arrays.equals(bytes, 0, page, read, 0, page)
                                ^ Arrays.equals(bytes, page, bytes.length, read, page, read.length),
                        "byte " + at);
            }
            disk.corrupt(FILE, at, bit);
        }
    }

    @Test
    @Tag("posix")
    void theOldFileIsOverwrittenAlsoWithoutLinks() throws IOException {
        byte[] bytes = new byte[9_000];
        Arrays.fill(bytes, 0, 1_000, (byte) 1);
        for (boolean links : new boolean[] {true, false}) {
            MemoryFileSystem files = new MemoryFileSystem();
            files.setLinkable(links);
            create(files, FILE, bytes);
            files.failWhen((operation, path, number) -> operation == MemoryFileSystem.Operation.TRUNCATE);
            try (ReadableFile old = files.openForReading(FILE);
                    SegmentFile reader = SegmentFile.open(files, FILE)) {
                assertThrows(IOException.class, () -> thin(files, FILE));
                assertArrayEquals(new byte[bytes.length], content(old));
                assertArrayEquals(bytes, content(reader));
            }
        }
    }

    @Test
    void aForeignLinkKeepsItsBytesIfNoFurtherLinkCanBeMade(@TempDir Path directory) throws IOException {
        FileSystem real = Environment.system().fileSystem();
        FileSystem files = (FileSystem) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {FileSystem.class},
                (proxy, method, arguments) -> method.getName().equals("link") ? false : method.invoke(real, arguments));
        byte[] bytes = new byte[9_000];
        Arrays.fill(bytes, 0, 1_000, (byte) 1);
        Path path = Files.write(directory.resolve("1.seg"), bytes);
        Path linked = Files.createLink(directory.resolve("snapshot"), path);
        thin(files, path);
        assertTrue(Files.size(path) < bytes.length);
        assertArrayEquals(bytes, Files.readAllBytes(linked));
    }

    @Test
    @Tag("gate")
    void readersFollowEachReplacementAndAForeignLinkKeepsItsBytes(@TempDir Path directory) throws Exception {
        FileSystem files = Environment.system().fileSystem();
        Path path = directory.resolve("1.seg");
        byte[] bytes = new byte[400_000];
        random.nextBytes(bytes);
        create(files, path, bytes);
        Path linked = Files.createLink(directory.resolve("snapshot"), path);
        AtomicBoolean done = new AtomicBoolean();
        try (SegmentFile shared = SegmentFile.open(files, path)) {
            List<FutureTask<Boolean>> readers = new ArrayList<>();
            for (int round = 0; round < 8; round++) {
                try (SegmentFile layout = SegmentFile.open(files, path);
                        WritableFile out = files.openForWriting(path)) {
                    layout.overwrite(out, 200_000 + round * 20_000, new byte[10_000]);
                }
                thin(files, path);
                if (round < 2) {
                    SegmentFile file =
                            round == 0 ? SegmentFile.open(files, path) : SegmentFile.openUncached(files, path);
                    readers.add(new FutureTask<>(() -> {
                        try (file) {
                            boolean same = true;
                            while (same && !done.get()) {
                                same = Arrays.mismatch(bytes, content(file)) >= 200_000;
                            }
                            return same;
                        }
                    }));
                    new Thread(readers.get(round)).start();
                }
            }
            done.set(true);
            for (FutureTask<Boolean> reader : readers) {
                assertTrue(reader.get());
            }
            Arrays.fill(bytes, 200_000, 210_000, (byte) 0);
            assertArrayEquals(bytes, Files.readAllBytes(linked));
            assertArrayEquals(bytes, content(shared));
        } finally {
            done.set(true);
        }
    }
}
