package io.blockdb.db.verify;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.MergingCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.index.LevelCursor;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memtable.Memtable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Finds keys of write-once tables that have more than one entry. It scans the index, in which the entries of a key are
 * adjacent. The index must have been verified against the ledger first.
 *
 * <p>Threading: not thread-safe.
 */
final class UniqueKeyAudit {
    private final IndexComparison.IndexContent content;
    private final LevelCursor.SstableOpener tables;
    private final Ledger ledger;
    private final VerifyScope scope;
    private final CorruptionCollector findings;

    /**
     * Creates the audit for a snapshot of the index.
     *
     * @param tables opens the SSTables
     */
    UniqueKeyAudit(
            IndexComparison.IndexContent content,
            LevelCursor.SstableOpener tables,
            Ledger ledger,
            VerifyScope scope,
            CorruptionCollector findings) {
        this.content = content;
        this.tables = tables;
        this.ledger = ledger;
        this.scope = scope;
        this.findings = findings;
    }

    /** Checks all keys of a write-once table. */
    void check(TableName table) throws IOException {
        List<EntryCursor> cursors = new ArrayList<>();
        for (Memtable memtable : content.memtables()) {
            cursors.add(memtable.cursor(table));
        }
        byte[] first = table.indexKey(new byte[0]);
        for (int level = 0; level < IndexVersion.LEVELS; level++) {
            List<SstableInfo> files = content.version().overlapping(level, first, table.indexKeyBehindAll());
            if (level == 0) {
                // Files in level 0 overlap, so each needs its own cursor. Other levels open one file at a time.
                files.forEach(file -> cursors.add(new LevelCursor(table, List.of(file), tables)));
            } else if (!files.isEmpty()) {
                cursors.add(new LevelCursor(table, files, tables));
            }
        }
        try (MergingCursor cursor = new MergingCursor(cursors)) {
            walk(table, cursor);
        }
    }

    private void walk(TableName table, MergingCursor cursor) throws IOException {
        byte[] last = new byte[64];
        int lastLength = -1;
        long newer = 0;
        for (boolean valid = cursor.first(); valid; valid = cursor.next()) {
            byte[] array = cursor.keyArray();
            int offset = cursor.keyOffset();
            int length = cursor.keyLength();
            boolean same = length == lastLength && Arrays.equals(last, 0, length, array, offset, offset + length);
            if (same && scope.covers(table, array, offset, length)) {
                report(table, Arrays.copyOf(last, length), cursor.sequence(), newer);
            }
            if (!same) {
                last = last.length < length ? new byte[2 * length] : last;
                System.arraycopy(array, offset, last, 0, length);
                lastLength = length;
            }
            newer = cursor.sequence();
        }
    }

    private void report(TableName table, byte[] key, long older, long newer) throws IOException {
        LedgerBlock block = ledger.blockOfSequence(newer);
        BlockPlace place = block.place();
        findings.add(new Failure(
                block.corrupt("").file(),
                place.offset(),
                block.header().height(),
                newer,
                table,
                key,
                "one entry, sequence " + older,
                "sequence " + newer + " as well",
                "a key of write-once table '" + table + "' has two entries in the ledger: sequences " + older + " and "
                        + newer));
    }
}
