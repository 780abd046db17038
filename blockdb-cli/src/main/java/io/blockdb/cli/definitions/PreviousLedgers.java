package io.blockdb.cli.definitions;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The ledgers that a database continues. Each is recorded in {@code _holds}, as a released hold whose reason is the
 * ledger's last checkpoint. Only an admin writes to that table, auditors read it, and its entries cannot be erased.
 */
public final class PreviousLedgers {
    private static final String PREFIX = "continues-";

    private PreviousLedgers() {}

    /** The key of a checkpoint's record. */
    static String key(Checkpoint checkpoint) {
        return PREFIX + checkpoint.origin().ledgerId();
    }

    /** The recorded checkpoints, sorted by the ids of their ledgers. It needs the role auditor. */
    public static List<Checkpoint> checkpoints(Database db) throws IOException {
        List<Checkpoint> checkpoints = new ArrayList<>();
        for (Map.Entry<String, SystemEntry> hold :
                SystemEntry.newest(db.now(), SystemEntry.HOLDS, PREFIX).entrySet()) {
            try {
                Checkpoint checkpoint =
                        Checkpoint.parse(hold.getValue().fields().text("reason"));
                if (key(checkpoint).equals(hold.getKey())) {
                    checkpoints.add(checkpoint);
                }
            } catch (MalformedException e) {
                // This is an ordinary hold with a similar name.
            }
        }
        return checkpoints;
    }

    /**
     * Tells an admin that the previous database needs the same command, if there is one. The command has done its work, so
     * a failure is only a warning.
     *
     * @param what such as {@code erasure}
     */
    public static void remind(Database db, ErrorOutput messages, String what) {
        try {
            List<Checkpoint> previous = checkpoints(db);
            if (!previous.isEmpty()) {
                messages.note(
                        "this database continues another one, which has its own copies and the history (ledger %s%s):"
                                        .formatted(
                                                previous.get(0).origin().ledgerId(),
                                                previous.size() == 1 ? "" : " and " + (previous.size() - 1) + " more")
                                + " repeat the " + what + " there, and in every database that it continues");
            }
        } catch (IOException e) {
            messages.warning("if this database continues another one, repeat the " + what
                    + " there, and in every database that it continues. That could not be looked up: "
                    + ErrorReport.text(e));
        }
    }
}
