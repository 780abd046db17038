package io.blockdb.cli.definitions;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.proof.Checkpoint;
import io.blockdb.service.Predecessors;
import java.io.IOException;
import java.util.List;

/**
 * Looks up a database's predecessors: the earlier ledgers that it continues after an import with definitions. The
 * command line does this itself, because a server of release 0.4.0 sends no reminders about them.
 */
public final class PreviousLedgers {
    private PreviousLedgers() {}

    /** Returns the key in {@code _holds} that records a checkpoint's ledger as a predecessor. */
    static String key(Checkpoint checkpoint) {
        return Predecessors.name(checkpoint);
    }

    /** Returns the last checkpoint of each predecessor, sorted by ledger id. The caller needs the auditor role. */
    public static List<Checkpoint> checkpoints(Database db) throws IOException {
        return Predecessors.checkpoints(db.now());
    }

    /**
     * Returns a reminder for the admin to repeat an operation in the predecessor databases; empty if there are none.
     *
     * @param what the name of the operation, such as {@code hold}
     */
    public static List<String> reminders(Database db, String what) {
        return Predecessors.reminders(db::now, what);
    }

    /** Prints a note that reminds the admin to repeat an operation in the predecessor databases, if there are any. */
    public static void remind(Database db, ErrorOutput messages, String what) {
        reminders(db, what).forEach(messages::note);
    }
}
