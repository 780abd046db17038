package io.blockdb.service;

import io.blockdb.db.erasure.PredecessorReader;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** The ledgers that a database continues, as the faces read them. */
public final class Predecessors {
    private Predecessors() {}

    /** The name of the released hold that records a checkpoint. */
    public static String name(Checkpoint checkpoint) {
        return PredecessorReader.name(checkpoint);
    }

    /**
     * The recorded checkpoints, sorted by the ids of their ledgers. It needs the role auditor.
     *
     * @param moment with shards, of shard 0
     */
    public static List<Checkpoint> checkpoints(StoreSnapshot moment) throws IOException {
        List<Checkpoint> previous = new ArrayList<>();
        try (ScanCursor holds =
                moment.scan(StoreScan.of(SystemTables.HOLDS, PredecessorReader.keys(), EntryDetail.VALUE))) {
            while (holds.next()) {
                byte[] value = Objects.requireNonNull(holds.entry().revision().value(), "a hold is never erased");
                PredecessorReader.parse(holds.key(), value).ifPresent(previous::add);
            }
        }
        return previous;
    }

    /**
     * Tells an admin that the previous database needs the same change. Empty if there is none. The change is made, so a
     * failure is only a warning.
     *
     * @param what such as {@code hold}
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
