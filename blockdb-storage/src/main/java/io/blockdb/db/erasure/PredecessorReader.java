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
 * Reads the records of the earlier ledgers that a database continues (its predecessors), so that an admin can be
 * reminded to repeat erasures and legal holds there.
 *
 * <p>Each predecessor is recorded in {@code _holds}, as a released hold whose reason is that ledger's last checkpoint.
 * That table suits because only admins write to it, auditors read it, and its entries cannot be erased.
 */
public final class PredecessorReader {
    private static final String PREFIX = "continues-";

    private PredecessorReader() {}

    /** Returns the name of the hold that records the checkpoint's ledger as a predecessor. */
    public static String name(Checkpoint checkpoint) {
        return PREFIX + checkpoint.origin().ledgerId();
    }

    /** Returns the key range of {@code _holds} that may contain predecessor records. */
    public static KeyRange keys() {
        return KeyRange.prefix(PREFIX.getBytes(UTF_8));
    }

    /**
     * Returns the predecessor's checkpoint from an entry of {@code _holds}. The result is empty for an ordinary hold
     * with a similar name.
     */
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
     * Returns a message that reminds an admin to repeat an operation in the predecessor databases; empty if there are
     * none.
     *
     * @param what the name of the operation, such as {@code erasure}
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
     * Returns the reminder for the predecessors that are recorded in a snapshot; empty if there are none. A read error
     * becomes part of the message, so that it cannot fail the operation.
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

    /** Returns the message that replaces the reminder when the predecessor records cannot be read. */
    public static String doubt(String what, String failure) {
        return "if this database continues another one, " + advice(what) + ". That could not be looked up: " + failure;
    }

    private static String advice(String what) {
        return "repeat the " + what + " there, and in every database that it continues";
    }
}
