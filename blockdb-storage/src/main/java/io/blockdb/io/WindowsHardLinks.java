package io.blockdb.io;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts a file's hard links on Windows, where Java cannot, by running {@code fsutil hardlink list}, which prints one
 * line per link.
 *
 * @param fsutil the path of the executable
 */
record WindowsHardLinks(Path fsutil) {
    private static final Logger LOG = LoggerFactory.getLogger(WindowsHardLinks.class);

    /**
     * Returns an instance that runs {@code fsutil.exe} from the Windows system directory, and never one from the search
     * path.
     */
    static WindowsHardLinks ofSystem() {
        return new WindowsHardLinks(
                Path.of(System.getenv().getOrDefault("SystemRoot", "C:\\Windows"), "System32", "fsutil.exe"));
    }

    /**
     * Returns whether a file is known to have more than one hard link. Returns false if {@code fsutil} fails, as it
     * does on file systems without hard links.
     */
    boolean hasOtherNames(Path file) {
        try {
            Process process = new ProcessBuilder(
                            fsutil.toString(),
                            "hardlink",
                            "list",
                            file.toAbsolutePath().toString())
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            process.getOutputStream().close();
            try (InputStream output = process.getInputStream()) {
                long names = new String(output.readAllBytes(), ISO_8859_1)
                        .lines()
                        .filter(line -> !line.isBlank())
                        .count();
                return process.onExit().join().exitValue() == 0 && names > 1;
            }
        } catch (IOException e) {
            LOG.warn(
                    "it is not known whether {} has hard links, so a copy that shares it may be lost: {}",
                    file,
                    e.toString());
            return false;
        }
    }
}
