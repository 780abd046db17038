package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.ActivityEntry;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.FieldChange;
import io.blockdb.db.RecordChange;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.DatedCut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.SearchNotes;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes a page of a diff, or of the activity log, to a JSON generator.
 *
 * @param names the display names of authors, keyed by author
 */
public record DiffJson(JsonGenerator json, Map<String, String> names, JsonByteEncoding encoding) {
    /** Writes the fields of a diff page other than its changes and its cursor. */
    public void head(DiffQuery query, DiffResult result) throws IOException {
        json.writeStringField("table", query.table().toString());
        moment("from", result.from());
        moment("to", result.to());
        json.writeNumberField("examined", result.page().examined());
        notes(result.notes());
        if (!query.where().isBlank() && result.page().totals().compared() >= 0) {
            json.writeNumberField("compared", result.page().totals().compared());
            SearchResultJson.gaps(json, result.page().totals().gaps());
        }
        if (query.output() == DiffQuery.Content.TOTALS) {
            totals(result.page().totals(), SearchNotes.scopeOfTotals(query));
        }
    }

    private void notes(SearchNotes notes) throws IOException {
        json.writeStringField("searched", notes.searched());
        json.writeArrayFieldStart("warnings");
        for (String warning : notes.warnings()) {
            json.writeString(warning);
        }
        json.writeEndArray();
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

    private void totals(DiffTotals totals, String scope) throws IOException {
        if (!scope.isEmpty()) {
            json.writeStringField("totals_scope", scope);
        }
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

    /**
     * Writes the change to one record as a JSON object.
     *
     * @param ledger the id of the ledger that contains the record
     */
    public void change(RecordChange change, String ledger) throws IOException {
        json.writeStartObject();
        changeFields(change, ledger);
        json.writeEndObject();
    }

    /** Writes all fields of a page of the activity log, including its entries and its cursor. */
    public void activity(ActivityQuery query, ActivityResult result) throws IOException {
        ActivityPage page = result.page();
        json.writeArrayFieldStart("entries");
        for (ActivityPage.Row row : page.rows()) {
            json.writeStartObject();
            json.writeStringField("table", row.table().toString());
            origin(row.sequence(), row.event().timestamp(), row.event().author());
            changeFields(row.change(), row.ledger());
            ActivityEntry entry = row.toEntry(names);
            json.writeStringField("reason", entry.reason());
            json.writeStringField("description", entry.description());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeNumberField("examined", page.examined());
        json.writeNumberField("remaining", page.remaining());
        if (result.hidden() > 0) {
            json.writeNumberField("hidden", result.hidden());
        }
        json.writeObjectField("reached", result.cursor() == null ? null : page.reached());
        if (!query.where().isBlank()) {
            json.writeNumberField("compared", page.gaps().compared());
            SearchResultJson.gaps(json, page.gaps().gaps());
        }
        notes(result.notes());
        json.writeBooleanField("proved_complete", false);
        json.writeStringField("cursor", result.cursor());
    }

    private void changeFields(RecordChange change, String ledger) throws IOException {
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
        if (names.containsKey(author)) {
            json.writeStringField("author_name", names.get(author));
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
            sides(field);
            List<FieldChange> elements = field.elements();
            if (!elements.isEmpty()) {
                json.writeArrayFieldStart("elements");
                for (FieldChange element : elements) {
                    json.writeStartObject();
                    sides(element);
                    json.writeEndObject();
                }
                json.writeEndArray();
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private void sides(FieldChange field) throws IOException {
        json.writeStringField("field", field.field());
        json.writeStringField("before", field.before());
        json.writeStringField("after", field.after());
    }
}
