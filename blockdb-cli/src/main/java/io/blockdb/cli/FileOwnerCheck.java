package io.blockdb.cli;

import io.blockdb.cli.output.ErrorOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Warns if a command that ran as root leaves files of root in another user's database, because a server that runs as
 * that user may be unable to start, write or sign. It does not change their owner itself: that user could replace a
 * file by a link meanwhile.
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
            // The directory does not exist, or a server is changing it. Neither is a failure of the command.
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
