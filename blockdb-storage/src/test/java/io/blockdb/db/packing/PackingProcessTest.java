package io.blockdb.db.packing;

import static io.blockdb.db.fixtures.PackedScene.TABLE;
import static io.blockdb.db.fixtures.PackedScene.key;
import static io.blockdb.db.fixtures.PackedScene.segment;
import static io.blockdb.db.fixtures.PackedScene.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.TablePolicy;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.segments.SegmentFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads while another process packs. With erasable values, that process also overwrites and truncates files that are mapped here. */
@Tag("gate")
@Tag("posix")
class PackingProcessTest {
    private static final int SEALED = 2;
    private static final FileSystem DISK = Environment.system().fileSystem();
    private static final Options OPTIONS = Options.defaults()
            .withSegmentSize(32 << 10)
            .withInlineValueLimit(16)
            .withWalSyncIntervalMillis(1000)
            .withDiskReserve(0)
            .withPacking(Packing.OFF);

    @TempDir
    Path directory;

    private int records;

    /** Packs a database. Before each step in the replacement of a segment, it prints the step and waits for a byte. */
    static final class Packer {
        private static final Set<String> STEPS = Set.of("create", "link", "rename", "openForWriting", "delete");

        private Packer() {}

        public static void main(String[] arguments) throws IOException {
            FileSystem stepping = (FileSystem) Proxy.newProxyInstance(
                    FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, (proxy, method, paths) -> {
                        if (STEPS.contains(method.getName())
                                && List.of(paths).toString().contains(".seg-")) {
                            System.out.println(method.getName());
                            assertEquals(0, System.in.read());
                        }
                        try {
                            return method.invoke(DISK, paths);
                        } catch (InvocationTargetException e) {
                            throw e.getTargetException();
                        }
                    });
            try (BlockDb db = BlockDb.open(
                    Path.of(arguments[0]),
                    OPTIONS.withEnvironment(Environment.system().withFileSystem(stepping)))) {
                db.pack();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readersGoOnWhileTheirFilesAreReplaced(boolean erasable) throws Exception {
        fill(erasable);
        try (BlockDb busy = openAndMap();
                BlockDb idle = openAndMap()) {
            List<String> steps = packBeside(busy);
            assertEquals(SEALED, Collections.frequency(steps, "rename"), steps::toString);
            assertEquals(erasable, steps.contains("openForWriting"), "the old files are overwritten");
            try (SegmentFile file = SegmentFile.open(DISK, segment(directory, SEALED))) {
                assertTrue(file.isPacked());
            }
            readAndVerify(busy);
            readAndVerify(idle);
        }
    }

    private void fill(boolean erasable) throws IOException {
        try (BlockDb db = BlockDb.open(directory, OPTIONS)) {
            db.createTable(TABLE, TablePolicy.VERSIONED, erasable);
            for (; !Files.exists(segment(directory, SEALED + 1)); records++) {
                db.put(TABLE, key(records), value(records));
            }
        }
    }

    /** A segment is mapped after a few hundred reads. */
    private BlockDb openAndMap() throws IOException {
        BlockDb reader = BlockDb.open(directory, OPTIONS.withReadOnly(true));
        for (int i = 0; i < 10; i++) {
            readAll(reader);
        }
        return reader;
    }

    /** Reads before each step of the other process, and while it takes the step. Returns the steps. */
    private List<String> packBeside(BlockDb reader) throws IOException, InterruptedException {
        Process packer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Packer.class.getName(),
                        directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader output = packer.inputReader(UTF_8)) {
            List<String> steps = new ArrayList<>();
            for (String step; (step = output.readLine()) != null; ) {
                steps.add(step);
                readAll(reader);
                try (BlockDb late = BlockDb.open(directory, OPTIONS.withReadOnly(true))) {
                    readAndVerify(late);
                }
                packer.getOutputStream().write(0);
                packer.getOutputStream().flush();
                do {
                    readAndVerify(reader);
                } while (!output.ready() && packer.isAlive());
            }
            assertEquals(0, packer.waitFor());
            return steps;
        } finally {
            packer.destroyForcibly().waitFor();
        }
    }

    private void readAll(BlockDb reader) throws IOException {
        for (int i = 0; i < records; i++) {
            assertArrayEquals(value(i), reader.get(TABLE, key(i)));
        }
    }

    private void readAndVerify(BlockDb reader) throws IOException {
        readAll(reader);
        assertEquals(List.of(), reader.verify((done, total, blocks) -> {}).failures());
    }
}
