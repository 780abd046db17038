package io.blockdb.db;

import io.blockdb.db.repair.DatabaseRepair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Repairs a corrupt database offline. */
public final class Repair {
    private Repair() {}

    /**
     * Repairs a database that is not open. If there is no replacement for the ledger's corrupt blocks, the ledger is
     * left as it is, and the report lists what is lost.
     *
     * @param findings the corruption that verification found, as a map from each file's path, relative to the data
     *     directory, to a description
     * @param copy the directory of a backup or another copy of this database, from which to take intact blocks; null if
     *     there is none
     * @throws BackupRefusedException if the copy belongs to another ledger; nothing was changed
     * @throws DatabaseInUseException if the database is open
     * @throws IOException if a file cannot be read or written; the next call resumes the repair
     */
    public static RepairReport repair(
            Path directory, Options options, Map<String, String> findings, @Nullable Path copy, CopyProgress progress)
            throws IOException {
        return new DatabaseRepair(
                        directory,
                        options,
                        findings,
                        copy,
                        (root, how) -> BlockDb.open(root, how).close(),
                        progress)
                .run();
    }
}
