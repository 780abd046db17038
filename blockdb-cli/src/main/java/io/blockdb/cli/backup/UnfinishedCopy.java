package io.blockdb.cli.backup;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.BackupRefusedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reports the incomplete copy that is left when copying a database fails, for example because the disk is full. */
final class UnfinishedCopy {
    /** The name of the marker file of an incomplete copy. */
    private static final String MARK = "BACKUP.part";

    private UnfinishedCopy() {}

    /** Prints a note if the directory holds an incomplete copy that another run can complete. */
    static void report(IOException failure, Path directory, ErrorOutput messages) {
        if (!(failure instanceof BackupRefusedException) && Files.exists(directory.resolve(MARK))) {
            messages.note("the copy in " + directory + " is not complete; run the command again to continue it");
        }
    }
}
