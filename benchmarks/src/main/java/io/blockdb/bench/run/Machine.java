package io.blockdb.bench.run;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The machine on which results are measured. */
public final class Machine {
    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    private static final int STEAL_COLUMN = 8;
    private static final double TICKS_PER_SECOND = 100;

    private Machine() {}

    /** Facts about this machine, with data in an existing directory. */
    static Map<String, String> describe(Path directory) throws IOException {
        List<String> cpuInfo = Files.readAllLines(Path.of("/proc/cpuinfo"));
        // The names of the flag on x86 and on Arm.
        boolean sha = cpuInfo.stream().anyMatch(line -> line.matches(".*\\b(sha_ni|sha2)\\b.*"));
        String processor = cpuInfo.stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).trim())
                .findFirst()
                .orElse(System.getProperty("os.arch"));
        String machine = "%d cores of %s %s SHA instructions, %d GiB, %s"
                .formatted(
                        Runtime.getRuntime().availableProcessors(),
                        processor,
                        sha ? "with" : "without",
                        Math.round(SYSTEM.getTotalMemorySize() / (double) (1 << 30)),
                        Files.getFileStore(directory).type());
        return new TreeMap<>(Map.of("machine", machine, "JDK", System.getProperty("java.version")));
    }

    /** The seconds so far in which the host of a virtual machine did not let its cores run, for an average core. */
    static double stolenSeconds() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/stat"))) {
            long ticks = Long.parseLong(lines.findFirst().orElseThrow().split(" +", -1)[STEAL_COLUMN]);
            return ticks / TICKS_PER_SECOND / Runtime.getRuntime().availableProcessors();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The processor time of this process so far, in nanoseconds. */
    public static long processorNanos() {
        return SYSTEM.getProcessCpuTime();
    }
}
