package io.blockdb.bench.engine;

import io.blockdb.bench.run.Child;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits the page cache of one process with a memory cgroup. With version 1 that is a child of this process's own
 * cgroup. With version 2 it is a scope of systemd, because a cgroup that has processes cannot limit its children.
 */
final class CacheLimit implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");

    /** The kernel's own memory shrinks with the cache, so the limit is computed several times. */
    private static final int PASSES = 3;

    /** Null with version 2. */
    private final @Nullable Path child;

    private final List<String> launcher;

    /** Throws if this process may not make a cgroup. */
    CacheLimit(String name) throws IOException {
        Optional<String> own = cgroup(ProcessHandle.current(), "memory");
        if (own.isPresent()) {
            Path made = Files.createDirectory(Path.of(ROOT + "/memory" + own.get(), name));
            made.toFile().deleteOnExit(); // If the run is interrupted.
            child = made;
            launcher = List.of("sh", "-c", "echo $$ > \"$0\"/cgroup.procs && exec \"$@\"", made.toString());
        } else {
            child = null;
            launcher = new ArrayList<>(List.of("systemd-run", "--quiet", "--scope", "--property=MemorySwapMax=0"));
            if (!"root".equals(System.getProperty("user.name"))) {
                launcher.add("--user");
            }
            Child.output(Stream.concat(launcher.stream(), Stream.of("true")).toArray(String[]::new));
        }
    }

    /** The path of a process's cgroup for a controller of version 1. Version 2 has the empty name. */
    private static Optional<String> cgroup(ProcessHandle process, String controller) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + process.pid() + "/cgroup")).stream()
                .map(line -> line.split(":", 3))
                .filter(fields -> fields[1].equals(controller))
                .map(fields -> fields[2])
                .findFirst();
    }

    /** A command that runs the rest of its arguments in the cgroup. */
    List<String> launcher() {
        return launcher;
    }

    private Path directory(ProcessHandle launched) throws IOException {
        return child != null ? child : Path.of(ROOT + cgroup(launched, "").orElseThrow());
    }

    /** Leaves the process so much memory for the page cache, besides what it uses now for other things. */
    void limit(ProcessHandle launched, long cacheBytes) throws IOException {
        Path directory = directory(launched);
        Path used = directory.resolve(child != null ? "memory.usage_in_bytes" : "memory.current");
        Path limit = directory.resolve(child != null ? "memory.limit_in_bytes" : "memory.max");
        if (child != null) {
            Files.writeString(child.resolve("memory.swappiness"), "0");
        }
        for (int pass = 0; pass < PASSES; pass++) {
            long other = Long.parseLong(Files.readString(used).strip()) - cacheBytes(launched);
            Files.writeString(limit, Long.toString(other + cacheBytes));
        }
    }

    /** The size of the process's page cache. */
    long cacheBytes(ProcessHandle launched) throws IOException {
        String name = child != null ? "cache " : "file ";
        return Files.readAllLines(directory(launched).resolve("memory.stat")).stream()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.substring(name.length())))
                .sum();
    }

    /** Removes the cgroup, after its process has ended. Systemd removes a scope by itself. */
    @Override
    public void close() throws IOException {
        if (child != null) {
            Files.deleteIfExists(child);
        }
    }
}
