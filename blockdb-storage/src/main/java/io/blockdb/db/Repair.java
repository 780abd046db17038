package io.blockdb.db;

import io.blockdb.db.repair.DatabaseRepair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Repairs a damaged database. */
public final class Repair {
    private Repair() {}

    /**
     * Repairs a database that is not open. If nothing can replace the damaged blocks of the ledger, the ledger stays as
     * it is, and the report lists what is lost.
     *
     * @param findings the damage that verify found: the path relative to the data directory, and a description
     * @param copy directory of a backup or another copy of this database, to take blocks from; null if there is none
     * @throws BackupRefusedException if the copy belongs to another ledger; nothing was changed
     * @throws DatabaseInUseException if the database is open
     * @throws IOException if a file cannot be read or written; the next repair continues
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
