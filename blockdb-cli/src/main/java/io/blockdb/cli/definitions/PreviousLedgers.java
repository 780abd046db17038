package io.blockdb.cli.definitions;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.proof.Checkpoint;
import io.blockdb.service.Predecessors;
import java.io.IOException;
import java.util.List;

/**
 * The ledgers that a database continues. The commands look them up by themselves, because a server of 0.4.0 does not
 * remind.
 */
public final class PreviousLedgers {
    private PreviousLedgers() {}

    /** The key of a checkpoint's record. */
    static String key(Checkpoint checkpoint) {
        return Predecessors.name(checkpoint);
    }

    /** As {@link Predecessors#checkpoints}. */
    public static List<Checkpoint> checkpoints(Database db) throws IOException {
        return Predecessors.checkpoints(db.now());
    }

    /** As {@link Predecessors#reminders}. */
    public static List<String> reminders(Database db, String what) {
        return Predecessors.reminders(db::now, what);
    }

    /** Prints the {@link #reminders}. */
    public static void remind(Database db, ErrorOutput messages, String what) {
        reminders(db, what).forEach(messages::note);
    }
}
