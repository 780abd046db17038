package io.blockdb.bench.run;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Creates, measures and deletes database directories. */
public final class Directories {
    private Directories() {}

    /** Creates an empty directory, and deletes an existing one first. */
    public static Path fresh(Path directory) throws IOException {
        delete(directory);
        return Files.createDirectories(directory);
    }

    public static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        }
    }

    /** Space that a directory takes on disk, in bytes, measured with {@code du}, because Java cannot detect holes. */
    public static long diskBytes(Path directory) throws IOException {
        Process du = new ProcessBuilder("du", "-s", "-B1", directory.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String line = new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        int tab = line.indexOf('\t');
        if (tab < 0) {
            throw new IOException("du has no output for " + directory);
        }
        return Long.parseLong(line.substring(0, tab));
    }
}
