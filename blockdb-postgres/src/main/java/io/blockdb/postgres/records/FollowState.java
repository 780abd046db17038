package io.blockdb.postgres.records;

import io.blockdb.base.TableName;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a follower knows about its source. It rarely changes, so it is stored beside the position: one record for the
 * source, and one for each table.
 *
 * @param epoch begins at 1, and rises with each gap
 * @param tables by their names in the ledger, which never change
 * @param incidents the newest gaps and repairs, for the check to list
 * @param schemas those whose new tables are followed, sorted
 * @param lastLoss the time of the last event at which a shard may have lost blocks, if all tables were put in doubt
 *     since; otherwise 0
 * @param legacy whether release 0.3.0 has written it. See {@link Takeover}
 */
public record FollowState(
        Source.Identity identity,
        long epoch,
        Publication.Version publication,
        Map<TableName, TableState> tables,
        List<String> incidents,
        List<String> schemas,
        Set<FollowOption> options,
        long lastLoss,
        boolean legacy) {

    public static final int INCIDENTS_MAX = 20;

    public static FollowState first(Source.Identity identity) {
        return new FollowState(
                identity, 1, Publication.Version.NONE, Map.of(), List.of(), List.of(), Set.of(), 0, false);
    }

    public TableState table(TableName name) {
        return Objects.requireNonNull(tables.get(name));
    }

    /** The tables whose changes the log may still have. */
    public List<TableName> followed() {
        return select(table -> table.status() == TableState.Status.FOLLOWED);
    }

    /** The present ids of some tables in PostgreSQL. */
    public List<Long> oids(List<TableName> names) {
        return names.stream().map(name -> table(name).oid()).toList();
    }

    public List<TableName> doubted() {
        return select(table -> table.doubt() != null);
    }

    /** Whether a table that had this name before a restore has no id since. */
    public boolean hasUnbound(String name) {
        return !select(table -> table.isUnbound(name)).isEmpty();
    }

    public List<TableName> select(Predicate<TableState> wanted) {
        return tables.entrySet().stream()
                .filter(table -> wanted.test(table.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * The table that a user means: by its name in the ledger, or else by a name in PostgreSQL. Null if there is none.
     */
    public @Nullable TableName find(TableName given) {
        String name = given.toString();
        return Stream.of(
                        tables.containsKey(given) ? List.of(given) : List.<TableName>of(),
                        select(table -> table.sourceName().equals(name)),
                        select(table -> table.names().contains(name)))
                .flatMap(List::stream)
                .filter(found -> table(found).status() != TableState.Status.REMOVED)
                .findFirst()
                .orElse(null);
    }

    public FollowState with(TableName name, TableState table) {
        return with(Map.of(name, table));
    }

    public FollowState with(Map<TableName, TableState> changed) {
        Map<TableName, TableState> all = new TreeMap<>(tables);
        all.putAll(changed);
        return new FollowState(identity, epoch, publication, all, incidents, schemas, options, lastLoss, legacy);
    }

    public FollowState with(Source.Identity found) {
        return new FollowState(found, epoch, publication, tables, incidents, schemas, options, lastLoss, legacy);
    }

    public FollowState with(Publication.Version found) {
        return new FollowState(identity, epoch, found, tables, incidents, schemas, options, lastLoss, legacy);
    }

    public FollowState withSchemas(Collection<String> names) {
        return new FollowState(
                identity,
                epoch,
                publication,
                tables,
                incidents,
                List.copyOf(new TreeSet<>(names)),
                options,
                lastLoss,
                legacy);
    }

    public FollowState withLastLoss(long micros) {
        return new FollowState(identity, epoch, publication, tables, incidents, schemas, options, micros, legacy);
    }

    public boolean has(FollowOption option) {
        return options.contains(option);
    }

    /** Adds options to those that it has. */
    public FollowState withOptions(Set<FollowOption> more) {
        Set<FollowOption> all = new TreeSet<>(options);
        all.addAll(more);
        return new FollowState(identity, epoch, publication, tables, incidents, schemas, all, lastLoss, legacy);
    }

    public FollowState without(FollowOption option) {
        Set<FollowOption> rest = new TreeSet<>(options);
        rest.remove(option);
        return new FollowState(identity, epoch, publication, tables, incidents, schemas, rest, lastLoss, legacy);
    }

    /** The ids of the tables that need the author trigger. */
    public List<Long> oidsWithTrigger() {
        return oids(has(FollowOption.AUTHORS) ? followed() : List.of());
    }

    FollowState takenOver() {
        return new FollowState(identity, epoch, publication, tables, incidents, schemas, options, lastLoss, false);
    }

    public FollowState afterGap(String cause) {
        return new FollowState(identity, epoch + 1, publication, tables, incidents, schemas, options, lastLoss, legacy)
                .after(Part.GAP, cause);
    }

    /** Whether the last incident is a gap with this cause, and no table has been compared since. */
    public boolean isInGap(String cause) {
        String last = incidents.isEmpty() ? "" : incidents.get(incidents.size() - 1);
        return last.startsWith(Part.GAP)
                && last.endsWith(": " + cause)
                && followed().stream().allMatch(name -> table(name).doubt() != null);
    }

    /** Adds an incident. Repairs are forgotten first, so that they hide no gap. */
    public FollowState after(String kind, String what) {
        List<String> newest = new ArrayList<>(incidents);
        if (newest.size() == INCIDENTS_MAX) {
            newest.remove(newest.stream()
                    .filter(old -> !old.startsWith(Part.GAP))
                    .findFirst()
                    .orElse(newest.get(0)));
        }
        newest.add(kind + " at " + Instant.now().truncatedTo(ChronoUnit.SECONDS) + ": " + what);
        return new FollowState(identity, epoch, publication, tables, newest, schemas, options, lastLoss, legacy);
    }

    /** The record of the source. Release 0.3.0 misses its list {@code tables} there, and so refuses to go on. */
    public byte[] toJson() {
        if (legacy) {
            throw new IllegalStateException("the state of 0.3.0 must be taken over before it is written");
        }
        return JsonTree.write(json -> {
            json.writeStringField("system", identity.system());
            json.writeNumberField("database", identity.database());
            json.writeNumberField("timeline", identity.timeline());
            json.writeNumberField("epoch", epoch);
            json.writeNumberField("publication", publication.oid());
            json.writeNumberField("publication_version", publication.version());
            json.writeNumberField("publication_owner", publication.owner());
            if (lastLoss > 0) {
                json.writeNumberField("last_loss", lastLoss);
            }
            JsonText.writeStrings(json, "incidents", incidents);
            JsonText.writeStrings(json, "schemas", schemas);
            JsonText.writeStrings(
                    json,
                    "options",
                    options.stream()
                            .sorted()
                            .map(option -> option.name().toLowerCase(Locale.ROOT))
                            .toList());
        });
    }

    /** @param tables the records of the tables. Beside a state of 0.3.0 they are the rest of an interrupted takeover */
    static FollowState parse(ResponseFields json, Map<TableName, TableState> tables) throws IOException {
        boolean legacy = json.has("tables");
        Set<FollowOption> options = new TreeSet<>();
        for (String option : json.has("options") ? json.items("options", String.class) : List.<String>of()) {
            options.add(FollowOption.valueOf(option.toUpperCase(Locale.ROOT)));
        }
        return new FollowState(
                new Source.Identity(json.text("system"), json.number("database"), json.number("timeline")),
                json.number("epoch"),
                legacy
                        ? Takeover.parsePublication(json)
                        : new Publication.Version(
                                json.number("publication"),
                                json.number("publication_version"),
                                json.number("publication_owner")),
                legacy ? Takeover.parseTables(json) : tables,
                json.items("incidents", String.class),
                json.has("schemas") ? json.items("schemas", String.class) : List.of(),
                options,
                json.number("last_loss", 0),
                legacy);
    }
}
