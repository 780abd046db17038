package io.blockdb.records;

import io.blockdb.base.TableName;
import io.blockdb.client.rows.RowSelection;
import io.blockdb.db.ChangeFilter;
import io.blockdb.db.DiffQuery;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A {@link RowSelection} together with the {@link Records} of its table. */
record Selection<T>(
        Records<T> records,
        @Nullable String key,
        String where,
        String keyPart,
        RowSelection.@Nullable Visibility visibility) {
    static <T> List<Selection<T>> of(List<RowSelection> rows, Function<String, Records<T>> records) {
        return rows.stream()
                .map(each -> new Selection<>(
                        records.apply(each.table()), each.key(), each.where(), each.keyPart(), each.visibility()))
                .toList();
    }

    /** Selects one record, or all records if the key is null. */
    static <T> Selection<T> ofKey(Records<T> records, @Nullable String key) {
        return new Selection<>(records, key, "", "", null);
    }

    /** Returns one page of the changes of the selected records, which must be in one database. */
    static <T> ChangePage<T> changes(List<Selection<T>> selections, ChangeQuery query) {
        return new ChangeReader<>(selections, query).read();
    }

    /** Returns one page of the selected records as they were at a time, in the order of the selections. */
    static <T> PastState<T> at(List<Selection<T>> selections, Instant time, @Nullable String cursor) {
        return new PastReader<>(selections, time).read(cursor);
    }

    TableName table() {
        return TableName.of(records.table());
    }

    Backend ledger() {
        return records.backend();
    }

    /** Returns whether a value satisfies {@link #where}. Null stands for an erased value. */
    boolean matches(byte[] recordKey, byte @Nullable [] value) {
        return where.isEmpty()
                || new ChangeFilter(DiffQuery.of(table()).where(where), work -> {}).matches(recordKey, value);
    }

    /** Returns whether the reader may see a {@linkplain Backend#completed completed} version. */
    boolean shows(byte[] recordKey, StoredVersion version) {
        return visibility == null
                || visibility.shows(
                        version.time(),
                        version.sequence(),
                        version.deletion() || !matches(recordKey, version.value()),
                        version.value());
    }

    /** Returns a string that differs for selections of different records. */
    String identity() {
        return records.table() + "\n" + key + "\n" + where;
    }
}
