package io.blockdb.cli;

import java.nio.file.Files;
import java.nio.file.Path;

/** What tests may expect of the release that {@code -Dblockdb.previous} names. */
final class PreviousRelease {
    /** That release signs no counts, merges no proposals, erases no revisions, and its follower keeps no stamps. */
    static final boolean IS_0_3 = is("0.3.0");

    /** These releases know no recording gaps, totals or packed segments, and their follower ignores the trigger for authors. */
    static final boolean IS_BEFORE_0_5 = IS_0_3 || is("0.4.0");

    private PreviousRelease() {}

    private static boolean is(String version) {
        return Files.exists(Path.of(System.getProperty("blockdb.previous", ""), "lib/blockdb-cli-" + version + ".jar"));
    }
}
