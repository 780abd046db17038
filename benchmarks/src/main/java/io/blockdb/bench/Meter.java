package io.blockdb.bench;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures the resources that this process has used since the meter was created. */
final class Meter {
    private static final Path IO = Path.of("/proc/self/io");
    private static final double MB = 1 << 20;

    private final long cpuNanos = cpuNanosOfProcess();
    private final long gcCount = gcCountOfProcess();
    private final long gcMillis = gcMillisOfProcess();
    private final long kernelBytes = bytesWritten("wchar:");
    private final long deviceBytes = bytesWritten("write_bytes:");

    Meter() throws IOException {}

    double cpuSeconds() {
        return (cpuNanosOfProcess() - cpuNanos) / 1e9;
    }

    long gcCount() {
        return gcCountOfProcess() - gcCount;
    }

    long gcMillis() {
        return gcMillisOfProcess() - gcMillis;
    }

    /** Bytes passed to write calls, without writes to mapped memory. */
    long kernelBytes() throws IOException {
        return bytesWritten("wchar:") - kernelBytes;
    }

    /** Bytes of pages that this process has modified and the kernel must write to the device. */
    long deviceBytes() throws IOException {
        return bytesWritten("write_bytes:") - deviceBytes;
    }

    /** Heap usage after a garbage collection. */
    static double heapLiveMb() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / MB;
    }

    private static long cpuNanosOfProcess() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
    }

    private static long gcCountOfProcess() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

    private static long gcMillisOfProcess() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
    }

    private static long bytesWritten(String name) throws IOException {
        if (!Files.exists(IO)) {
            return 0; // Only Linux reports them.
        }
        return Files.readAllLines(IO).stream()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.substring(name.length()).trim()))
                .sum();
    }
}
