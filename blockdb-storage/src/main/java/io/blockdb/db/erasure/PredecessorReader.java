package io.blockdb.db.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.KeyRange;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.ReadView;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads which ledgers a database continues. Each is recorded in {@code _holds}, as a released hold whose reason is the
 * ledger's last checkpoint. Only an admin writes to that table, auditors read it, and its entries cannot be erased.
 */
public final class PredecessorReader {
    private static final String PREFIX = "continues-";

    private PredecessorReader() {}

    /** The name of a checkpoint's record. */
    public static String name(Checkpoint checkpoint) {
        return PREFIX + checkpoint.origin().ledgerId();
    }

    /** The keys of {@code _holds} that may be such records. */
    public static KeyRange keys() {
        return KeyRange.prefix(PREFIX.getBytes(UTF_8));
    }

    /** The checkpoint in an entry of {@code _holds}. Empty for an ordinary hold with a similar name. */
    public static Optional<Checkpoint> parse(byte[] key, byte[] value) throws IOException {
        HoldsTable.Entry hold = HoldsTable.parse(key, value);
        try {
            return Optional.of(Checkpoint.parse(hold.reason()))
                    .filter(checkpoint -> name(checkpoint).equals(hold.name()));
        } catch (MalformedException e) {
            return Optional.empty();
        }
    }

    /**
     * Tells an admin that the previous database needs the same change. Empty if there is none.
     *
     * @param what such as {@code erasure}
     */
    public static Optional<String> reminder(List<Checkpoint> previous, String what) {
        return previous.stream()
                .findFirst()
                .map(first -> "this database continues another one, which has its own copies and the history (ledger "
                        + first.origin().ledgerId()
                        + (previous.size() == 1 ? "" : " and " + (previous.size() - 1) + " more") + "): "
                        + advice(what));
    }

    /**
     * As {@link #reminder(List, String)} for the records that a view sees. It never fails, so that the change does not.
     */
    public static Optional<String> reminder(ReadView view, String what) {
        List<Checkpoint> previous = new ArrayList<>();
        try (KeyCursor holds = view.cursor(SystemTables.HOLDS, keys())) {
            while (holds.next()) {
                parse(holds.key(), holds.value()).ifPresent(previous::add);
            }
        } catch (IOException e) {
            return Optional.of(doubt(what, String.valueOf(e.getMessage())));
        }
        return reminder(previous, what);
    }

    /** Stands in for the reminder if the records cannot be read. */
    public static String doubt(String what, String failure) {
        return "if this database continues another one, " + advice(what) + ". That could not be looked up: " + failure;
    }

    private static String advice(String what) {
        return "repeat the " + what + " there, and in every database that it continues";
    }
}
