package io.blockdb.bench.engine;

import io.blockdb.bench.run.Child;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Measures random gets of {@link AuditRecords}, with none or all of a database's files in the system's cache. */
record ReadCost(Path data, int records, int coldReads, double warmSeconds) {
    /** Java cannot ask for this. The first page of each file stays, as it would in any cache. */
    private static final String EVICT = """
            import os, pathlib, sys
            for path in filter(pathlib.Path.is_file, pathlib.Path(sys.argv[1]).rglob("*")):
                with path.open("rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_RANDOM)
                    os.pread(file.fileno(), 1, 0)
            """;

    private static final int ABSENT_KEYS = 2000;

    interface Get {
        byte @Nullable [] value(byte[] key) throws Exception;
    }

    /** Tells BlockDB that its files do not fit into the memory. */
    static Environment withoutMemory() {
        FileSystem real = Environment.system().fileSystem();
        InvocationHandler handler = (proxy, method, arguments) -> {
            try {
                return method.getName().equals("cacheBytesMax") ? Long.valueOf(0) : method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        };
        return Environment.system().withFileSystem((FileSystem)
                Proxy.newProxyInstance(FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, handler));
    }

    /** The mean of the bytes that a get fetches from the disk, once gets of absent keys have loaded the filters. */
    double coldBytes(Get get) throws Exception {
        for (long i = 0; i < ABSENT_KEYS; i++) {
            get.value(AuditRecords.key(records + i));
        }
        SplittableRandom random = new SplittableRandom(1);
        long bytes = 0;
        for (int i = 0; i < coldReads; i++) {
            Child.output("python3", "-S", "-c", EVICT, data.toString());
            long before = fetched();
            read(get, random);
            bytes += fetched() - before;
        }
        if (bytes == 0) {
            throw new IOException("no read of " + data + " has reached a disk. Name a directory on one with --dir");
        }
        return (double) bytes / coldReads;
    }

    private static long fetched() throws IOException {
        List<String> words =
                List.of(Files.readString(Path.of("/proc/thread-self/io")).split("\\s+"));
        return Long.parseLong(words.get(words.indexOf("read_bytes:") + 1));
    }

    /** The mean time of a get, after a warm-up of the same length. */
    double warmMicros(Get get) throws Exception {
        try (Stream<Path> paths = Files.walk(data)) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                Files.copy(file, OutputStream.nullOutputStream());
            }
        }
        SplittableRandom random = new SplittableRandom(2);
        time(get, random);
        return time(get, random);
    }

    private double time(Get get, SplittableRandom random) throws Exception {
        long begin = System.nanoTime();
        long count = 0;
        for (; System.nanoTime() - begin < warmSeconds * 1e9; count++) {
            read(get, random);
        }
        return (System.nanoTime() - begin) / 1e3 / count;
    }

    private void read(Get get, SplittableRandom random) throws Exception {
        long number = random.nextInt(records);
        byte[] value = get.value(AuditRecords.key(number));
        if (value == null || AuditRecords.numberOf(value) != number) {
            throw new IllegalStateException("record " + number + " is missing or wrong");
        }
    }
}
