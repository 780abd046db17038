package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What a follower knows about its source. It rarely changes, so it has a record of its own beside the position.
 *
 * @param epoch begins at 1, and rises with each gap
 * @param publication the id of the publication
 * @param incidents the newest gaps and repairs, for the check to list
 */
record FollowState(
        Source.Identity identity, long epoch, long publication, Map<TableName, Table> tables, List<String> incidents) {

    static final int INCIDENTS_MAX = 20;

    /** What a table waits for. A later constant takes the place of an earlier one. */
    enum Status {
        FOLLOWED(""),
        UNCERTAIN("the log did not determine every row"),
        CHANGED("its definition, files or partitions changed"),
        NEW("first copy"),
        REPAIR("--repair"),
        REMOVED("");

        /** Why the table must be compared; empty if it need not. */
        final String cause;

        Status(String cause) {
            this.cause = cause;
        }
    }

    /**
     * A table as it was at its last comparison. See {@link SourceTable}.
     *
     * @param oids PostgreSQL's tables that were followed under this name, the newest first
     */
    record Table(
            boolean events, List<Long> oids, KeyDefinition key, String membership, String fingerprint, Status status) {}

    Table table(TableName name) {
        return Objects.requireNonNull(tables.get(name));
    }

    List<TableName> followed() {
        return tables.keySet().stream()
                .filter(name -> table(name).status() != Status.REMOVED)
                .toList();
    }

    List<SourceTable> awaitingComparison(List<SourceTable> found) {
        return found.stream()
                .filter(each -> table(each.name()).status() != Status.FOLLOWED
                        || !table(each.name()).fingerprint().equals(each.fingerprint()))
                .toList();
    }

    FollowState with(SourceTable found, boolean events, KeyDefinition key, Status status) {
        Table old = tables.get(found.name());
        List<Long> oids = Stream.concat(Stream.of(found.oid()), old == null ? Stream.empty() : old.oids().stream())
                .distinct()
                .toList();
        return with(found.name(), new Table(events, oids, key, found.membership(), found.fingerprint(), status));
    }

    private FollowState with(TableName name, Table table) {
        Map<TableName, Table> changed = new TreeMap<>(tables);
        changed.put(name, table);
        return new FollowState(identity, epoch, publication, changed, incidents);
    }

    FollowState marked(TableName name, Status status) {
        Table old = table(name);
        return old.status().compareTo(status) >= 0
                ? this
                : with(
                        name,
                        new Table(old.events(), old.oids(), old.key(), old.membership(), old.fingerprint(), status));
    }

    /** Adds an incident. Repairs are forgotten first, so that they hide no gap. */
    FollowState after(String kind, String what) {
        List<String> newest = new ArrayList<>(incidents);
        if (newest.size() == INCIDENTS_MAX) {
            newest.remove(newest.stream()
                    .filter(old -> !old.startsWith(Part.GAP))
                    .findFirst()
                    .orElse(newest.get(0)));
        }
        newest.add(kind + " at " + Instant.now().truncatedTo(ChronoUnit.SECONDS) + ": " + what);
        return new FollowState(identity, epoch, publication, tables, newest);
    }

    byte[] toJson() {
        return JsonTree.write(json -> {
            json.writeStringField("system", identity.system());
            json.writeNumberField("database", identity.database());
            json.writeNumberField("timeline", identity.timeline());
            json.writeNumberField("epoch", epoch);
            json.writeNumberField("publication", publication);
            json.writeArrayFieldStart("tables");
            for (TableName name : tables.keySet()) {
                Table table = table(name);
                json.writeStartObject();
                json.writeStringField("name", name.toString());
                json.writeBooleanField("events", table.events());
                json.writeFieldName("oids");
                json.writeRawValue(table.oids().toString());
                JsonText.writeStrings(json, "key", table.key().columns());
                json.writeStringField("key_types", table.key().types());
                json.writeStringField("membership", table.membership());
                json.writeStringField("fingerprint", table.fingerprint());
                json.writeStringField("status", table.status().name().toLowerCase(Locale.ROOT));
                json.writeEndObject();
            }
            json.writeEndArray();
            JsonText.writeStrings(json, "incidents", incidents);
        });
    }

    static FollowState parse(ResponseFields json) throws IOException {
        Map<TableName, Table> tables = new TreeMap<>();
        for (ResponseFields table : SourceCatalog.objects(json, "tables")) {
            tables.put(
                    TableName.of(table.text("name")),
                    new Table(
                            table.isTrue("events"),
                            table.items("oids", Long.class),
                            new KeyDefinition(table.items("key", String.class), table.text("key_types")),
                            table.text("membership"),
                            table.text("fingerprint"),
                            Status.valueOf(table.text("status").toUpperCase(Locale.ROOT))));
        }
        return new FollowState(
                new Source.Identity(json.text("system"), json.number("database"), json.number("timeline")),
                json.number("epoch"),
                json.number("publication"),
                tables,
                json.items("incidents", String.class));
    }
}
