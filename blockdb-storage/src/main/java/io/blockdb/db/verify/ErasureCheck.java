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
 * Cross-checks the overwritten values in the ledger against the entries of {@code _erasures}. A value that is missing
 * without an erasure is corruption, and so is a value that still exists although its erasure is recorded as complete.
 *
 * <p>An erasure is complete if its sequence is below the watermark in the manifest, and otherwise pending. Overwriting
 * is not atomic, so while an erasure is pending, a mixture of old and new bytes in the value's frame is not corruption.
 *
 * <p>Memory: two bits for each entry near an erased value. The locations of failures are not stored, but looked up in
 * the ledger again.
 *
 * <p>Threading: not thread-safe.
 */
final class ErasureCheck implements SystemTableHistory.Erasures {
    /** The history of the retention rules and legal holds, which no erasure may have violated. */
    final RetentionHistory retention = new RetentionHistory();

    private final CorruptionCollector findings;
    private final Ledger ledger;
    /** The manifest's watermark: every erasure with a lower sequence is recorded as complete. */
    private final long doneThrough;

    /** Checks each erasure against the entry that it erases; null if only part of the database is being verified. */
    private final @Nullable ErasureTargetAudit targets;

    /**
     * The sequences of the values for which an erasure has been read. This set and {@link #missing} belong to the
     * {@link AuditState}.
     */
    private final SequenceSet erased;

    private final SequenceSet missing;

    /** The sequences of the values whose erasure comes after the verified blocks. */
    private final SequenceSet erasedLater = new SequenceSet();

    /** Failures in the frames of erasable values. Each is reported unless a pending erasure explains it. */
    private final List<Failure> doubtful = new ArrayList<>();

    /** The sequences of the values in {@link #doubtful}. */
    private final SequenceSet doubted = new SequenceSet();

    /** The sequences in {@link #doubted} whose erasure is pending. */
    private final SequenceSet pending = new SequenceSet();

    /**
     * The erasures that are invalid because their value was erased before. Maps the sequence of each such erasure to
     * the sequence of the value.
     */
    private final NavigableMap<Long, Long> repeated = new TreeMap<>();

    /** The timestamp of the block whose entries are being added, in microseconds since the epoch. */
    private long timestamp;

    /** Rereads the verified blocks from disk, including those after a corrupt one. */
    @FunctionalInterface
    interface Rescan {
        /** Passes each readable block to the predicate, until that returns false. */
        void forEach(Predicate<LedgerBlock> goOn) throws IOException;
    }

    ErasureCheck(CorruptionCollector findings, Ledger ledger, VerifyScope scope, AuditState state) {
        this.findings = findings;
        this.ledger = ledger;
        this.doneThrough = state.erasuresDoneThrough;
        this.erased = state.erased;
        this.missing = state.missing;
        this.targets = scope.isWhole() ? new ErasureTargetAudit(ledger, retention) : null;
    }

    /** Records which values of the next block are overwritten on disk. Call it before adding the block's entries. */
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
            findings.omit(1);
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

    /**
     * Processes the first erasure of the value at sequence {@code target}.
     *
     * @param marked whether that value is overwritten on disk
     * @param rulesKnown whether the retention rules and legal holds before the erasure have been read
     */
    private void explain(long target, byte[] value, long sequence, boolean marked, boolean rulesKnown) {
        boolean done = sequence < doneThrough;
        boolean corrupt = doubted.contains(target);
        if (corrupt && !done) {
            pending.add(target);
        }
        if (targets != null) {
            targets.add(new ErasureTargetAudit.Erasure(
                    target, sequence, timestamp, value, rulesKnown, done && !marked && !corrupt));
        }
    }

    /** Returns whether an erasure added so far erases the value at this sequence. */
    @Override
    public boolean isErased(long sequence) {
        return erased.contains(sequence);
    }

    /** Adds a failure in the frame of an erasable value. It is reported later, unless a pending erasure explains it. */
    void addDoubtful(Failure failure) {
        if (doubtful.size() <= CorruptionCollector.MAX) {
            doubtful.add(failure);
            doubted.add(failure.sequence());
        }
    }

    /**
     * Returns the failures that are already certain, although more blocks remain to be verified. If there are none, the
     * {@link AuditState} is sufficient to resume from here.
     *
     * @param index the open database's index, which shows whether a corrupt-looking value has a pending erasure
     */
    List<Failure> failuresSoFar(LsmIndex index) throws IOException {
        List<Failure> certain = new ArrayList<>();
        for (Failure failure : doubtful) {
            long target = failure.sequence();
            IndexHit erasure = index.get(SystemTables.ERASURES, SystemTables.erasureKey(target), Long.MAX_VALUE);
            if (erasure == null || erasure.sequence() < doneThrough) {
                certain.add(failure);
            } else if (!erased.contains(target)) {
                // The index has a pending erasure for this value, so the rest of the scan must find that erasure in the
                // ledger.
                missing.add(target);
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
     * Reports all failures, after all blocks have been added.
     *
     * @param end the end of the verified blocks
     */
    void finish(LedgerPoint end, Rescan rescan) throws IOException {
        if (!doubtful.isEmpty() || !missing.isEmpty()) {
            addErasuresAfter(end);
        }
        reportRepeated(rescan);
        doubtful.stream()
                .filter(failure -> !pending.contains(failure.sequence()))
                .forEach(findings::add);
        reportMissing(rescan);
        if (targets != null) {
            findings.addAll(targets.check());
        }
    }

    /**
     * Returns whether a corruption is in the frame of an erasable value, which {@link #finish} has either reported or
     * attributed to a pending erasure.
     */
    boolean accountsFor(CorruptionException corruption) {
        return doubtful.stream()
                .anyMatch(
                        failure -> failure.file().equals(corruption.file()) && failure.offset() == corruption.offset());
    }

    /**
     * Reads the erasures that were appended after the verified blocks. A concurrent writer may have erased a value
     * while it was being verified.
     */
    private void addErasuresAfter(LedgerPoint end) throws IOException {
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
                        // The retention rules and legal holds after the verified blocks have not been read.
                        explain(target, block.value(i).value(), sequence, missing.contains(target), false);
                    }
                }
                if (targets != null) {
                    targets.checkIfFull();
                }
            }
        }
    }

    /** Returns the sequence of the value that a block's entry erases, or -1 if the entry is not a valid erasure. */
    private static long targetOf(LedgerBlock block, int number) throws CorruptionException {
        EntryLeaf leaf = block.leaf(number);
        return leaf.isOf(SystemTables.ERASURES)
                        && problemOfKey(leaf.key(), block.header().firstSequence() + number) == null
                ? ByteBuffer.wrap(leaf.key()).getLong()
                : -1;
    }

    /** Reports each duplicate erasure, together with the first erasure of the same value. */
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
                    CorruptionException corruption = block.corrupt("entry " + i + ": _erasures: sequence " + target
                            + " was already erased by sequence " + first.get(target));
                    findings.add(new Failure(corruption, block.header().height(), sequence, null, null));
                } else {
                    first.computeIfPresent(readableTargetOf(block, i), (same, known) -> Math.min(known, sequence));
                }
            }
            return !repeated.isEmpty();
        });
        repeated.forEach((sequence, target) -> findings.add(repeatedSomewhere(sequence, target)));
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
        NavigableSet<Long> unlocated = new TreeSet<>();
        LastBlockCache blocks = new LastBlockCache(ledger);
        LedgerPoint head = ledger.head();
        for (long sequence = missing.next(0); sequence != SequenceSet.NONE; sequence = missing.next(sequence + 1)) {
            if (erasedLater.contains(sequence)) {
                continue;
            }
            if (found.size() == CorruptionCollector.MAX) {
                findings.omit(1);
                continue;
            }
            LedgerBlock block = head == null || sequence >= head.entries() ? null : readable(blocks, sequence);
            found.put(sequence, missingValue(sequence, block));
            if (block == null) {
                unlocated.add(sequence);
            }
        }
        if (!unlocated.isEmpty()) {
            // The open ledger cannot look up blocks after a corrupt one, so find them by scanning.
            rescan.forEach(block -> {
                long first = block.header().firstSequence();
                Set<Long> inside = unlocated.subSet(first, first + block.entryCount());
                inside.forEach(sequence -> found.put(sequence, missingValue(sequence, block)));
                inside.clear();
                return !unlocated.isEmpty();
            });
        }
        found.values().forEach(findings::add);
    }

    private static @Nullable LedgerBlock readable(LastBlockCache blocks, long sequence) throws IOException {
        try {
            return blocks.of(sequence);
        } catch (CorruptionException reported) {
            return null;
        }
    }

    /**
     * Creates the failure for a value that is missing without an erasure.
     *
     * @param block the block that contains the value's entry; null if unknown
     */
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
