package io.blockdb.cli.doctor;

import io.blockdb.cli.output.Streams;
import io.blockdb.io.Windows;
import io.blockdb.text.Sizes;
import io.blockdb.text.Version;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The {@code doctor} checks of the program, the JVM and the machine. Information that the operating system does not
 * provide is omitted.
 */
final class MachineFindings {
    private static final long OPEN_FILES_MIN = 4096;
    private static final long CGROUP_UNLIMITED = 1L << 60;

    private final List<Finding> findings = new ArrayList<>();

    private MachineFindings() {}

    /** Runs the checks and returns their findings. */
    static List<Finding> all(Streams streams) {
        MachineFindings machine = new MachineFindings();
        machine.versions();
        machine.archive(streams);
        machine.system();
        machine.processors();
        machine.memory();
        machine.openFiles();
        return machine.findings;
    }

    private void add(String name, String text) {
        findings.add(Finding.ok("machine", name, text));
    }

    private void versions() {
        findings.add(Finding.ok("program", "blockdb-cli", Version.full()));
        findings.add(Finding.ok("program", "JVM", Version.jvm() + ", " + System.getProperty("java.vm.name")));
        findings.add(Finding.ok("program", "JAVA_HOME", String.valueOf(System.getProperty("java.home"))));
    }

    private void system() {
        String system = line(Path.of("/etc/os-release"), "PRETTY_NAME=");
        add(
                "system",
                (system == null ? "" : system.replace("\"", "") + ", ")
                        + System.getProperty("os.name") + " " + System.getProperty("os.version") + ", "
                        + System.getProperty("os.arch"));
        String libc = output("getconf", "GNU_LIBC_VERSION");
        if (!libc.isEmpty()) {
            add("C library", libc);
        }
    }

    /**
     * Reports whether the JVM uses a class-data sharing (CDS) archive, which the launcher passes as a JVM option if one
     * exists.
     */
    private void archive(Streams streams) {
        for (String option : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            if (option.startsWith("-XX:SharedArchiveFile=") || option.startsWith("-XX:AOTCache=")) {
                findings.add(Finding.ok("program", "class-data archive", option.substring(option.indexOf('=') + 1)));
                return;
            }
        }
        if (Windows.IS_HOST) {
            return; // The Windows launcher uses no archive.
        }
        String setting = streams.variable("BLOCKDB_CDS");
        findings.add(Finding.warning(
                "program",
                "class-data archive",
                "none in use" + (setting.isEmpty() ? "" : " (BLOCKDB_CDS=" + setting + ")"),
                (setting.equals("off") ? "unset BLOCKDB_CDS and " : "")
                        + "run bin/blockdb-cds once, so that commands start faster"));
    }

    private void processors() {
        String model = line(Path.of("/proc/cpuinfo"), "model name");
        add(
                "processors",
                Runtime.getRuntime().availableProcessors() + " for this process"
                        + (model == null ? "" : ", " + model.replaceFirst("^\\s*:\\s*", "")));
        if (lacksShaInstructions(Path.of("/proc/cpuinfo"))) {
            add("SHA-256", "this processor has no SHA instructions, so bulk writes are about a quarter slower");
        }
        String limit = cgroup("cpu.max");
        if (limit != null && !limit.startsWith("max")) {
            add("cgroup processor limit", limit + " (quota and period in microseconds)");
        }
    }

    /**
     * Returns true if {@code cpuinfo} lists the processor's features without SHA instructions, and false if it has them
     * or lists no features. Linux calls the list "flags" on x86, and "Features" on Arm.
     */
    static boolean lacksShaInstructions(Path cpuinfo) {
        String flags = line(cpuinfo, "flags");
        String features = flags != null ? flags : line(cpuinfo, "Features");
        return features != null && !features.matches(".*\\b(sha_ni|sha2)\\b.*");
    }

    private void memory() {
        String total = line(Path.of("/proc/meminfo"), "MemTotal:");
        String available = line(Path.of("/proc/meminfo"), "MemAvailable:");
        if (total != null && available != null) {
            add("memory", size(total) + ", " + size(available) + " available");
        }
        String limit = cgroup("memory.max");
        if (limit != null && limit.matches("[0-9]{1,18}") && Long.parseLong(limit) < CGROUP_UNLIMITED) {
            add("cgroup memory limit", Sizes.format(Long.parseLong(limit)));
        }
        add("heap", Sizes.format(Runtime.getRuntime().maxMemory()) + " at most");
    }

    private static String size(String kilobytes) {
        String digits = kilobytes.replaceAll("[^0-9]", "");
        return digits.isEmpty() || digits.length() > 15 ? kilobytes : Sizes.format(Long.parseLong(digits) << 10);
    }

    private void openFiles() {
        String limits = line(Path.of("/proc/self/limits"), "Max open files");
        if (limits == null) {
            return;
        }
        String soft = limits.strip().split("\\s+")[0];
        if (soft.matches("[0-9]{1,9}") && Long.parseLong(soft) < OPEN_FILES_MIN) {
            findings.add(Finding.warning(
                    "machine",
                    "open files",
                    "limit " + soft,
                    "raise it to " + OPEN_FILES_MIN + " or more (ulimit -n): SSTables and segments are kept open"));
        } else {
            add("open files", "limit " + soft);
        }
    }

    /**
     * Returns the remainder of a file's first line that starts with {@code begin}, or null if there is no such line or
     * the file is unreadable.
     */
    private static @Nullable String line(Path file, String begin) {
        try {
            for (String line : Files.readAllLines(file, StandardCharsets.UTF_8)) {
                if (line.startsWith(begin)) {
                    return line.substring(begin.length()).strip();
                }
            }
            return null;
        } catch (IOException e) {
            return null; // not available on this system
        }
    }

    /** Reads the named limit of this process's cgroup (version 2), or returns null if it is unavailable. */
    private static @Nullable String cgroup(String name) {
        String group = line(Path.of("/proc/self/cgroup"), "0::");
        Path root = Path.of("/sys/fs/cgroup");
        // Also try the root: in a container, the cgroup path is the host's, but the files are mounted at the root.
        for (Path directory :
                List.of(root.resolve("." + (group == null ? "" : group)).normalize(), root)) {
            String limit = line(directory.resolve(name), "");
            if (limit != null) {
                return limit;
            }
        }
        return null;
    }

    /** Runs a program and returns the first line of its output, or an empty string if it cannot be run. */
    private static String output(String... command) {
        try {
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (InputStream in = process.getInputStream()) {
                String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
                return process.waitFor(2, TimeUnit.SECONDS)
                        ? text.strip().lines().findFirst().orElse("")
                        : "";
            }
        } catch (IOException e) {
            return "";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }
}
