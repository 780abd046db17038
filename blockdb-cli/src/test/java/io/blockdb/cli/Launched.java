package io.blockdb.cli;

import io.blockdb.cli.years.MovableClock;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Starts processes of the packaged launcher with a minimal environment, on the JDK that runs the test. */
public final class Launched {
    /** The launcher. */
    public static final String CLI = Path.of(System.getProperty("blockdb.distribution", "../target/blockdb"))
            .toAbsolutePath()
            .resolve("bin/blockdb-cli")
            .toString();

    /** The second compiler would take half of the processor time of a process that lives for seconds. */
    public static final String SHORT_LIFE = "-XX:TieredStopAtLevel=1";

    /** The exit code and output of a process. */
    public record Outcome(int exit, String out, String err) {}

    private Launched() {}

    /** Prepares a process whose standard error is discarded. It uses the class-data archive if the build made one. */
    public static ProcessBuilder prepare(String... command) {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().retainAll(MovableClock.inheritedVariables());
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        builder.environment()
                .putAll(Map.of(
                        "LANG",
                        "C",
                        "PATH",
                        "/usr/bin:/bin",
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "BLOCKDB_CDS",
                        "use",
                        "BLOCKDB_JAVA_OPTS",
                        SHORT_LIFE));
        return builder.redirectInput(new File("/dev/null")).redirectError(ProcessBuilder.Redirect.DISCARD);
    }

    /**
     * Whether this process was started with a signal ignored, as {@code nohup} does with SIGHUP, and a shell with
     * SIGINT for background processes. Processes started from here then ignore it as well, and no program in between
     * can change that.
     */
    static boolean isIgnored(int signal) throws IOException {
        Path status = Path.of("/proc/self/status");
        if (!Files.exists(status)) {
            return false;
        }
        String ignored = Files.readAllLines(status).stream()
                .filter(line -> line.startsWith("SigIgn:"))
                .findFirst()
                .orElse("SigIgn:0");
        long mask = Long.parseUnsignedLong(
                ignored.substring(ignored.indexOf(':') + 1).strip(), 16);
        return (mask & 1L << signal - 1) != 0;
    }

    /**
     * Sends a signal, such as {@code STOP} or {@code 15}, and returns whether the process was there. It uses the shell's
     * builtin, because a small system has no program {@code kill}.
     */
    static boolean signal(Process process, String signal) throws IOException {
        Process shell = prepare("/bin/sh", "-c", "kill -" + signal + " " + process.pid())
                .start();
        return shell.onExit().join().exitValue() == 0;
    }

    /** Runs a shell script, in which {@code $CLI} is the launcher and {@code $DIR} the database's directory. */
    static Outcome script(Path directory, String script) throws Exception {
        ProcessBuilder builder = prepare("/bin/sh", "-c", script);
        builder.environment().put("CLI", CLI);
        builder.environment().put("DIR", directory.toString());
        return run(builder);
    }

    /** Runs the launcher. */
    static Outcome cli(String... arguments) throws Exception {
        String[] command = new String[arguments.length + 1];
        command[0] = CLI;
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        return run(prepare(command));
    }

    /** Runs a process to its end. */
    public static Outcome run(ProcessBuilder builder) throws Exception {
        Path out = Files.createTempFile("launched", ".out");
        Path err = Files.createTempFile("launched", ".err");
        try {
            Process process = builder.redirectOutput(out.toFile())
                    .redirectError(err.toFile())
                    .start();
            if (!process.waitFor(10, TimeUnit.MINUTES)) {
                process.destroyForcibly();
                throw new AssertionError(
                        "still running: " + Arrays.toString(builder.command().toArray()));
            }
            return new Outcome(
                    process.exitValue(),
                    Files.readString(out, StandardCharsets.UTF_8),
                    Files.readString(err, StandardCharsets.UTF_8));
        } finally {
            Files.delete(out);
            Files.delete(err);
        }
    }
}
