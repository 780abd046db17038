package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.FieldChange;
import io.blockdb.db.RecordChange;
import io.blockdb.service.DatedCut;
import io.blockdb.service.DiffResult;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes a page of changes as a stream. */
public record DiffJson(JsonGenerator json, DiffQuery query, DiffResult result, JsonByteEncoding encoding) {
    /** Writes the fields that concern the whole page. */
    public void head() throws IOException {
        json.writeStringField("table", query.table().toString());
        moment("from", result.from());
        moment("to", result.to());
        json.writeNumberField("examined", result.page().examined());
        if (!query.where().isBlank() && result.page().totals().compared() >= 0) {
            json.writeNumberField("compared", result.page().totals().compared());
            SearchResultJson.gaps(json, result.page().totals().gaps());
        }
        if (query.output() == DiffQuery.Content.TOTALS) {
            totals(result.page().totals());
        }
    }

    private void moment(String name, @Nullable DatedCut moment) throws IOException {
        if (moment == null) {
            json.writeNullField(name);
            return;
        }
        json.writeObjectFieldStart(name);
        json.writeStringField("at", moment.cut().toString());
        json.writeNumberField("time", moment.time());
        json.writeEndObject();
    }

    private void totals(DiffTotals totals) throws IOException {
        json.writeObjectFieldStart("totals");
        for (RecordChange.Kind kind : RecordChange.Kind.values()) {
            json.writeNumberField(kind.toString(), totals.count(kind));
        }
        json.writeArrayFieldStart("currencies");
        for (String currency : totals.currencies()) {
            json.writeString(currency);
        }
        json.writeEndArray();
        json.writeArrayFieldStart("sums");
        for (DiffTotals.Sum sum : totals.sums()) {
            json.writeStartObject();
            json.writeStringField("field", sum.field());
            json.writeStringField("before", sum.before().toPlainString());
            json.writeStringField("after", sum.after().toPlainString());
            json.writeNumberField("unreadable", sum.unreadable());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    /** Writes a record of a ledger. */
    public void change(RecordChange change, String ledger) throws IOException {
        json.writeStartObject();
        EntryJson.key(json, change.key(), encoding);
        json.writeStringField("ledger_id", ledger);
        json.writeStringField("kind", change.kind().toString());
        value("before", change.before());
        value("after", change.after());
        value("previous", change.previous());
        fields(change.fields());
        if (change.baseSequence() >= 0) {
            json.writeNumberField("base_sequence", change.baseSequence());
        }
        json.writeNumberField("event_count", change.eventCount());
        json.writeArrayFieldStart("events");
        for (RecordChange.Event event : change.events()) {
            json.writeStartObject();
            json.writeStringField("kind", event.kind().toString());
            origin(event.sequence(), event.timestamp(), event.author());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    private void value(String name, RecordChange.@Nullable Value value) throws IOException {
        if (value == null) {
            json.writeNullField(name);
            return;
        }
        json.writeObjectFieldStart(name);
        origin(value.sequence(), value.timestamp(), value.author());
        json.writeNumberField("height", value.height());
        json.writeNumberField("length", value.length());
        if (value.bytes() != null) {
            JsonByteEncoding shown = encoding.orBase64(value.bytes(), null);
            EntryJson.bytes(json, "value", value.bytes(), shown);
            json.writeStringField("encoding", shown.label());
        }
        if (value.expiresAt() != 0) {
            json.writeNumberField("expires_at", value.expiresAt());
        }
        if (value.erasureSequence() >= 0) {
            json.writeNumberField("erasure_sequence", value.erasureSequence());
        }
        json.writeEndObject();
    }

    private void origin(long sequence, long timestamp, String author) throws IOException {
        json.writeNumberField("sequence_number", sequence);
        json.writeNumberField("timestamp", timestamp);
        json.writeStringField("author", author);
        if (result.names().containsKey(author)) {
            json.writeStringField("author_name", result.names().get(author));
        }
    }

    private void fields(@Nullable List<FieldChange> fields) throws IOException {
        if (fields == null) {
            json.writeNullField("fields");
            return;
        }
        json.writeArrayFieldStart("fields");
        for (FieldChange field : fields) {
            json.writeStartObject();
            json.writeStringField("field", field.field());
            json.writeStringField("before", field.before());
            json.writeStringField("after", field.after());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
