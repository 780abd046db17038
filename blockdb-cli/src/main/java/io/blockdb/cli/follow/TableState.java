package io.blockdb.cli.follow;

import io.blockdb.cli.follow.columns.ColumnChoice;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a follower knows about one table of the ledger. It has a record of its own, so a migration writes only that.
 *
 * @param events whether it is an outbox
 * @param oids PostgreSQL's tables that were followed into it, the present one first. Only an id decides where a change goes
 * @param names the names that these have had in PostgreSQL, the present one first
 * @param membership the id of its place in the publication. After any change of it, the log may lack changes
 * @param stamp the newest that was read. It may be ahead of the position
 * @param doubt null if each record equals its row at the position, apart from appended nulls
 */
record TableState(
        boolean events,
        List<Long> oids,
        List<String> names,
        Status status,
        long membership,
        Stamp stamp,
        ColumnChoice choice,
        @Nullable Doubt doubt) {

    enum Status {
        FOLLOWED,
        /** PostgreSQL has dropped it, and the ledger has its last change. A new table of its name continues it. */
        DROPPED,
        /** By {@code --remove}. */
        REMOVED
    }

    /** A table that is about to be copied, perhaps in the place of a former one. */
    static TableState admitted(
            SourceTable found, boolean events, ColumnChoice choice, @Nullable TableState former, Doubt.Cause cause) {
        return new TableState(
                events,
                first(found.oid(), former == null ? List.of() : former.oids),
                first(found.name(), former == null ? List.of() : former.names),
                Status.FOLLOWED,
                found.membership(),
                found.stamp(),
                choice,
                new Doubt(cause, 0, former == null ? found.stamp() : former.stamp, ""));
    }

    private static <T> List<T> first(T newest, List<T> older) {
        return Stream.concat(Stream.of(newest), older.stream()).distinct().toList();
    }

    long oid() {
        return oids.get(0);
    }

    /** False for a table of a schema that was removed before it was ever followed. */
    boolean wasPublished() {
        return status != Status.REMOVED || membership != 0;
    }

    String sourceName() {
        return names.get(0);
    }

    /** Takes the name and the stamp of a new reading. The caller decides whether that starts a doubt. */
    TableState seenAs(SourceTable found) {
        Stamp now = found.stamp();
        return new TableState(
                events,
                oids,
                first(found.name(), names),
                status,
                membership,
                now,
                choice.learn(now.numberedColumns()),
                doubt);
    }

    /** Begins a doubt, or keeps the beginning of the present one. */
    TableState doubted(Doubt.Cause cause, long since) {
        return with(
                doubt == null
                        ? new Doubt(cause, since, stamp, "")
                        : new Doubt(
                                Collections.max(List.of(cause, doubt.cause())),
                                doubt.since(),
                                doubt.before(),
                                doubt.halt()));
    }

    TableState with(@Nullable Doubt changed) {
        return new TableState(events, oids, names, status, membership, stamp, choice, changed);
    }

    TableState with(ColumnChoice changed) {
        return new TableState(events, oids, names, status, membership, stamp, changed, doubt);
    }

    /** @param ids takes the place of {@link #oids} */
    TableState boundTo(List<Long> ids, long place) {
        return new TableState(events, ids, names, status, place, stamp, choice, doubt);
    }

    TableState ended(Status end) {
        return new TableState(events, oids, names, end, membership, stamp, choice, null);
    }

    byte[] toJson() {
        return JsonTree.write(json -> {
            json.writeStringField("status", status.name().toLowerCase(Locale.ROOT));
            json.writeBooleanField("events", events);
            json.writeFieldName("oids");
            json.writeRawValue(oids.toString());
            JsonText.writeStrings(json, "names", names);
            json.writeNumberField("membership", membership);
            json.writeFieldName("stamp");
            json.writeRawValue(stamp.toJson());
            if (!choice.isAll()) {
                json.writeFieldName("choice");
                json.writeRawValue(choice.toJson());
            }
            if (doubt != null) {
                json.writeObjectFieldStart("doubt");
                doubt.write(json);
                json.writeEndObject();
            }
        });
    }

    static TableState parse(ResponseFields json) throws IOException {
        return new TableState(
                json.isTrue("events"),
                json.items("oids", Long.class),
                json.items("names", String.class),
                Status.valueOf(json.text("status").toUpperCase(Locale.ROOT)),
                json.number("membership"),
                Stamp.parse(json.object("stamp")),
                json.has("choice") ? ColumnChoice.parse(json.object("choice")) : ColumnChoice.ALL,
                json.has("doubt") ? Doubt.parse(json.object("doubt")) : null);
    }
}
