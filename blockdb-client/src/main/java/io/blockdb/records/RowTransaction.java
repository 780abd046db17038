package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.Key;
import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.db.JsonObjects;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The content of an outbox row of format 2: changes of SQL rows, which the relay compares with the ledger before
 * writing them.
 *
 * @param compared the tables whose SQL rows have all been compared with their records, each with the time at which that
 *     comparison began; usually empty
 */
record RowTransaction(Author author, Instant time, List<RowChange> changes, Map<String, Instant> compared)
        implements OutboxContent {
    static final Long FORMAT = 2L;

    /**
     * The maximum number of changes in one outbox row. Each change may add to a recording gap and to the marker, and
     * the batch must stay within a server's default limits.
     */
    private static final int CHANGES_MAX = 1000;

    @Override
    public List<Key> keys() {
        return changes.stream().map(RowChange::key).toList();
    }

    @Override
    public List<String> tables() {
        return Stream.concat(OutboxContent.super.tables().stream(), compared.keySet().stream())
                .distinct()
                .toList();
    }

    /**
     * Encodes the changes as JSON, split over as many outbox rows as the limits on their number and size require.
     *
     * @param reason the transaction's reason, which each row gets as one more change; empty for none
     */
    List<byte[]> encode(String reason) {
        if (changes.size() <= CHANGES_MAX) {
            byte[] json = reason.isEmpty()
                    ? toJson()
                    : with(Stream.concat(changes.stream(), Stream.of(Reasons.insert(reason)))
                                    .toList())
                            .toJson();
            if (json.length <= SourceTransaction.BYTES_MAX / 2 || changes.size() <= 1) {
                SourceTransaction.requireAtMost(SourceTransaction.BYTES_MAX, json.length, "bytes");
                return List.of(json);
            }
        }
        int half = changes.size() / 2;
        List<byte[]> parts = new ArrayList<>(with(changes.subList(0, half)).encode(reason));
        parts.addAll(with(changes.subList(half, changes.size())).encode(reason));
        return Collections.unmodifiableList(parts);
    }

    private RowTransaction with(List<RowChange> some) {
        return new RowTransaction(author, time, some, compared);
    }

    private byte[] toJson() {
        Map<String, Object> fields = new HashMap<>();
        fields.put("format", FORMAT);
        fields.put("user", author.endUser());
        fields.put("time", time.toString());
        fields.put("rows", changes.stream().map(RowTransaction::fields).toList());
        if (!compared.isEmpty()) {
            Map<String, String> times = new HashMap<>();
            compared.forEach((table, since) -> times.put(table, since.toString()));
            fields.put("compared", times);
        }
        return JsonObjects.toBytes(fields);
    }

    private static Map<String, Object> fields(RowChange change) {
        Map<String, Object> fields = new HashMap<>(
                Map.of("table", change.key().table(), "key", change.key().text()));
        if (change.before() != null) {
            fields.put("before", change.before().byColumn());
            if (change.before().former() != null) {
                fields.put("former", change.before().former().byColumn());
            }
        }
        if (change.after() != null) {
            fields.put("after", change.after());
        }
        if (change.mixed()) {
            fields.put("mixed", true);
        }
        if (change.revision() != null) {
            fields.put("revision", change.revision());
        }
        return fields;
    }

    static RowTransaction decode(ContentFields content) {
        Map<String, Instant> compared = new HashMap<>();
        if (content.has("compared")) {
            content.texts("compared")
                    .forEach((table, since) -> compared.put(TableName.of(table).toString(), Instant.parse(since)));
        }
        return new RowTransaction(
                content.author(),
                content.time("time"),
                content.objects("rows").stream().map(RowTransaction::change).toList(),
                compared);
    }

    private static RowChange change(ContentFields row) {
        ColumnHashes former = row.has("former") ? new ColumnHashes(row.texts("former"), null) : null;
        return new RowChange(
                row.key(),
                row.has("before") ? new ColumnHashes(row.texts("before"), former) : null,
                row.has("after") ? row.text("after") : null,
                row.isTrue("mixed"),
                row.has("revision") ? row.number("revision") : null);
    }
}
