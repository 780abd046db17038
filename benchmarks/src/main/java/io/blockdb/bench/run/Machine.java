package io.blockdb.bench.run;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** The machine on which results are measured. */
public final class Machine {
    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    private Machine() {}

    /** Facts about this machine, with data in an existing directory. */
    static Map<String, String> describe(Path directory) throws IOException {
        String processor = Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).trim())
                .findFirst()
                .orElse(System.getProperty("os.arch"));
        String machine = "%d cores of %s, %d GiB, %s"
                .formatted(
                        Runtime.getRuntime().availableProcessors(),
                        processor,
                        Math.round(SYSTEM.getTotalMemorySize() / (double) (1 << 30)),
                        Files.getFileStore(directory).type());
        return new TreeMap<>(Map.of("machine", machine, "JDK", System.getProperty("java.version")));
    }

    /** The processor time of this process so far, in nanoseconds. */
    public static long processorNanos() {
        return SYSTEM.getProcessCpuTime();
    }
}
