package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Streams;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Runs commands on one directory within this process, but with the behaviour of a separate process. */
public final class CliHarness {
    /** The exit code and output of a command. */
    public record Result(int exit, byte[] outBytes, String err) {
        public String out() {
            return new String(outBytes, StandardCharsets.UTF_8);
        }

        /** Asserts that the command succeeded with only a verdict as its message, and returns its output. */
        String proved() {
            assertTrue(err.matches("✓ .*\n(  Signed by: .*\n)+(  .*\n)*"), err);
            assertEquals(ExitCode.DONE, exit);
            return out();
        }

        /** Asserts that the command succeeded without a message, and returns its output. */
        String done() {
            assertEquals("", err);
            assertEquals(ExitCode.DONE, exit);
            return out();
        }

        /**
         * Asserts that the command failed with this exit code, with nothing on standard output and this line on
         * standard error.
         */
        void failed(int exit, String message) {
            assertEquals(message + "\n", err);
            assertEquals(exit, this.exit);
            assertEquals("", out());
        }
    }

    private final Path directory;
    private final Map<String, String> environment = new HashMap<>();
    private byte[] input = new byte[0];
    private String terminals = "";
    private InstantSource clock = InstantSource.system();

    public CliHarness(Path directory) {
        this.directory = directory;
        environment.put("BLOCKDB_DATA_DIR", directory.toString());
    }

    Path directory() {
        return directory;
    }

    public CliHarness set(String variable, String value) {
        environment.put(variable, value);
        return this;
    }

    String variable(String name) {
        return environment.getOrDefault(name, "");
    }

    public CliHarness unset(String variable) {
        environment.remove(variable);
        return this;
    }

    CliHarness terminals(String descriptors) {
        terminals = descriptors;
        return this;
    }

    CliHarness clock(InstantSource other) {
        clock = other;
        return this;
    }

    CliHarness input(String text) {
        return input(text.getBytes(StandardCharsets.UTF_8));
    }

    CliHarness input(byte[] bytes) {
        input = bytes;
        return this;
    }

    public Result run(String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exit = run(out, err, arguments);
        return new Result(exit, out.toByteArray(), err.toString(StandardCharsets.UTF_8));
    }

    int run(OutputStream out, OutputStream err, String... arguments) {
        Streams streams = new Streams(new ByteArrayInputStream(input), out, err, terminals, environment);
        return new Cli(new CliSession(streams, clock)).run(arguments);
    }

    /** Every file below the directory with its hash, to see whether a byte changed. */
    Map<String, String> fingerprint() throws IOException {
        Map<String, String> files = new TreeMap<>();
        List<Path> paths = new ArrayList<>();
        try (Stream<Path> walk = Files.walk(directory)) {
            walk.forEach(paths::add);
        }
        for (Path path : paths) {
            String content = Files.isRegularFile(path) ? sha256(Files.readAllBytes(path)) : "directory";
            files.put(directory.relativize(path).toString(), content + " " + Files.getLastModifiedTime(path));
        }
        return files;
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }
}
