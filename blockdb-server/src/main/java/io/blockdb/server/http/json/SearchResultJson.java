package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Hits;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.service.Entry;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes the search-specific parts of a result as JSON: groups, selected fields, and counts of missing or unreadable
 * fields (gaps). Decimal numbers are written exactly, without an exponent.
 */
public final class SearchResultJson {
    private SearchResultJson() {}

    public static void gaps(JsonGenerator json, List<Hits.Gap> gaps) throws IOException {
        json.writeArrayFieldStart("gaps");
        for (Hits.Gap gap : gaps) {
            json.writeStartObject();
            json.writeStringField("field", gap.field());
            json.writeNumberField("missing", gap.missing());
            json.writeNumberField("unreadable", gap.unreadable());
            json.writeStringField("key", gap.key());
            json.writeStringField("value", gap.value());
            json.writeBooleanField("unknown", gap.unknown());
            json.writeStringField("nearest", gap.nearest());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    public static void groups(JsonGenerator json, List<Hits.Group> groups) throws IOException {
        json.writeArrayFieldStart("groups");
        for (Hits.Group group : groups) {
            json.writeStartObject();
            json.writeNumberField("count", group.count());
            values(json, "values", group.values());
            if (!group.mixedCurrencies().isEmpty()) {
                json.writeObjectFieldStart("mixed_currencies");
                Json.fields(json, new TreeMap<>(group.mixedCurrencies()));
                json.writeEndObject();
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /**
     * Writes an entry with the fields that a query selects, and returns its approximate size in bytes.
     *
     * @param withValue whether to write the entry's whole value too
     */
    public static long selected(
            JsonGenerator json, Query query, Entry entry, boolean withValue, JsonByteEncoding encoding)
            throws IOException {
        Revision revision = entry.revision();
        long length = revision.key().length;
        json.writeStartObject();
        if (withValue) {
            length = EntryJson.content(json, entry, encoding);
        } else {
            EntryJson.key(json, revision.key(), encoding);
            json.writeNumberField("sequence_number", revision.sequence());
        }
        Map<String, @Nullable Object> fields = query.selectBounded(revision.value());
        values(json, "fields", fields);
        json.writeEndObject();
        for (Map.Entry<String, @Nullable Object> field : fields.entrySet()) {
            length += field.getKey().length() + String.valueOf(field.getValue()).length();
        }
        return length;
    }

    private static void values(JsonGenerator json, String name, Map<String, @Nullable Object> values)
            throws IOException {
        json.writeObjectFieldStart(name);
        for (Map.Entry<String, @Nullable Object> each : values.entrySet()) {
            json.writeFieldName(each.getKey());
            Object value = each.getValue();
            if (value instanceof String text) {
                json.writeString(text);
            } else {
                json.writeRawValue(value instanceof BigDecimal number ? number.toPlainString() : String.valueOf(value));
            }
        }
        json.writeEndObject();
    }
}
