package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.RetentionHistory;
import io.blockdb.db.rules.SystemTableHistory;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares erased values with the entries of {@code _erasures}, in both directions. An erased value without an entry is
 * damage, and so is a value that still exists although its erasure was recorded as carried out. Overwriting a value is
 * not atomic. While an erasure is pending, a mixture of old and overwritten bytes in the value's frame is not damage.
 *
 * <p>An erasure is pending unless the sequence of its entry is below the one that the manifest records as carried out.
 * Only this class knows that rule.
 *
 * <p>Threading: one thread at a time. Memory: a few dozen bytes for each erasure.
 */
final class ErasureCheck implements SystemTableHistory.Erasures {
    /** No erasure may break what this has. */
    final RetentionHistory retention = new RetentionHistory();

    private final DamageCollector damages;
    /** Erasures with an entry below this sequence were carried out. */
    private final long doneThrough;

    /** Maps the sequence of an erased entry to the sequence of the entry that erases it. */
    private final Map<Long, Long> entries = new HashMap<>();
    /** Values that are marked as erased, by sequence, each with the failure to report if no entry erases it. */
    private final Map<Long, Failure> erased = new HashMap<>();
    /** Damage in the frames of values that can be erased. */
    private final List<Failure> doubtful = new ArrayList<>();

    ErasureCheck(DamageCollector damages, long doneThrough) {
        this.damages = damages;
        this.doneThrough = doneThrough;
    }

    /** Adds an entry of {@code _erasures}. Returns what is wrong with it, or null. */
    @Override
    public @Nullable String add(byte[] key, long sequence) {
        if (key.length != Long.BYTES) {
            return "_erasures: expected a key of 8 bytes, found " + key.length;
        }
        long target = ByteBuffer.wrap(key).getLong();
        if (target < 0 || target >= sequence) {
            return "_erasures: sequence " + target + " cannot be erased by sequence " + sequence;
        }
        Long before = entries.putIfAbsent(target, sequence);
        return before == null ? null : "_erasures: sequence " + target + " was already erased by sequence " + before;
    }

    /** Whether an entry added so far erases the value of a sequence. */
    @Override
    public boolean isErased(long sequence) {
        return entries.containsKey(sequence);
    }

    /** Adds a value that is marked as erased. */
    void addErased(AuditedBlock audited, long sequence) {
        erased.put(
                sequence,
                new Failure(
                        audited.raw.file(),
                        audited.raw.offset(),
                        audited.raw.height(),
                        sequence,
                        null,
                        null,
                        "an entry in _erasures",
                        "none",
                        "the value of sequence " + sequence
                                + " is marked as erased, but no entry in _erasures erases it"));
    }

    /** Adds damage in the frame of a value that can be erased. */
    void addDoubtful(Failure failure) {
        if (doubtful.size() <= DamageCollector.MAX) {
            doubtful.add(failure);
        }
    }

    /** Reports all failures, after everything was added. */
    void finish(Ledger ledger, VerifyScope scope, LedgerPoint end) throws IOException {
        if (!doubtful.isEmpty() || !entries.keySet().containsAll(erased.keySet())) {
            addEntriesBehind(ledger, end);
        }
        for (Failure failure : doubtful) {
            Long by = entries.get(failure.sequence());
            if (by == null || by < doneThrough) {
                damages.add(failure);
            }
        }
        List<Long> unexplained = new ArrayList<>(erased.keySet());
        unexplained.removeAll(entries.keySet());
        unexplained.sort(null);
        for (long sequence : unexplained) {
            Failure failure = erased.get(sequence);
            if (failure != null) {
                damages.add(failure);
            }
        }
        if (scope.isWhole()) {
            LastBlockCache erasures = new LastBlockCache(ledger);
            LastBlockCache targets = new LastBlockCache(ledger);
            for (Map.Entry<Long, Long> entry : new TreeMap<>(entries).entrySet()) {
                checkTarget(ledger.head(), erasures, targets, entry.getKey(), entry.getValue(), end);
            }
        }
    }

    /** Whether damage is explained by a value that is being overwritten. Call after {@link #finish}. */
    boolean accountsFor(CorruptionException damage) {
        return doubtful.stream()
                .anyMatch(failure -> failure.file().equals(damage.file()) && failure.offset() == damage.offset());
    }

    /** While others write, a later entry than those that are verified may have erased a value. */
    private void addEntriesBehind(Ledger ledger, LedgerPoint end) throws IOException {
        LedgerPoint head = ledger.head();
        if (head == null || head.blocks() <= end.blocks() || ledger.damage() != null) {
            return;
        }
        try (LedgerCursor cursor = ledger.blocksFrom(end)) {
            for (LedgerBlock block; (block = cursor.next()) != null; ) {
                for (int i = 0; i < block.entryCount(); i++) {
                    EntryLeaf leaf = block.leaf(i);
                    if (leaf.isOf(SystemTables.ERASURES)) {
                        add(leaf.key(), block.header().firstSequence() + i);
                    }
                }
            }
        }
    }

    private void checkTarget(
            @Nullable LedgerPoint head,
            LastBlockCache erasures,
            LastBlockCache targets,
            long target,
            long by,
            LedgerPoint end)
            throws IOException {
        if (head == null || by >= head.entries()) {
            return; // After damage that was already reported.
        }
        try {
            LedgerBlock erasure = erasures.of(by);
            int number = (int) (by - erasure.header().firstSequence());
            LedgerBlock block = targets.of(target);
            int targetNumber = (int) (target - block.header().firstSequence());
            EntryLeaf leaf = block.leaf(targetNumber);
            String problem = problem(erasures.value(erasure, number).value(), leaf, target);
            // The rules and holds after the end are not known.
            if (problem == null && by < end.entries()) {
                String obstacle = retention
                        .at(leaf.table(), by)
                        .blockingReason(
                                leaf.key(),
                                block.header().timestamp(),
                                erasure.header().timestamp());
                problem = obstacle == null
                        ? null
                        : "the value of sequence " + target + " was erased although " + obstacle;
            }
            if (problem == null && by < doneThrough && !erased.containsKey(target) && !isDoubtful(target)) {
                problem = "the value of sequence " + target
                        + " still exists, although its erasure was recorded as carried out";
            }
            if (problem != null) {
                CorruptionException damage = erasure.corrupt("entry " + number + ": _erasures: " + problem);
                damages.add(new Failure(damage, erasure.header().height(), by, leaf.table(), leaf.key()));
            }
        } catch (CorruptionException e) {
            // The damage of these blocks was already reported.
            damages.note("The erasure of sequence " + target + " could not be checked: " + e.getMessage() + ".");
        }
    }

    private boolean isDoubtful(long target) {
        return doubtful.stream().anyMatch(failure -> failure.sequence() == target);
    }

    private static @Nullable String problem(byte[] value, EntryLeaf leaf, long target) throws IOException {
        if (leaf.kind() != EntryLeaf.KIND_PUT || leaf.saltLength() == 0) {
            return "sequence " + target + " has no value that can be erased";
        }
        Map<String, String> fields = SystemTables.parse(value);
        TableName table = leaf.table();
        String key = Base64.getEncoder().encodeToString(leaf.key());
        return table.toString().equals(fields.get("table")) && key.equals(fields.get("key"))
                ? null
                : "the entry names another table or key than that of sequence " + target;
    }
}
