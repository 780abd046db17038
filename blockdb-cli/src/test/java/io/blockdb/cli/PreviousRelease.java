package io.blockdb.cli;

import java.nio.file.Files;
import java.nio.file.Path;

/** What tests may expect of the release that {@code -Dblockdb.previous} names. */
final class PreviousRelease {
    /** That release signs no counts, merges no proposals, erases no revisions, and its follower keeps no stamps. */
    static final boolean IS_0_3 =
            Files.exists(Path.of(System.getProperty("blockdb.previous", ""), "lib/blockdb-cli-0.3.0.jar"));

    private PreviousRelease() {}
}
