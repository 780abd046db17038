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
 * A connector's persistent state, apart from its WAL position. The state rarely changes, so it has its own records in
 * the position table: one for the source, and one for each table.
 *
 * @param epoch the first component of the keys of transaction records. It starts at 1, and {@link #afterGap} increments
 *     it
 * @param tables the table states, by ledger table name, which never changes
 * @param incidents the most recent gaps and repairs, which {@code --check} lists
 * @param schemas the schemas whose new tables are captured automatically, sorted
 * @param lastLoss the last time at which a shard may have lost blocks, among the losses that the connector has handled.
 *     In microseconds since the epoch; 0 if there was none
 * @param legacy whether release 0.3.0 wrote this state. See {@link Takeover}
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

    /** Returns the tables that are being captured, including dropped ones whose changes the slot may still deliver. */
    public List<TableName> followed() {
        return select(table -> table.status() == TableState.Status.FOLLOWED);
    }

    /** Returns the current PostgreSQL OIDs of these ledger tables. */
    public List<Long> oids(List<TableName> names) {
        return names.stream().map(name -> table(name).oid()).toList();
    }

    public List<TableName> doubted() {
        return select(table -> table.doubt() != null);
    }

    /**
     * Returns whether some table lost its OID in a restore of PostgreSQL, and had {@code name} as its last name there.
     */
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
     * Resolves a name given by the user to a table that has not been removed: by its ledger name, or else by its
     * current or a former PostgreSQL name. Returns null if there is none.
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

    /** Returns this state with additional options. */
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

    /**
     * Returns the OIDs of the tables that need the author trigger: all captured tables with {@code --authors}, and
     * otherwise none.
     */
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

    /** Returns whether the last incident is a gap with this cause, and all captured tables are still in doubt. */
    public boolean isInGap(String cause) {
        String last = incidents.isEmpty() ? "" : incidents.get(incidents.size() - 1);
        return last.startsWith(Part.GAP)
                && last.endsWith(": " + cause)
                && followed().stream().allMatch(name -> table(name).doubt() != null);
    }

    /**
     * Returns this state with another incident. If the list is full, the oldest repair is dropped in preference to a
     * gap, so that repairs cannot hide gaps.
     */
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

    /**
     * Serialises the source's record, without the table states. The field {@code tables} is left out, which makes
     * release 0.3.0 reject this state.
     */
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

    /**
     * Parses the source's record.
     *
     * @param tables the separately stored table states. They are ignored if release 0.3.0 wrote the source's record,
     *     because they can then only be left over from an interrupted upgrade
     */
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
