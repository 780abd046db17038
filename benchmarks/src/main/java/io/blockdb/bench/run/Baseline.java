package io.blockdb.bench.run;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Another distribution of BlockDB, usually the last release, which is measured in the same rounds as this build.
 *
 * @param home the directory of the unpacked distribution
 * @param engineJars those of its jars that make up the embedded engine
 */
public record Baseline(Path home, List<Path> engineJars) {
    private static final String PREFIX = "baseline ";

    /** Ends the title of a row that concerns only the baseline. */
    public static final String ROW = " of the baseline";

    /** Finds the files of a distribution, and makes its class archives, which a first start would make during a measurement. */
    static Baseline prepare(Path directory) throws IOException {
        if (!Files.isExecutable(directory.resolve("bin/blockdb-server"))) {
            throw new IOException(directory + " has no bin/blockdb-server. Give --baseline an unpacked distribution.");
        }
        Path home = directory.toRealPath();
        List<Path> jars = new ArrayList<>();
        try (var found = Files.newDirectoryStream(home.resolve("lib"), "blockdb-{storage,proof}-*.jar")) {
            found.forEach(jars::add);
        }
        if (jars.isEmpty()) {
            throw new IOException(
                    directory + " has no lib/blockdb-storage-*.jar. Give --baseline an unpacked distribution.");
        }
        Child.output(home.resolve("bin/blockdb-cds").toString());
        return new Baseline(home, List.copyOf(jars));
    }

    /** Whether a system in the results is a baseline. */
    public static boolean isBaseline(String system) {
        return system.startsWith(PREFIX);
    }

    /** Its name in the results. */
    public String system() {
        return PREFIX + home.getFileName();
    }

    /** The name of one of several systems that it has in a row, such as a protocol. */
    public String system(String variant) {
        return system() + ", " + variant;
    }

    /** The program that starts its server. */
    public Path server() {
        return home.resolve("bin/blockdb-server");
    }
}
