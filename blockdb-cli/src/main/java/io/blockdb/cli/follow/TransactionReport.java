package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.Style;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.FieldChange;
import io.blockdb.postgres.history.RecordedPart;
import io.blockdb.postgres.history.RecordedPart.Row;
import io.blockdb.postgres.history.RecordedPart.Value;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Prints the changes of one PostgreSQL transaction for {@code follow --show}. The connector splits a large transaction
 * into <i>parts</i>, each with its own record in the connector's transaction table. Only one such record and one
 * changed row are in memory at a time.
 */
final class TransactionReport {

    private final Database db;
    private final TableName transactions;
    private final long xid;
    private final List<byte[]> keys;
    private final boolean hasImportedParts;

    /**
     * Finds the parts of a transaction in the connector's transaction table.
     *
     * @param id the transaction id, with or without PostgreSQL's epoch in its upper 32 bits. The WAL has only the lower
     *     32 bits
     * @param checkCancelled called regularly; it cancels the search by throwing
     */
    TransactionReport(Database db, TableName transactions, TableName positions, long id, Runnable checkCancelled)
            throws IOException {
        this.db = db;
        this.transactions = transactions;
        xid = id & 0xFFFF_FFFFL;
        List<byte[]> found = RecordedPart.keysOf(db.now(), transactions, xid, checkCancelled);
        // The keys are in WAL order, so records imported from a previous database come first. Skip them.
        int first = 0;
        while (first < found.size()
                && new RecordedPart(db.store(), transactions, found.get(first)).isImported(positions)) {
            checkCancelled.run();
            first++;
        }
        keys = found.subList(first, found.size());
        hasImportedParts = first > 0;
    }

    /**
     * Returns whether the report omits parts of the transaction because their records were imported. The changes of
     * those parts are in a previous database.
     */
    boolean hasImportedParts() {
        return hasImportedParts;
    }

    boolean isEmpty() {
        return keys.isEmpty();
    }

    void print(Output out, Style style) throws IOException {
        for (int i = 0; i < keys.size(); i++) {
            RecordedPart part = new RecordedPart(db.store(), transactions, keys.get(i));
            ResponseFields fields = ResponseFields.parse(part.json());
            boolean whole = fields.number("part") == 1 && fields.isTrue("complete");
            String kind = fields.text("kind");
            out.line(style.strong(Text.printable("transaction " + xid + (whole ? "" : ", part " + fields.number("part"))
                    + ", committed " + fields.text("committed")
                    + (kind.equals("migration") ? ", the rows as a migration left them" : "")
                    + (part.author().id().isEmpty() ? "" : ", by " + part.describeAuthor()))));
            for (String name : List.of(
                    fields.has("messages") ? "messages" : "context",
                    "logins",
                    "overruled_users",
                    "mark",
                    "cause",
                    "notes")) {
                String detail = part.detail(name);
                if (detail != null) {
                    out.line(name + ": " + Text.printable(detail));
                }
            }
            Function<Row, List<String>> users = part.users();
            part.forEachRow(row -> print(row, users.apply(row), out, style));
            if (i == keys.size() - 1 && !fields.isTrue("complete")) {
                out.line("The last part is missing: it has yet to arrive, or was erased, or fell into a gap");
            }
            if (i < keys.size() - 1) {
                out.line("");
            }
        }
    }

    private static void print(Row row, List<String> users, Output out, Style style) throws IOException {
        String names = users.stream()
                .map(user -> user.isEmpty() ? "(unknown)" : "'" + Text.printable(user) + "'")
                .collect(Collectors.joining(", "));
        out.line("@@ " + kind(row) + " " + Text.printable(row.table().toString()) + " "
                + Text.shown(row.key().getBytes(UTF_8)) + ", entry " + row.sequence()
                + (users.isEmpty() ? "" : ", users: " + names));
        List<FieldChange> fields = FieldChange.between(bytes(row.before()), bytes(row.after()));
        if (fields == null) {
            lines("", text(row.before()), text(row.after()), out, style);
        } else {
            for (FieldChange field : fields) {
                lines(field.field() + ": ", field.before(), field.after(), out, style);
            }
        }
    }

    private static void lines(String label, @Nullable String before, @Nullable String after, Output out, Style style)
            throws IOException {
        if (before != null) {
            out.line(style.bad("-" + Text.printable(label + before)));
        }
        if (after != null) {
            out.line(style.good("+" + Text.printable(label + after)));
        }
    }

    private static String kind(Row row) {
        return row.before() == null ? "added" : row.after() == null ? "deleted" : "changed";
    }

    private static byte @Nullable [] bytes(@Nullable Value value) {
        return value == null ? null : value.bytes();
    }

    private static @Nullable String text(@Nullable Value value) {
        byte[] bytes = bytes(value);
        return value == null ? null : bytes == null ? "(erased)" : Text.shown(bytes);
    }

    /** Writes the report as one JSON object on a single line. */
    void writeJson(Output out) throws IOException {
        try (JsonGenerator json = new JsonFactory().createGenerator(out)) {
            // Do not close open JSON objects automatically, so that the output does not look complete after a failure.
            json.disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET)
                    .disable(JsonGenerator.Feature.AUTO_CLOSE_JSON_CONTENT);
            json.writeStartObject();
            json.writeNumberField("xid", xid);
            json.writeArrayFieldStart("parts");
            for (byte[] key : keys) {
                RecordedPart part = new RecordedPart(db.store(), transactions, key);
                json.writeStartObject();
                json.writeStringField("key", part.key());
                json.writeStringField("author", part.author().id());
                write(json, "record", new Value(part.json()));
                json.writeArrayFieldStart("changes");
                Function<Row, List<String>> users = part.users();
                part.forEachRow(row -> write(json, row, users.apply(row)));
                json.writeEndArray();
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeEndObject();
        }
        out.line("");
    }

    private static void write(JsonGenerator json, Row row, List<String> users) throws IOException {
        json.writeStartObject();
        json.writeStringField("table", row.table().toString());
        json.writeStringField("key", row.key());
        json.writeStringField("kind", kind(row));
        json.writeNumberField("sequence_number", row.sequence());
        if (!users.isEmpty()) {
            json.writeArrayFieldStart("users");
            for (String user : users) {
                json.writeString(user.isEmpty() ? null : user);
            }
            json.writeEndArray();
        }
        write(json, "before", row.before());
        write(json, "after", row.after());
        json.writeEndObject();
    }

    /**
     * Writes a value as a JSON field. A row is written as an object, and an erased value as the string "(erased)". Any
     * other value cannot come from the connector, and is written as a string.
     */
    private static void write(JsonGenerator json, String field, @Nullable Value value) throws IOException {
        byte[] bytes = bytes(value);
        Map<String, String> object = bytes == null ? null : FieldChange.fieldsOf(bytes);
        json.writeFieldName(field);
        if (bytes != null && object != null) {
            json.writeRawValue(new String(bytes, UTF_8));
        } else {
            json.writeString(text(value));
        }
    }
}
