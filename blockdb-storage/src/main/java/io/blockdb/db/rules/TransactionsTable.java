package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _tx}, which stores the outcome of each transaction that has an id. A transaction has at most
 * one entry, which is final.
 */
public final class TransactionsTable extends SystemTable {
    /** The lowest feature version that supports {@code _tx}. */
    public static final int LEVEL = 2;

    private static final String COMMITTED = "committed";
    private static final String ABORTED = "aborted";
    private static final String DONE = "done";

    /**
     * The outcome of a transaction, parsed from a value of {@code _tx}.
     *
     * @param reason why the transaction was aborted; empty if it was committed
     */
    public record Entry(boolean committed, String reason) {}

    @Override
    TableName name() {
        return SystemTables.TRANSACTIONS;
    }

    /**
     * Parses a value of {@code _tx}. The outcome {@code done}, which a participant records when it applies its part,
     * counts as committed.
     */
    public static Entry parse(byte[] value) throws CorruptionException {
        Map<String, String> fields = SystemTables.parse(value);
        String outcome = fields.get("outcome");
        if (!COMMITTED.equals(outcome) && !DONE.equals(outcome) && !ABORTED.equals(outcome)) {
            throw new CorruptionException(
                    SystemTables.TRANSACTIONS.toString(),
                    0,
                    0,
                    "outcome: expected committed, done or aborted, found " + outcome);
        }
        return new Entry(!ABORTED.equals(outcome), fields.getOrDefault("reason", ""));
    }

    /** Returns the key under which {@code _tx} stores the outcome of a transaction id. */
    public static byte[] key(String transaction) {
        return transaction.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.EndTransaction end ? key(end.transaction()) : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        return value((Operation.EndTransaction) op.operation());
    }

    static byte[] value(Operation.EndTransaction end) {
        return SystemTables.json(out -> {
            out.writeStringField("outcome", end.committed() ? COMMITTED : ABORTED);
            if (!end.committed()) {
                out.writeStringField("reason", end.reason());
            }
        });
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        if (op.rules().batchLevel() < LEVEL) {
            throw op.refuse(
                    Reason.LEVEL_CONFLICT,
                    "outcomes of transactions need level " + LEVEL + " of the rules, which is "
                            + op.rules().batchLevel());
        }
        DecisionView.CurrentEntry current = op.current();
        if (current != null) {
            String id = ((Operation.EndTransaction) op.operation()).transaction();
            throw op.refuse(
                    Reason.TRANSACTION_ENDED,
                    "transaction " + id + " has already ended: see _tx, sequence " + current.sequence());
        }
        return op.adds(valueOf(op));
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (history.level < LEVEL && history.isWhole) {
            return "an outcome of a transaction needs level " + LEVEL + " of the rules, found " + history.level;
        }
        String id = new String(leaf.key(), StandardCharsets.US_ASCII);
        OpenPart part = history.parts.remove(id);
        if (value == null || !parse(value).committed()) {
            return null;
        }
        DoneRecord done = DoneRecord.parse(value);
        if (part != null) {
            boolean matchesPart = done != null
                    && done.equals(new DoneRecord(part.home(), done.decision(), part.sequence(), part.entries()));
            return matchesPart
                    ? checkBatch(id, part.entries(), part.digest(), history)
                    : "transaction " + id + " does not end the part that it has prepared";
        }
        if (done != null && history.isWhole) {
            return "transaction " + id + " ends a part that is not open";
        }
        CommitRecord decision = CommitRecord.parse(value);
        return decision == null ? null : checkBatch(id, decision.entries(), decision.digest(), history);
    }

    private static @Nullable String checkBatch(String id, int entries, Hash digest, SystemTableHistory history) {
        MerkleTree written = new MerkleTree();
        history.batch.forEach(leaf -> written.append(leaf.hash()));
        return written.size() == entries && written.root().equals(digest)
                ? null
                : "entries of transaction " + id + ": expected " + entries + " with digest " + digest + ", found "
                        + written.size() + " with " + written.root();
    }
}
