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
 * The question that an evidence file answers, as its first line has it. Members send this record to each other.
 *
 * @param table a client's table
 * @param kind which list is asked for
 * @param from a moment, such as {@code 12}, {@code 12.40} or <code>&#64;1795276496125697</code>; null for the beginning
 * @param to a moment; null for the present
 * @param filters sorted by name
 * @param sum the fields to add up; empty for none
 * @param groupBy the fields by which the page groups the sums of a search; empty for none
 */
public record EvidenceQuestion(
        TableName table,
        Kind kind,
        @Nullable String from,
        @Nullable String to,
        List<Filter> filters,
        String sum,
        String groupBy) {
    /** The filters whose texts are keys in base64. */
    public static final List<String> KEY_FILTERS = List.of("key", "prefix", "from_key", "to_key");

    /** For each parameter of a question, other than its table and its moments, the kinds that take it. */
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

    /** The lists that can be asked for. */
    public enum Kind {
        /** The records that have changed in a period. */
        DIFF,
        /** The writes and erasures of a period. */
        LOG,
        /** The records that meet conditions at a moment. */
        FIND;

        /** @throws IllegalArgumentException unless it is the name of a kind, in lower case */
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
     * One filter. A file may have filters that this release does not know.
     *
     * @param name that of its parameter in HTTP
     * @param text its value
     */
    public record Filter(String name, String text) {}

    /** @throws IllegalArgumentException if a file must not have this question */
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
     * The question that somebody asks.
     *
     * @param given texts by the names of {@link #PARAMETERS}
     * @throws IllegalArgumentException if it cannot be answered
     */
    public static EvidenceQuestion of(
            TableName table, Kind kind, @Nullable ReadPoint from, ReadPoint to, Map<String, String> given) {
        if (from != null && from.isPresent()) {
            throw new IllegalArgumentException(
                    "a date means its end: for the changes of today, begin the period with the date of yesterday");
        }
        // Each parameter is tried alone first, so that an error can name it.
        given.forEach((name, text) -> {
            try {
                assemble(TableName.DEFAULT, kind, null, null, Map.of(name, text))
                        .requireAnswerable();
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
            }
        });
        EvidenceQuestion asked = assemble(table, kind, from == null ? null : moment(from), moment(to), given);
        asked.requireAnswerable();
        return asked;
    }

    private static EvidenceQuestion assemble(
            TableName table, Kind kind, @Nullable String from, @Nullable String to, Map<String, String> given) {
        Map<String, String> texts = new TreeMap<>(given);
        texts.computeIfPresent(
                "kind", (name, text) -> kinds(text).map(String::valueOf).collect(Collectors.joining(",")));
        // These three filters apply even if their text is empty. The empty author is that of a write without a login.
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

    /** A writer must never seal a filter that it has not applied, also if a newer member asks for it. */
    void requireAnswerable() {
        for (String name : parameters().keySet()) {
            if (!PARAMETERS.getOrDefault(name, Set.of()).contains(kind)) {
                throw new IllegalArgumentException(
                        "the question " + kind + " takes no '" + name + "': leave it out, or ask another question");
            }
        }
        // Each of these refuses what it cannot read.
        var unused = List.of(
                wholeTable(),
                kind == Kind.LOG ? activity() : diff(),
                search().sum(sum).groupBy(groupBy));
    }

    /** The filters, the sum and the groups, as {@link #of} takes them. */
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

    /** Reads {@link #from} or {@link #to}. Null is the present. */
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

    /** The time of a moment that names no blocks; otherwise null. */
    static @Nullable Long timeAlone(@Nullable String moment) {
        ReadPoint point = point(moment);
        return point.cut() == null ? point.micros() : null;
    }

    /**
     * The time that a ledger must reach: that of the end, or without an end that of the start. Null if that moment is
     * no time.
     */
    @Nullable
    Long lastTime() {
        return timeAlone(to == null ? from : to);
    }

    /** Whether the only filter is the kind of change. From version 4 on, checkers apply that one themselves. */
    boolean filtersOnlyByKind() {
        return kind != Kind.FIND && filters.size() == 1 && filters.get(0).name.equals("kind");
    }

    /**
     * Whether a proof of the writes proves the answer. It says nothing about one that has only erasures and expiries.
     */
    boolean isAnsweredByWrites() {
        return filters.isEmpty()
                || (filtersOnlyByKind()
                        && kinds(text("kind"))
                                .anyMatch(
                                        each -> each != RecordChange.Kind.ERASED && each != RecordChange.Kind.EXPIRED));
    }

    /** Whether another question selects the same rows. Sums and groups select none. */
    public boolean selectsAs(EvidenceQuestion other) {
        return equals(new EvidenceQuestion(other.table, other.kind, other.from, other.to, other.filters, sum, groupBy));
    }

    /** Whether the answer says something about values, also if the file withholds them. */
    public boolean readsValues() {
        return kind == Kind.FIND || Stream.of("where", "changed_field", "sum").anyMatch(parameters()::containsKey);
    }

    /** Whether the file says which of its entries are rows. */
    boolean listsEntries() {
        return kind == Kind.LOG && !filters.isEmpty();
    }

    /** The numbers of blocks after which each record has a proof of state. Block 0 has no entry of a client. */
    List<Long> provedAt(long start, long end) {
        List<Long> blocks = new ArrayList<>(start > 1 ? List.of(start) : List.of());
        if (kind == Kind.FIND || !filters.isEmpty()) {
            blocks.add(end);
        }
        return blocks;
    }

    /** How the changes of its period have reached the ledgers of a store. */
    public Recording recording(HostedStore store) throws IOException {
        return store.recording(table, from == null ? null : point(from), point(to));
    }

    /** All records of the table. */
    public EvidenceSelection wholeTable() {
        return new EvidenceSelection(table, false, new byte[0]);
    }

    /** The keys that can be selected. */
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

    /** The text of a filter; empty without it. */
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

    /** Writes the fields of the first line that follow the table. */
    void write(JsonGenerator json) throws IOException {
        json.writeStringField("kind", kind.toString());
        json.writeStringField("from", from);
        json.writeStringField("to", to);
        if (filters.isEmpty()) {
            // The JavaScript checker of 0.3.0 cannot parse {}. It would call the file invalid, and not too new.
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

    /** Reads what {@link #write} has written after the kind. */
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
