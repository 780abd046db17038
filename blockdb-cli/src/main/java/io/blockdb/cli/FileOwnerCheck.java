package io.blockdb.cli;

import io.blockdb.cli.output.ErrorOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Warns if a command that ran as root leaves root-owned files in another user's data directory. A server that runs as
 * that user may then be unable to start, write or sign. This class does not change the owner itself, because that user
 * could meanwhile replace a file with a link.
 */
final class FileOwnerCheck {
    private static final String ROOT = "root";

    private FileOwnerCheck() {}

    static void run(Path directory, ErrorOutput messages) {
        if (!ROOT.equals(System.getProperty("user.name"))) {
            return;
        }
        try {
            Path real = directory.toRealPath();
            String owner = ownerOf(real);
            if (owner.equals(ROOT)) {
                return;
            }
            try (Stream<Path> files = Files.walk(real)) {
                files.filter(file -> !file.startsWith(real.resolve("lost+found")) && ROOT.equals(ownerOf(file)))
                        .findFirst()
                        .ifPresent(file -> messages.warning(file + " belongs to root, but the database belongs to user "
                                + owner + ". A server that runs as that user may fail. Run: chown -R " + owner + " "
                                + real));
            }
        } catch (IOException | UncheckedIOException ignored) {
            // Skip the owner check, and do not fail the command: the directory does not exist, or a server is changing
            // it.
        }
    }

    private static String ownerOf(Path file) {
        try {
            return Files.getOwner(file, LinkOption.NOFOLLOW_LINKS).getName();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
