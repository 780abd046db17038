package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.rules.RetentionHistory;
import io.blockdb.db.rules.SystemTableHistory;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.LedgerScanner;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares erased values with the entries of {@code _erasures}, in both directions. An erased value without an entry is
 * damage, and so is a value that still exists although its erasure was recorded as carried out. Overwriting a value is
 * not atomic. While an erasure is pending, a mixture of old and overwritten bytes in the value's frame is not damage.
 *
 * <p>An erasure is pending unless the sequence of its entry is below the one that the manifest records as carried out.
 * Only this class knows that rule.
 *
 * <p>Threading: one thread at a time. Memory: two bits for each entry near an erased value. The places of failures are
 * looked up in the ledger again.
 */
final class ErasureCheck implements SystemTableHistory.Erasures {
    /** No erasure may break what this has. */
    final RetentionHistory retention = new RetentionHistory();

    private final CorruptionCollector damages;
    private final Ledger ledger;
    /** Erasures with an entry below this sequence were carried out. */
    private final long doneThrough;

    /** Null if only a part of the database is verified. */
    private final @Nullable ErasureTargetAudit targets;

    /** The sets of the same names in the {@link AuditState}. */
    private final SequenceSet erased;

    private final SequenceSet missing;

    /** The values that only entries after the verified blocks erase. */
    private final SequenceSet erasedLater = new SequenceSet();

    /** Damage in the frames of values that can be erased. */
    private final List<Failure> doubtful = new ArrayList<>();

    /** The sequences of these values. */
    private final SequenceSet doubted = new SequenceSet();

    /** Those of them whose erasure is pending. */
    private final SequenceSet pending = new SequenceSet();

    /** The entries that erase a value again, each with the sequence of that value. */
    private final NavigableMap<Long, Long> repeated = new TreeMap<>();

    /** The time of the block whose entries are being added. */
    private long timestamp;

    /** Reads the verified blocks from the disk once more, also those after damage. */
    @FunctionalInterface
    interface Rescan {
        /** Ends when the predicate returns false. */
        void forEach(Predicate<LedgerBlock> goOn) throws IOException;
    }

    ErasureCheck(CorruptionCollector damages, Ledger ledger, VerifyScope scope, AuditState state) {
        this.damages = damages;
        this.ledger = ledger;
        this.doneThrough = state.erasuresDoneThrough;
        this.erased = state.erased;
        this.missing = state.missing;
        this.targets = scope.isWhole() ? new ErasureTargetAudit(ledger, retention) : null;
    }

    /** Takes the values of the next block that are marked as erased. Call it before the block's entries are added. */
    void beginBlock(AuditedBlock audited, LedgerBlock block) throws IOException {
        if (targets != null) {
            targets.checkIfFull();
        }
        timestamp = block.header().timestamp();
        for (long sequence : audited.erased) {
            if (!erased.contains(sequence)) {
                missing.add(sequence);
            }
        }
    }

    /** Adds an entry of {@code _erasures}. Returns what is wrong with its key, or null. */
    @Override
    public @Nullable String add(byte[] key, byte[] value, long sequence) {
        String problem = problemOfKey(key, sequence);
        if (problem != null) {
            return problem;
        }
        long target = ByteBuffer.wrap(key).getLong();
        if (erased.add(target)) {
            explain(target, value, sequence, missing.remove(target), true);
        } else if (repeated.size() < CorruptionCollector.MAX) {
            repeated.put(sequence, target);
        } else {
            damages.omit(1);
        }
        return null;
    }

    private static @Nullable String problemOfKey(byte[] key, long sequence) {
        if (key.length != Long.BYTES) {
            return "_erasures: expected a key of 8 bytes, found " + key.length;
        }
        long target = ByteBuffer.wrap(key).getLong();
        return target < 0 || target >= sequence
                ? "_erasures: sequence " + target + " cannot be erased by sequence " + sequence
                : null;
    }

    /** Handles the first entry that erases a value. */
    private void explain(long target, byte[] value, long sequence, boolean marked, boolean rulesKnown) {
        boolean done = sequence < doneThrough;
        boolean damaged = doubted.contains(target);
        if (damaged && !done) {
            pending.add(target);
        }
        if (targets != null) {
            targets.add(new ErasureTargetAudit.Erasure(
                    target, sequence, timestamp, value, rulesKnown, done && !marked && !damaged));
        }
    }

    /** Whether an entry added so far erases the value of a sequence. */
    @Override
    public boolean isErased(long sequence) {
        return erased.contains(sequence);
    }

    /** Adds damage in the frame of a value that can be erased. */
    void addDoubtful(Failure failure) {
        if (doubtful.size() <= CorruptionCollector.MAX) {
            doubtful.add(failure);
            doubted.add(failure.sequence());
        }
    }

    /**
     * The failures that are certain although blocks are left. If there are none, the {@link AuditState} has all that
     * matters of the blocks so far.
     *
     * @param index of the open database; it knows whether a doubtful value is being overwritten
     */
    List<Failure> failuresSoFar(LsmIndex index) throws IOException {
        List<Failure> certain = new ArrayList<>();
        for (Failure failure : doubtful) {
            long target = failure.sequence();
            IndexHit erasure = index.get(SystemTables.ERASURES, SystemTables.erasureKey(target), Long.MAX_VALUE);
            if (erasure == null || erasure.sequence() < doneThrough) {
                certain.add(failure);
            } else if (!erased.contains(target)) {
                missing.add(target); // The ledger must still show that entry.
            }
        }
        repeated.forEach((sequence, target) -> certain.add(repeatedSomewhere(sequence, target)));
        if (targets != null) {
            certain.addAll(targets.check().failures());
        }
        return certain;
    }

    private static Failure repeatedSomewhere(long sequence, long target) {
        return new Failure(
                "ledger/", 0, -1, "_erasures: sequence " + sequence + " erases sequence " + target + " again");
    }

    /**
     * Reports all failures, after everything was added.
     *
     * @param end where the verified blocks end
     */
    void finish(LedgerPoint end, Rescan rescan) throws IOException {
        if (!doubtful.isEmpty() || !missing.isEmpty()) {
            addEntriesBehind(end);
        }
        reportRepeated(rescan);
        doubtful.stream()
                .filter(failure -> !pending.contains(failure.sequence()))
                .forEach(damages::add);
        reportMissing(rescan);
        if (targets != null) {
            damages.addAll(targets.check());
        }
    }

    /** Whether damage is explained by a value that is being overwritten. Call after {@link #finish}. */
    boolean accountsFor(CorruptionException damage) {
        return doubtful.stream()
                .anyMatch(failure -> failure.file().equals(damage.file()) && failure.offset() == damage.offset());
    }

    /** While others write, a later entry than those that are verified may have erased a value. */
    private void addEntriesBehind(LedgerPoint end) throws IOException {
        LedgerPoint head = ledger.head();
        if (head == null || head.blocks() <= end.blocks() || ledger.damage() != null) {
            return;
        }
        try (LedgerCursor cursor = ledger.blocksFrom(end)) {
            for (LedgerBlock block; (block = cursor.next()) != null; ) {
                timestamp = block.header().timestamp();
                for (int i = 0; i < block.entryCount(); i++) {
                    long target = targetOf(block, i);
                    if (target >= 0 && !erased.contains(target) && erasedLater.add(target)) {
                        long sequence = block.header().firstSequence() + i;
                        // The rules and holds after the end are not known.
                        explain(target, block.value(i).value(), sequence, missing.contains(target), false);
                    }
                }
                if (targets != null) {
                    targets.checkIfFull();
                }
            }
        }
    }

    /** The sequence of the value that an entry erases, or -1. */
    private static long targetOf(LedgerBlock block, int number) throws CorruptionException {
        EntryLeaf leaf = block.leaf(number);
        return leaf.isOf(SystemTables.ERASURES)
                        && problemOfKey(leaf.key(), block.header().firstSequence() + number) == null
                ? ByteBuffer.wrap(leaf.key()).getLong()
                : -1;
    }

    /** Names each repeated erasure together with the first one. */
    private void reportRepeated(Rescan rescan) throws IOException {
        if (repeated.isEmpty()) {
            return;
        }
        Map<Long, Long> first = new HashMap<>();
        repeated.values().forEach(target -> first.put(target, Long.MAX_VALUE));
        rescan.forEach(block -> {
            for (int i = 0; i < block.entryCount(); i++) {
                long sequence = block.header().firstSequence() + i;
                Long target = repeated.remove(sequence);
                if (target != null) {
                    CorruptionException damage = block.corrupt("entry " + i + ": _erasures: sequence " + target
                            + " was already erased by sequence " + first.get(target));
                    damages.add(new Failure(damage, block.header().height(), sequence, null, null));
                } else {
                    first.computeIfPresent(readableTargetOf(block, i), (same, known) -> Math.min(known, sequence));
                }
            }
            return !repeated.isEmpty();
        });
        repeated.forEach((sequence, target) -> damages.add(repeatedSomewhere(sequence, target)));
    }

    private static long readableTargetOf(LedgerBlock block, int number) {
        try {
            return targetOf(block, number);
        } catch (CorruptionException reported) {
            return -1;
        }
    }

    private void reportMissing(Rescan rescan) throws IOException {
        NavigableMap<Long, Failure> found = new TreeMap<>();
        NavigableSet<Long> unplaced = new TreeSet<>();
        LastBlockCache blocks = new LastBlockCache(ledger);
        LedgerPoint head = ledger.head();
        for (long sequence = missing.next(0); sequence != SequenceSet.NONE; sequence = missing.next(sequence + 1)) {
            if (erasedLater.contains(sequence)) {
                continue;
            }
            if (found.size() == CorruptionCollector.MAX) {
                damages.omit(1);
                continue;
            }
            LedgerBlock block = head == null || sequence >= head.entries() ? null : readable(blocks, sequence);
            found.put(sequence, missingValue(sequence, block));
            if (block == null) {
                unplaced.add(sequence);
            }
        }
        if (!unplaced.isEmpty()) {
            // The open ledger cannot reach the blocks after damage.
            rescan.forEach(block -> {
                long first = block.header().firstSequence();
                Set<Long> inside = unplaced.subSet(first, first + block.entryCount());
                inside.forEach(sequence -> found.put(sequence, missingValue(sequence, block)));
                inside.clear();
                return !unplaced.isEmpty();
            });
        }
        found.values().forEach(damages::add);
    }

    private static @Nullable LedgerBlock readable(LastBlockCache blocks, long sequence) throws IOException {
        try {
            return blocks.of(sequence);
        } catch (CorruptionException reported) {
            return null;
        }
    }

    /** @param block the block of the value, if it is known */
    private static Failure missingValue(long sequence, @Nullable LedgerBlock block) {
        return new Failure(
                block == null ? "ledger/" : LedgerScanner.fileName(block.place()),
                block == null ? 0 : block.place().offset(),
                block == null ? -1 : block.header().height(),
                sequence,
                null,
                null,
                "an entry in _erasures",
                "none",
                "the value of sequence " + sequence + " is marked as erased, but no entry in _erasures erases it");
    }
}
