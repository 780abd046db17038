package io.blockdb.db.signing;

import io.blockdb.db.LedgerKey;
import io.blockdb.db.format.Break;
import io.blockdb.ledger.Ledger;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The stolen keys of a ledger, according to its breaks, and where each of them ends.
 *
 * <p>A theft is reported for a retired key, with a tree of the ledger. But it outlives a restore. The ledger may then
 * lack that tree or the key, or have the key as active.
 *
 * <p>Threading: any thread.
 */
public final class CompromisedKeys {
    private final Ledger ledger;
    private final Source breaks;

    /** Gives the written and the waiting breaks. */
    @FunctionalInterface
    public interface Source {
        List<Break> all() throws IOException;
    }

    public CompromisedKeys(Ledger ledger, Source breaks) {
        this.ledger = ledger;
        this.breaks = breaks;
    }

    /** The break that records a theft. */
    public static Break entry(String keyId, KeyEnd end, long now, String author) {
        return Break.stolenKey(keyId, end.size(), end.root().toString(), now, author);
    }

    boolean has(String keyId) throws IOException {
        return !of(keyId, breaks.all()).isEmpty();
    }

    /** The breaks that report the theft of a key. */
    public static List<Break> of(String keyId, List<Break> all) {
        return all.stream()
                .filter(each ->
                        each.kind() == Break.Kind.STOLEN_KEY && each.subject().equals(keyId))
                .toList();
    }

    /** As {@code BlockDb.stolenKeys}. Of several reports, the earliest end counts. */
    public Map<String, KeyEnd> ends(List<LedgerKey> keys) throws IOException {
        List<Break> all = breaks.all();
        Map<String, KeyEnd> ends = new HashMap<>();
        for (LedgerKey key : keys) {
            List<Break> thefts = of(key.key().keyId(), all);
            if (!thefts.isEmpty()) {
                long size = key.active() ? blocks() : key.retiredAtHeight() + 1;
                for (Break theft : thefts) {
                    size = Math.min(size, sizeInThisHistory(theft, all));
                }
                ends.put(key.key().keyId(), endAt(size));
            }
        }
        return Map.copyOf(ends);
    }

    /**
     * Verifiers take all ends for one history. So if the reported tree is lost, the key ends with the blocks that
     * survived.
     */
    private long sizeInThisHistory(Break theft, List<Break> all) throws IOException {
        if (hasTree(theft.blocks(), theft.root())) {
            return theft.blocks();
        }
        return all.stream()
                .filter(each -> each.kind().isLoss() && each.blocks() < theft.blocks())
                .max(Comparator.comparingLong(Break::at))
                .orElse(theft)
                .blocks();
    }

    /** Checks the arguments of {@code BlockDb.reportStolenKey}, and returns where the key ends by them. */
    public KeyEnd reportedEnd(List<LedgerKey> keys, String keyId, @Nullable Checkpoint kept) throws IOException {
        LedgerKey key = keys.stream()
                .filter(each -> each.key().keyId().equals(keyId))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the ledger has no key with that id: expected one of "
                        + keys.stream().map(each -> each.key().keyId()).toList()));
        if (key.active()) {
            throw new IllegalArgumentException(
                    "key " + keyId + " is not retired yet: change it first, with 'key rotate'");
        }
        long retired = key.retiredAtHeight() + 1;
        if (kept != null
                && (kept.treeSize() == 0 || !kept.origin().equals(key.key().origin()))) {
            throw new IllegalArgumentException("expected a checkpoint with blocks of ledger "
                    + key.key().origin() + ", found one with " + kept.treeSize() + " of " + kept.origin());
        }
        if (kept == null || kept.treeSize() > retired) {
            return endAt(retired);
        }
        if (!hasTree(kept.treeSize(), kept.root().toString())) {
            throw new IllegalArgumentException("the ledger does not continue the checkpoint of " + kept.treeSize()
                    + " blocks. If the thief has signed it, give an older one");
        }
        return endAt(kept.treeSize());
    }

    private boolean hasTree(long size, String root) throws IOException {
        return size <= blocks() && ledger.tree().rootAt(size).toString().equals(root);
    }

    private KeyEnd endAt(long size) throws IOException {
        return new KeyEnd(size, ledger.tree().rootAt(size), true);
    }

    private long blocks() {
        return Objects.requireNonNull(ledger.head()).blocks();
    }
}
