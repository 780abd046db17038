package io.blockdb.service;

import io.blockdb.db.erasure.PredecessorReader;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Gives the command line and the server access to a database's <i>predecessors</i>: the earlier ledgers that the
 * database continues. Each predecessor is recorded as a released legal hold that contains the predecessor's last
 * checkpoint.
 */
public final class Predecessors {
    private Predecessors() {}

    /** Returns the name of the released legal hold that records the checkpoint's ledger as a predecessor. */
    public static String name(Checkpoint checkpoint) {
        return PredecessorReader.name(checkpoint);
    }

    /**
     * Returns the last checkpoint of each predecessor, sorted by ledger id. The caller needs the auditor role.
     *
     * @param snapshot a snapshot of the database or, with shards, of shard 0
     */
    public static List<Checkpoint> checkpoints(StoreSnapshot snapshot) throws IOException {
        List<Checkpoint> previous = new ArrayList<>();
        try (ScanCursor holds =
                snapshot.scan(StoreScan.of(SystemTables.HOLDS, PredecessorReader.keys(), EntryDetail.VALUE))) {
            while (holds.next()) {
                byte[] value = Objects.requireNonNull(holds.entry().revision().value(), "a hold is never erased");
                PredecessorReader.parse(holds.key(), value).ifPresent(previous::add);
            }
        }
        return previous;
    }

    /**
     * Returns a reminder for an admin to repeat an operation in the predecessor databases; empty if there are none. The
     * operation has already succeeded, so a failure to read the predecessors becomes a warning in the result.
     *
     * @param what the name of the operation, such as {@code hold}
     */
    public static List<String> reminders(Task<StoreSnapshot> now, String what) {
        try {
            return PredecessorReader.reminder(checkpoints(now.run()), what).stream()
                    .toList();
        } catch (IOException | StoreException e) {
            return List.of(PredecessorReader.doubt(what, String.valueOf(e.getMessage())));
        }
    }
}
