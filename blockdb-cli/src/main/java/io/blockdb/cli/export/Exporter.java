package io.blockdb.cli.export;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.LiveEntryScan;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LedgerEntries;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes a snapshot's contents to an export: first the creation options of the tables, then their records.
 *
 * <p>Threading: not thread-safe.
 */
public final class Exporter {
    private final StoreSnapshot snapshot;
    private final @Nullable TableName only;
    private final KeyRange range;
    private final ExportRowWriter rows;
    private final @Nullable ProgressBar bar;

    private long tables;
    private long written;
    private long bytes;
    private long erased;

    /**
     * Creates an exporter.
     *
     * @param only the table to export, or null for all tables
     * @param bar the progress bar, or null to show no progress
     */
    public Exporter(
            StoreSnapshot snapshot,
            @Nullable TableName only,
            KeyRange range,
            ExportRowWriter rows,
            @Nullable ProgressBar bar) {
        this.snapshot = snapshot;
        this.only = only;
        this.range = range;
        this.rows = rows;
        this.bar = bar;
    }

    /** Returns the number of exported tables. */
    long tables() {
        return tables;
    }

    /** Returns the number of records written so far. */
    long rows() {
        return written;
    }

    /** Returns the number of records omitted so far because their values are erased. */
    long erased() {
        return erased;
    }

    /** Exports the tables by scanning the index. Each table's records are written in key order. */
    public void fromIndex() throws IOException {
        List<TableInfo> infos = snapshot.tables(false).stream()
                .map(StoreSnapshot.Table::info)
                .filter(info -> only == null || info.name().equals(only))
                .toList();
        begin(infos);
        for (TableInfo info : infos) {
            records(info.name(), entry -> true, null);
        }
    }

    /**
     * Exports a table's records that pass a filter, from the index and in key order.
     *
     * @param placeholder the value to write instead of an erased one, or null to omit such records
     */
    void records(TableName table, Predicate<Entry> wanted, byte @Nullable [] placeholder) throws IOException {
        byte[] name = ExportRowWriter.utf8(table);
        try (ScanCursor entries = snapshot.scan(StoreScan.of(table, range, EntryDetail.VALUE))) {
            while (entries.next()) {
                Entry entry = entries.entry();
                if (wanted.test(entry)) {
                    Revision revision = entry.revision();
                    byte[] value = revision.value();
                    write(name, revision.key(), value == null ? placeholder : value, revision.expiresAt());
                }
            }
        }
    }

    /** Exports records that the caller supplies, as a map from key to value. */
    void records(TableName table, Map<String, byte[]> records) throws IOException {
        for (Map.Entry<String, byte[]> record : records.entrySet()) {
            write(ExportRowWriter.utf8(table), record.getKey().getBytes(UTF_8), record.getValue(), 0);
        }
    }

    /** Exports the tables by scanning the ledger, for when the index is unusable. The records are in write order. */
    void fromLedger(BlockDb db) throws IOException {
        LiveEntryScan survey = LiveEntryScan.of(db, snapshot.entries());
        begin(survey.tables(only));
        try (LedgerEntries entries = db.ledgerEntries(snapshot.entries())) {
            while (entries.next()) {
                if ((only == null || entries.table().equals(only))
                        && range.contains(entries.key())
                        && survey.isLive(entries)) {
                    byte[] value = survey.isErased(entries) ? null : entries.value();
                    write(ExportRowWriter.utf8(entries.table()), entries.key(), value, entries.expiresAt());
                }
            }
        }
    }

    private void begin(List<TableInfo> infos) throws IOException {
        rows.begin();
        for (TableInfo info : infos) {
            if (info.declared()) {
                rows.table(info);
            }
        }
        tables = infos.size();
    }

    private void write(byte[] table, byte[] key, byte @Nullable [] value, long expiresAt) throws IOException {
        if (value == null) {
            erased++;
            return;
        }
        rows.entry(table, key, value, expiresAt);
        written++;
        bytes += key.length + value.length;
        if (bar != null && bar.due()) {
            bar.show(bytes, 0, CountFormat.format(written, "key"));
        }
    }
}
