package io.blockdb.cli.verify;

import io.blockdb.base.Utf8;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats the report of the {@code verify} command as JSON. */
final class VerifyFields {
    private static final List<Column> COLUMNS = List.of(
            Column.flag("blockchain_valid", ""),
            Column.number("blocks_verified", ""),
            Column.number("entries_verified", ""),
            Column.number("verification_time_ms", ""),
            Column.number("bytes_read", ""),
            Column.flag("direct_reads", ""));

    private static final List<Column> FAILED = List.of(
            new Column("first_failure", "", Column.Kind.OBJECT),
            new Column("failures", "", Column.Kind.OBJECT),
            Column.number("failures_omitted", ""));

    private static final Column NOT_CHECKED = new Column("not_checked", "", Column.Kind.OBJECT);
    private static final Column NOTES = new Column("notes", "", Column.Kind.OBJECT);
    private static final Column SHARDS = new Column("shards", "", Column.Kind.OBJECT);

    private VerifyFields() {}

    /**
     * Writes a verification report as one JSON object.
     *
     * @param scope the requested scope; the output lists what it leaves unchecked
     */
    static void write(VerifyReport report, List<ShardReport> shards, VerifyScope scope, Output out) throws IOException {
        List<Column> columns = new ArrayList<>(COLUMNS);
        List<@Nullable Object> cells = new ArrayList<>(counts(report));
        if (!report.valid()) {
            columns.addAll(FAILED);
            List<Map<String, @Nullable Object>> failures = new ArrayList<>();
            Map<Failure, Integer> shardOf = ShardReport.shardsOfFailures(shards);
            for (Failure failure : report.failures()) {
                failures.add(fields(failure, shardOf.get(failure)));
            }
            cells.add(failures.get(0));
            cells.add(failures);
            cells.add(report.failuresOmitted());
        }
        if (!scope.isWhole()) {
            columns.add(NOT_CHECKED);
            cells.add(scope.notChecked());
        }
        if (!report.notes().isEmpty()) {
            columns.add(NOTES);
            cells.add(report.notes());
        }
        if (!shards.isEmpty()) {
            columns.add(SHARDS);
            cells.add(shards.stream().map(VerifyFields::fields).toList());
        }
        try (Rows rows = Rows.object(out, columns, false)) {
            rows.add(cells.toArray());
        }
    }

    /** Returns a report's values for {@link #COLUMNS}. */
    private static List<Object> counts(VerifyReport report) {
        return List.of(
                report.valid(),
                report.blocks(),
                report.entries(),
                report.micros() / 1000,
                report.bytes(),
                report.direct());
    }

    private static Map<String, Object> fields(ShardReport shard) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("shard", (long) shard.shard());
        fields.put("ledger_id", shard.ledgerId());
        if (!shard.nodeId().isEmpty()) {
            fields.put("node_id", shard.nodeId());
        }
        List<Object> counts = counts(shard.report());
        for (int i = 0; i < counts.size(); i++) {
            fields.put(COLUMNS.get(i).name(), counts.get(i));
        }
        return fields;
    }

    private static Map<String, @Nullable Object> fields(Failure failure, @Nullable Integer shard) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        if (shard != null) {
            fields.put("shard", shard.longValue());
        }
        fields.put("file", failure.file());
        fields.put("offset", failure.offset());
        fields.put("height", failure.height() < 0 ? null : failure.height());
        fields.put("sequence", failure.sequence() < 0 ? null : failure.sequence());
        fields.put("table", failure.table() == null ? null : failure.table().toString());
        byte[] key = failure.key();
        if (key == null) {
            fields.put("key", null);
        } else {
            String text = Utf8.decode(key);
            fields.put("key", text != null ? text : Base64.getEncoder().encodeToString(key));
            fields.put("encoding", text != null ? "text" : "base64");
        }
        fields.put("expected", failure.expected());
        fields.put("found", failure.found());
        fields.put("reason", failure.reason());
        return fields;
    }
}
