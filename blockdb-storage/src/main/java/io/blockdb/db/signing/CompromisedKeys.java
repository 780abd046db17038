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
 * Determines which keys of a ledger are compromised, and at which tree size the validity of each ends. Compromises are
 * stored as recording gaps ({@link Break}).
 *
 * <p>A compromise is reported for a retired key, and names the last tree that the key may sign. The report survives a
 * restore from an older backup, so the ledger may lack that tree or the key, or still list the key as active.
 *
 * <p>Threading: thread-safe.
 */
public final class CompromisedKeys {
    private final Ledger ledger;
    private final Source breaks;

    /** Supplies all recording gaps: those in the ledger, and those that are still waiting to be written to it. */
    @FunctionalInterface
    public interface Source {
        List<Break> all() throws IOException;
    }

    public CompromisedKeys(Ledger ledger, Source breaks) {
        this.ledger = ledger;
        this.breaks = breaks;
    }

    /**
     * Creates the recording gap that reports a key compromise.
     *
     * @param now the time of the report, in microseconds since the epoch
     */
    public static Break entry(String keyId, KeyEnd end, long now, String author) {
        return Break.stolenKey(keyId, end.size(), end.root().toString(), now, author);
    }

    boolean has(String keyId) throws IOException {
        return !of(keyId, breaks.all()).isEmpty();
    }

    /** Returns those recording gaps in {@code all} that report the compromise of a key. */
    public static List<Break> of(String keyId, List<Break> all) {
        return all.stream()
                .filter(each ->
                        each.kind() == Break.Kind.STOLEN_KEY && each.subject().equals(keyId))
                .toList();
    }

    /**
     * Returns, by key id, the tree at which the validity of each compromised key among {@code keys} ends. If a key was
     * reported several times, the smallest tree counts.
     */
    public Map<String, KeyEnd> ends(List<LedgerKey> keys) throws IOException {
        List<Break> all = breaks.all();
        Map<String, KeyEnd> ends = new HashMap<>();
        for (LedgerKey key : keys) {
            List<Break> reports = of(key.key().keyId(), all);
            if (!reports.isEmpty()) {
                long size = key.active() ? blocks() : key.retiredAtHeight() + 1;
                for (Break report : reports) {
                    size = Math.min(size, sizeInThisHistory(report, all));
                }
                ends.put(key.key().keyId(), endAt(size));
            }
        }
        return Map.copyOf(ends);
    }

    /**
     * Returns the tree size at which a report ends its key's validity in the current ledger. Verifiers require all
     * roots in a key list to belong to one history. So if the reported tree was lost, as in a restore, the key ends at
     * the last surviving block.
     */
    private long sizeInThisHistory(Break report, List<Break> all) throws IOException {
        if (hasTree(report.blocks(), report.root())) {
            return report.blocks();
        }
        return all.stream()
                .filter(each -> each.kind().isLoss() && each.blocks() < report.blocks())
                .max(Comparator.comparingLong(Break::at))
                .orElse(report)
                .blocks();
    }

    /**
     * Validates a report of a key compromise, and returns the tree at which the key's validity ends.
     *
     * @param kept a checkpoint from before the compromise. If it is null or later than the key's retirement, the
     *     validity ends at the retirement
     */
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
