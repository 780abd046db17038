package io.blockdb.evidence;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.Cut;
import io.blockdb.service.HostedStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The query that an evidence file answers, as the file's first line states it. Cluster members send this record to each
 * other.
 *
 * @param table the queried client table
 * @param kind the type of query
 * @param from the start of the period: a height such as {@code 12}, a cross-shard snapshot such as {@code 12.40}, or a
 *     time in microseconds such as <code>&#64;1795276496125697</code>; null for the beginning of the ledger
 * @param to the end of the period, or the point in time of a search, in the same form; null for the present
 * @param filters the filters, sorted by name
 * @param sum the fields to sum; empty for none
 * @param groupBy the fields by which the HTML page groups the sums of a search; empty for none
 */
public record EvidenceQuestion(
        TableName table,
        Kind kind,
        @Nullable String from,
        @Nullable String to,
        List<Filter> filters,
        String sum,
        String groupBy) {
    /** The names of the filters whose values are record keys, in base64. */
    public static final List<String> KEY_FILTERS = List.of("key", "prefix", "from_key", "to_key");

    /** Maps each query parameter, other than the table and the points in time, to the types of query that accept it. */
    public static final Map<String, Set<Kind>> PARAMETERS = Map.ofEntries(
            Map.entry("key", Set.of(Kind.DIFF, Kind.FIND)),
            Map.entry("prefix", Set.of(Kind.DIFF, Kind.FIND)),
            Map.entry("from_key", Set.of(Kind.DIFF)),
            Map.entry("to_key", Set.of(Kind.DIFF)),
            Map.entry("kind", Set.of(Kind.DIFF, Kind.LOG)),
            Map.entry("author", Set.of(Kind.DIFF, Kind.LOG)),
            Map.entry("changed_field", Set.of(Kind.DIFF, Kind.LOG)),
            Map.entry("reference", Set.of(Kind.LOG)),
            Map.entry("key_contains", Set.of(Kind.LOG)),
            Map.entry("where", Set.of(Kind.values())),
            Map.entry("order", Set.of(Kind.FIND)),
            Map.entry("since_expired", Set.of(Kind.FIND)),
            Map.entry("sum", Set.of(Kind.values())),
            Map.entry("group_by", Set.of(Kind.FIND)));

    private static final Pattern MOMENT =
            Pattern.compile("(?=.)(N(?:\\.N){0,63})?(?:@(N))?".replace("N", "(?:0|[1-9][0-9]{0,15})"));

    /** The types of query that an evidence file can answer. */
    public enum Kind {
        /** Lists the records that changed in a period, each with its net change. */
        DIFF,
        /** Lists the individual writes and erasures of a period. */
        LOG,
        /** Lists the records that match a condition at a point in time. */
        FIND;

        /**
         * Parses the lower-case name of a query type.
         *
         * @throws IllegalArgumentException if the name is unknown
         */
        public static Kind parse(String name) {
            return Stream.of(values())
                    .filter(kind -> kind.toString().equals(name))
                    .findAny()
                    .orElseThrow(
                            () -> new IllegalArgumentException("a question is diff, log or find, not '" + name + "'"));
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * One filter of a query. A file may have filters that this release does not recognise.
     *
     * @param name the name of the filter's HTTP parameter
     * @param text the filter's value
     */
    public record Filter(String name, String text) {}

    /**
     * Creates a query, and checks only that it is well-formed for a file.
     *
     * @throws IllegalArgumentException if a point in time is malformed, a search has a start, or the filter names are
     *     not lower case and ascending
     */
    public EvidenceQuestion {
        filters = List.copyOf(filters);
        Stream.of(from, to).forEach(EvidenceQuestion::point);
        if (kind == Kind.FIND && from != null) {
            throw new IllegalArgumentException("the question find has one moment, and no period");
        }
        String last = "";
        for (Filter filter : filters) {
            if (!filter.name.matches("[a-z_]+") || filter.name.compareTo(last) <= 0) {
                throw new IllegalArgumentException("the names of the filters must be in lower case, and ascend");
            }
            last = filter.name;
        }
    }

    /**
     * Builds the normalised query from a user's request, and checks that this release can run it.
     *
     * @param given the values of the request's parameters, keyed by the names in {@link #PARAMETERS}
     * @throws IllegalArgumentException if the query cannot be run
     */
    public static EvidenceQuestion of(
            TableName table, Kind kind, @Nullable ReadPoint from, ReadPoint to, Map<String, String> given) {
        if (from != null && from.isPresent()) {
            throw new IllegalArgumentException(
                    "a date means its end: for the changes of today, begin the period with the date of yesterday");
        }
        // Validate each parameter on its own first, so that the error message can name it.
        given.forEach((name, text) -> {
            try {
                assemble(TableName.DEFAULT, kind, null, null, Map.of(name, text))
                        .requireAnswerable();
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
            }
        });
        EvidenceQuestion question = assemble(table, kind, from == null ? null : moment(from), moment(to), given);
        question.requireAnswerable();
        return question;
    }

    private static EvidenceQuestion assemble(
            TableName table, Kind kind, @Nullable String from, @Nullable String to, Map<String, String> given) {
        Map<String, String> texts = new TreeMap<>(given);
        texts.computeIfPresent(
                "kind", (name, text) -> kinds(text).map(String::valueOf).collect(Collectors.joining(",")));
        // Drop empty filters, except these three, for which an empty value has a meaning. The empty author matches
        // unauthenticated writes.
        texts.entrySet()
                .removeIf(each -> each.getValue().isEmpty()
                        && !List.of("author", "key", "to_key").contains(each.getKey()));
        String sum = Objects.requireNonNullElse(texts.remove("sum"), "");
        String groupBy = Objects.requireNonNullElse(texts.remove("group_by"), "");
        List<Filter> filters = texts.entrySet().stream()
                .map(each -> new Filter(each.getKey(), each.getValue()))
                .toList();
        return new EvidenceQuestion(table, kind, from, to, filters, sum, groupBy);
    }

    /**
     * Throws unless this release can apply every parameter of the query. A member must never sign a file that names a
     * filter which the member has not applied, even if a newer member requests that filter.
     */
    void requireAnswerable() {
        for (String name : parameters().keySet()) {
            if (!PARAMETERS.getOrDefault(name, Set.of()).contains(kind)) {
                throw new IllegalArgumentException(
                        "the question " + kind + " takes no '" + name + "': leave it out, or ask another question");
            }
        }
        // Build the queries only for their validation: each throws on a parameter that it cannot parse.
        var unused = List.of(
                wholeTable(),
                kind == Kind.LOG ? activity() : diff(),
                search().sum(sum).groupBy(groupBy));
    }

    /**
     * Returns the filters and the non-empty {@code sum} and {@code group_by} as one map, in the form that {@link #of}
     * accepts.
     */
    public Map<String, String> parameters() {
        Map<String, String> all = new TreeMap<>(Map.of("sum", sum, "group_by", groupBy));
        all.values().removeIf(String::isEmpty);
        filters.forEach(filter -> all.put(filter.name, filter.text));
        return all;
    }

    private static @Nullable String moment(ReadPoint point) {
        Long micros = point.micros();
        return point.isPresent()
                ? null
                : Objects.toString(point.cut(), "") + (micros == null ? "" : "@" + Math.max(0, micros));
    }

    /** Parses a point in time in the form of {@link #from} and {@link #to}. Null yields the present. */
    public static ReadPoint point(@Nullable String moment) {
        if (moment == null) {
            return ReadPoint.NOW;
        }
        Matcher parts = MOMENT.matcher(moment);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "no ledger has the moment '" + moment + "': give the height of a block, or a time in the past");
        }
        if (parts.group(1) == null) {
            return ReadPoint.NOW.time(Long.parseLong(parts.group(2)));
        }
        Cut cut = new Cut(
                Stream.of(parts.group(1).split("\\.", -1)).map(Long::valueOf).toList());
        return ReadPoint.NOW.dated(cut, parts.group(2) == null ? null : Long.valueOf(parts.group(2)));
    }

    /**
     * Returns the microseconds since the Unix epoch of a point in time that is given only as a time. Returns null if
     * {@code moment} includes block heights, or is null.
     */
    static @Nullable Long timeAlone(@Nullable String moment) {
        ReadPoint point = point(moment);
        return point.cut() == null ? point.micros() : null;
    }

    /**
     * Returns the latest time that the query names, in microseconds since the Unix epoch. Each ledger must be shown to
     * have reached that time. It is taken from {@link #to}, or from {@link #from} if the query has no end. Returns null
     * unless that bound is given only as a time.
     */
    @Nullable
    Long lastTime() {
        return timeAlone(to == null ? from : to);
    }

    /**
     * Returns whether the only filter is on the kind of change. From format version 4 on, checkers apply that filter
     * themselves.
     */
    boolean filtersOnlyByKind() {
        return kind != Kind.FIND && filters.size() == 1 && filters.get(0).name.equals("kind");
    }

    /**
     * Returns whether proving the period's writes complete also proves the result complete. That holds for a query
     * without filters. It also holds if the only filter selects kinds of change, at least one of which is a write.
     * Erasures and expiries are not proved.
     */
    boolean isAnsweredByWrites() {
        return filters.isEmpty()
                || (filtersOnlyByKind()
                        && kinds(text("kind"))
                                .anyMatch(
                                        each -> each != RecordChange.Kind.ERASED && each != RecordChange.Kind.EXPIRED));
    }

    /**
     * Returns whether another query is equal to this one apart from sums and grouping, and so selects the same rows.
     */
    public boolean selectsAs(EvidenceQuestion other) {
        return equals(new EvidenceQuestion(other.table, other.kind, other.from, other.to, other.filters, sum, groupBy));
    }

    /**
     * Returns whether the result reveals something about values even if the file withholds them, so that the requester
     * needs read permission.
     */
    public boolean readsValues() {
        return kind == Kind.FIND || Stream.of("where", "changed_field", "sum").anyMatch(parameters()::containsKey);
    }

    /**
     * Returns whether the file has the line {@code listed}, which says which of its entries are rows. Only a filtered
     * log has it.
     */
    boolean listsEntries() {
        return kind == Kind.LOG && !filters.isEmpty();
    }

    /**
     * Returns the block counts of the snapshots in which each record needs a state proof. One is the period's start,
     * unless only block 0 precedes the period. A search or a filtered query also needs the period's end.
     */
    List<Long> provedAt(long start, long end) {
        List<Long> blocks = new ArrayList<>(start > 1 ? List.of(start) : List.of());
        if (kind == Kind.FIND || !filters.isEmpty()) {
            blocks.add(end);
        }
        return blocks;
    }

    /** Looks up the source and the recording gaps of the queried table in the queried period. */
    public Recording recording(HostedStore store) throws IOException {
        return store.recording(table, from == null ? null : point(from), point(to));
    }

    /** Returns the selection of all records in the queried table. */
    public EvidenceSelection wholeTable() {
        return new EvidenceSelection(table, false, new byte[0]);
    }

    /** Returns the range of keys that the query's key filters allow, which is all keys if it has none. */
    public KeyRange range() {
        byte[] key = bytes("key");
        byte[] prefix = bytes("prefix");
        byte[] one = key != null ? key : prefix;
        if (one == null) {
            return KeyRange.between(bytes("from_key"), bytes("to_key"));
        }
        if (KEY_FILTERS.stream().filter(parameters()::containsKey).count() > 1) {
            throw new IllegalArgumentException("give only one of these: a key, a prefix, or a range of keys");
        }
        return new EvidenceSelection(table, key != null, one).range();
    }

    private byte @Nullable [] bytes(String filter) {
        String text = parameters().get(filter);
        return text == null ? null : Base64.getDecoder().decode(text);
    }

    /** Returns the value of a filter, or the empty string if the query lacks that filter. */
    String text(String filter) {
        return parameters().getOrDefault(filter, "");
    }

    private static Stream<RecordChange.Kind> kinds(String names) {
        return Stream.of(names.split(",", -1))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .map(RecordChange.Kind::parse)
                .distinct()
                .sorted();
    }

    DiffQuery diff() {
        DiffQuery query = DiffQuery.of(table)
                .range(range())
                .only(kinds(text("kind")).toArray(RecordChange.Kind[]::new))
                .where(text("where"))
                .changedField(text("changed_field"))
                .keysOnly();
        return parameters().containsKey("author") ? query.by(text("author")) : query;
    }

    ActivityQuery activity() {
        return ActivityQuery.of(table, diff()).reference(text("reference")).keyContains(text("key_contains"));
    }

    Query search() {
        return Query.of(table).where(text("where")).order(text("order")).scanMax(Long.MAX_VALUE);
    }

    /** Writes the query's fields into the first line of a part, where they follow the table name. */
    void write(JsonGenerator json) throws IOException {
        json.writeStringField("kind", kind.toString());
        json.writeStringField("from", from);
        json.writeStringField("to", to);
        if (filters.isEmpty()) {
            // Write null, because the JavaScript checker of release 0.3.0 cannot parse {}. It would report the file as
            // invalid instead of too new.
            json.writeNullField("filters");
        } else {
            json.writeObjectFieldStart("filters");
            for (Filter filter : filters) {
                json.writeStringField(filter.name, filter.text);
            }
            json.writeEndObject();
        }
        json.writeStringField("sum", sum);
        json.writeStringField("group_by", groupBy);
    }

    /** Reads the fields that {@link #write} produces, except the kind, which the caller has already read. */
    static EvidenceQuestion read(String table, String kind, JsonReader json) throws MalformedException {
        String from = json.field(',', "from").stringOrNull();
        String to = json.field(',', "to").stringOrNull();
        List<Filter> filters = new ArrayList<>();
        String first =
                json.field(',', "filters").acceptNull() ? null : JsonReader.required(json.firstName(), "filters");
        for (String name = first; name != null; name = json.nextName()) {
            filters.add(new Filter(
                    name,
                    KEY_FILTERS.contains(name) ? Base64.getEncoder().encodeToString(json.bytes()) : json.string()));
        }
        String sum = json.field(',', "sum").string();
        String groupBy = json.field(',', "group_by").string();
        try {
            return new EvidenceQuestion(TableName.of(table), Kind.parse(kind), from, to, filters, sum, groupBy);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }
}
