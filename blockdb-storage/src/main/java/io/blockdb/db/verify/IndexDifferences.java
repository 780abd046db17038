package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.index.IndexValue;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memtable.Memtable;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.sstable.SstableEntries;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the individual entries in which the index and the ledger differ, within the ranges whose {@link EntrySums}
 * do not match. It loads one chunk of a range from the ledger at a time, and rereads the index for each chunk.
 *
 * <p>Threading: not thread-safe.
 */
final class IndexDifferences {
    /** The maximum number of ranges that are examined. The ledger is divided into at most 4096. */
    private static final int RANGES_MAX = 8;

    /**
     * The maximum number of entries held in memory at once. Only a ledger with over 268 million entries has larger
     * ranges.
     */
    private static final int CHUNK_ENTRIES_MAX = 65_536;

    private static final int VALUE_SHOWN = 32;

    private final IndexComparison comparison;
    private final Ledger ledger;
    private final VerifyScope scope;
    private final EntryHash hash;
    private final CorruptionCollector findings;
    private Map<Long, ExpectedEntry> expected = new TreeMap<>();

    /** The index entry that a ledger entry should have, and how many times its sequence was found in the index. */
    private static final class ExpectedEntry {
        final TableName table;
        final byte[] key;
        final long height;
        final long high;
        final long low;
        final String value;
        int found;

        ExpectedEntry(TableName table, byte[] key, long height, EntryHash hash, String value) {
            this.table = table;
            this.key = key;
            this.height = height;
            this.high = hash.high();
            this.low = hash.low();
            this.value = value;
        }
    }

    IndexDifferences(
            IndexComparison comparison,
            Ledger ledger,
            VerifyScope scope,
            EntryHash hash,
            CorruptionCollector findings) {
        this.comparison = comparison;
        this.ledger = ledger;
        this.scope = scope;
        this.hash = hash;
        this.findings = findings;
    }

    /** Reports the entries that differ in the ranges with these indexes. */
    void name(List<Integer> ranges) throws IOException {
        for (int range : ranges.subList(0, Math.min(RANGES_MAX, ranges.size()))) {
            long begin = Math.max(comparison.begin(), comparison.sums().begin(range));
            long end = Math.min(comparison.content().end(), comparison.sums().begin(range + 1));
            for (long from = begin; from < end; from += CHUNK_ENTRIES_MAX) {
                name(from, Math.min(end, from + CHUNK_ENTRIES_MAX));
            }
        }
        if (ranges.size() > RANGES_MAX) {
            findings.note("The index differs from the ledger in " + (ranges.size() - RANGES_MAX)
                    + " more ranges of sequences, which were not examined.");
        }
    }

    private void name(long begin, long end) throws IOException {
        expected = new TreeMap<>();
        readLedger(begin, end);
        for (SstableInfo file : comparison.content().files()) {
            boolean overlaps = file.smallestSequence() < end && file.largestSequence() >= begin;
            if (overlaps) {
                readFile(file, begin, end);
            }
        }
        for (Memtable memtable : comparison.content().memtables()) {
            IndexComparison.forEach(memtable, (table, at) -> {
                byte[] key = table.indexKey(at.keyArray(), at.keyOffset(), at.keyLength());
                check("memory", 0, key, at.sequence(), at.valueArray(), at.valueOffset(), at.valueLength(), begin, end);
            });
        }
        for (Map.Entry<Long, ExpectedEntry> entry : expected.entrySet()) {
            if (entry.getValue().found == 0) {
                report("index/", 0, entry.getKey(), entry.getValue(), "nothing", "an entry is missing");
            }
        }
    }

    private void readLedger(long begin, long end) throws IOException {
        long height = ledger.blockOfSequence(begin).header().height();
        try (LedgerCursor cursor = ledger.blocksFrom(ledger.pointAt(height))) {
            for (LedgerBlock block; (block = cursor.next()) != null; ) {
                long first = block.header().firstSequence();
                if (first >= end) {
                    return;
                }
                for (int i = 0; i < block.entryCount(); i++) {
                    if (first + i >= begin && first + i < end) {
                        expect(block, i, first + i);
                    }
                }
            }
        }
    }

    private void expect(LedgerBlock block, int number, long sequence) throws IOException {
        EntryLeaf leaf = block.leaf(number);
        TableName table = leaf.table();
        if (!scope.covers(table, block.array(), leaf.keyOffset(), leaf.keyLength())) {
            return;
        }
        ValueLocation location = block.valuePlace(number);
        StoredValue stored = location == null ? block.value(number) : StoredValue.ERASED;
        byte[] value = stored.isErased() ? null : stored.value();
        hash.ofLedger(table, leaf, block.array(), sequence, value, location);
        String shown = shown(leaf.kind() == EntryLeaf.KIND_DELETE, leaf.expiresAt(), value, location);
        expected.put(
                sequence, new ExpectedEntry(table, leaf.key(), block.header().height(), hash, shown));
    }

    private void readFile(SstableInfo file, long begin, long end) throws IOException {
        Failure failure = comparison.readFile(file, comparison.new Sink(file) {
            @Override
            void take(long pageOffset, byte[] key, long sequence, byte[] page, int offset, int length)
                    throws IOException {
                check(IndexComparison.name(file), pageOffset, key, sequence, page, offset, length, begin, end);
            }
        });
        if (failure != null) {
            findings.add(failure);
        }
    }

    private void check(
            String file,
            long fileOffset,
            byte[] key,
            long sequence,
            byte[] array,
            int offset,
            int length,
            long begin,
            long end)
            throws IOException {
        if (sequence < begin || sequence >= end || !scope.covers(key)) {
            return;
        }
        String shown = shown(array, offset, length);
        ExpectedEntry wanted = expected.get(sequence);
        if (wanted == null) {
            TableName table = SstableEntries.table(key, file, fileOffset);
            byte[] found = Arrays.copyOfRange(key, table.indexPrefixLength(), key.length);
            String reason =
                    "index and ledger differ: the index has an entry that the ledger does not have: expected nothing, found "
                            + shown;
            findings.add(new Failure(file, fileOffset, -1, sequence, table, found, "nothing", shown, reason));
            return;
        }
        wanted.found++;
        hash.ofIndex(key, 0, key.length, sequence, array, offset, length);
        if (!Arrays.equals(key, wanted.table.indexKey(wanted.key))) {
            TableName table = SstableEntries.table(key, file, fileOffset);
            String other = "key " + HexFormat.of().formatHex(key, table.indexPrefixLength(), key.length) + " of table "
                    + table;
            report(file, fileOffset, sequence, wanted, other, "an entry has another key");
        } else if (hash.high() != wanted.high || hash.low() != wanted.low) {
            report(file, fileOffset, sequence, wanted, shown, "an entry has other content");
        } else if (wanted.found > 1) {
            report(
                    file,
                    fileOffset,
                    sequence,
                    wanted,
                    "it " + wanted.found + " times",
                    "an entry exists more than once");
        }
    }

    private void report(String file, long offset, long sequence, ExpectedEntry wanted, String found, String what) {
        String reason = "index and ledger differ: " + what + ": expected " + wanted.value + ", found " + found;
        findings.add(new Failure(
                file, offset, wanted.height, sequence, wanted.table, wanted.key, wanted.value, found, reason));
    }

    private static String shown(byte[] array, int offset, int length) {
        try {
            IndexValue value = IndexValue.decode(array, offset, length);
            return shown(
                    value.isDelete(),
                    value.expiresAt(),
                    value.place() == null ? value.inlineValue() : null,
                    value.place());
        } catch (CorruptionException e) {
            return "bytes that are not an index value";
        }
    }

    private static String shown(
            boolean delete, long expiresAt, byte @Nullable [] value, @Nullable ValueLocation location) {
        String until = expiresAt == 0 ? "" : ", expires at " + expiresAt;
        if (delete) {
            return "a delete";
        }
        if (location != null) {
            return "a value of " + location.valueLength() + " bytes in segment " + location.segment() + " at offset "
                    + location.offset() + until;
        }
        byte[] bytes = value == null ? new byte[0] : value;
        String hex = HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, VALUE_SHOWN));
        return "a value of " + bytes.length + " bytes, hex " + hex + (bytes.length > VALUE_SHOWN ? "..." : "") + until;
    }
}
