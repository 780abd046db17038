package io.blockdb.bench.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The processor time of processes, in nanoseconds. It includes the kernel's work for them. An instance counts from a moment. */
final class ProcessorTime {
    /** Linux counts in hundredths of a second. */
    private static final long TICK_NANOS = 10_000_000;

    /** Where user time and system time are in a thread's {@code stat}, counted from the field after its name. */
    private static final int USER = 11;

    private static final int SYSTEM = 12;

    private final List<ProcessHandle> processes;
    private final Map<Path, Long> compilersBefore;
    private final long before;

    private ProcessorTime(List<ProcessHandle> processes) throws IOException {
        this.processes = processes;
        this.compilersBefore = ofCompilers();
        this.before = of(processes);
    }

    /** Counts from now on. */
    static ProcessorTime from(List<ProcessHandle> processes) throws IOException {
        return new ProcessorTime(processes);
    }

    long nanos() {
        return of(processes) - before;
    }

    /** The part of {@link #nanos} that the JIT compilers took. */
    double compilerShare() throws IOException {
        long compiling = ofCompilers().entrySet().stream()
                .mapToLong(now -> Math.max(0, now.getValue() - compilersBefore.getOrDefault(now.getKey(), 0L)))
                .sum();
        return compiling / (double) Math.max(1, nanos());
    }

    /** What a process has used since its start. */
    static long of(ProcessHandle process) {
        return process.info().totalCpuDuration().map(Duration::toNanos).orElse(0L);
    }

    static long of(List<ProcessHandle> processes) {
        return processes.stream().mapToLong(ProcessorTime::of).sum();
    }

    /** The time of each thread of the JIT compilers. A JVM with many cores ends those that are idle. */
    private Map<Path, Long> ofCompilers() throws IOException {
        Map<Path, Long> nanos = new HashMap<>();
        for (ProcessHandle process : processes) {
            try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
                threads.forEach(thread -> nanos.put(thread, ifCompiler(thread)));
            }
        }
        return nanos;
    }

    private static long ifCompiler(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            if (!stat.contains(" CompilerThre")) {
                return 0;
            }
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return (Long.parseLong(fields[USER]) + Long.parseLong(fields[SYSTEM])) * TICK_NANOS;
        } catch (IOException e) {
            return 0; // The thread has ended.
        }
    }
}
