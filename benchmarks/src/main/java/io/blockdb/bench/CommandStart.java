package io.blockdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The time of {@code blockdb-cli get} as a whole process, beside that of a JVM that does nothing. Medians of pairs of runs.
 *
 * @param ratio the first time divided by the second
 */
record CommandStart(double getMillis, double bareMillis, double ratio) {

    private static final int PAIRS = 21;

    /** Measures a distribution with its class-data archive, on a new database with one key. */
    static CommandStart measure(Path distribution, Path database) throws IOException, InterruptedException {
        String cli = distribution.resolve("bin/blockdb-cli").toString();
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        millis(distribution.resolve("bin/blockdb-cds").toString());
        millis(cli, "-d", database.toString(), "put", "key", "value");
        List<Double> gets = new ArrayList<>();
        List<Double> bare = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < PAIRS; i++) {
            gets.add(millis(cli, "-d", database.toString(), "get", "key"));
            bare.add(millis(java, "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-version"));
            ratios.add(gets.get(i) / bare.get(i));
        }
        return new CommandStart(new Spread(gets).median(), new Spread(bare).median(), new Spread(ratios).median());
    }

    private static double millis(String... command) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("BLOCKDB_JAVA_HOME", System.getProperty("java.home"));
        long begun = System.nanoTime();
        Process process = builder.start();
        byte[] output = process.getInputStream().readAllBytes();
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + new String(output, UTF_8));
        }
        return (System.nanoTime() - begun) / 1e6;
    }
}
