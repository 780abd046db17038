package io.blockdb.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.KeyRange;
import io.blockdb.db.format.SystemTables;
import io.blockdb.service.Recording.Kind;
import io.blockdb.service.Recording.Source;
import io.blockdb.service.Recording.Span;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads what followers and relays say about their tables. docs/internals/formats.md has these records. Clients write
 * them, so any value may be malformed, and then says nothing.
 *
 * <p>Threading: one thread at a time.
 */
public final class SourceRecords {
    /** With a table's name, the key of its breaks in a follower's table of positions. */
    public static final String BREAKS_PREFIX = "breaks/";

    /** With a table's name, it begins the key by which a follower or a relay says that it writes that table. */
    public static final String TABLE_PREFIX = "table/";

    /** With a source's id, it begins the keys of the times that its relays have reached. */
    public static final String REACHED_PREFIX = "reached/";

    /** It begins the keys by which a relay says that the ledger has lost blocks. */
    public static final String LOSS_PREFIX = "lost/";

    /**
     * After a source's id in the key of a table, it says that the table has {@link RelayPeriod}s. Release 0.5.0 does
     * not read those. It takes the suffix for a part of the id, finds no reached time, and so never calls the table
     * unbroken.
     */
    public static final String ROWS_SUFFIX = "+rows";

    /** After the key of a reached time, it says that the source has had no change since. */
    private static final String LAST_SUFFIX = "/last";

    private static final JsonFactory JSON = new JsonFactory();
    private static final int PAGE_REVISIONS = 100;
    private static final int PAGE_BYTES = 1 << 20;

    /** These bound the memory for a foreign value. */
    private static final int FIELDS_MAX = 50_000;

    private static final int PATH_LENGTH_MAX = 32;
    private static final Span UNCONFIRMED = new Span(Kind.UNCONFIRMED, 0, 0, 0);

    private final List<StoreSnapshot> present;
    private final List<StoreSnapshot> end;
    private final @Nullable TableName only;

    /**
     * A period that a relay records for a table of SQL rows: a gap, or a comparison of all rows. Its times are in its
     * key, in microseconds of a fixed width. So the keys sort by time, and a reader can skip the many gaps that share a
     * start.
     */
    public record RelayPeriod(long from, long until) {
        /** With a table's name, it begins the keys of the periods in which rows have changed unseen. */
        public static final String GAP_PREFIX = "gap/";

        /** With a table's name, it begins the keys of the comparisons. The first one is the initial load. */
        public static final String COMPARED_PREFIX = "compared/";

        private static final Pattern AFTER_TABLE = Pattern.compile("([0-9]{17})/([0-9]{17})/[^/]*");

        /** The period between two times. */
        public static RelayPeriod between(Instant from, Instant until) {
            return since(ChronoUnit.MICROS.between(Instant.EPOCH, from), until);
        }

        /** The same with a start in microseconds. */
        public static RelayPeriod since(long from, Instant until) {
            return new RelayPeriod(from, ChronoUnit.MICROS.between(Instant.EPOCH, until));
        }

        /** @param rest what follows the table's name and its slash in a key */
        public static Optional<RelayPeriod> parse(String rest) {
            Matcher times = AFTER_TABLE.matcher(rest);
            return times.matches()
                    ? Optional.of(new RelayPeriod(Long.parseLong(times.group(1)), Long.parseLong(times.group(2))))
                    : Optional.empty();
        }

        /** @param id that of the outbox row, which makes the key unique */
        public String key(String prefix, String table, String id) {
            return String.format(Locale.ROOT, "%s%s/%017d/%017d/%s", prefix, table, from, until, id);
        }

        /** The times for people. */
        public Map<String, String> fields() {
            return Map.of("from", TimeText.of(from), "until", TimeText.of(until));
        }
    }

    /**
     * @param present has the breaks, because most are noticed after their time
     * @param end has the reached times; empty if the period ends before the first block
     * @param only null for all tables
     */
    SourceRecords(List<StoreSnapshot> present, List<StoreSnapshot> end, @Nullable TableName only) {
        this.present = present;
        this.end = end;
        this.only = only;
    }

    /** The value of a follower's record of breaks. */
    public static byte[] encodeBreaks(List<Span> breaks) {
        return SystemTables.json(json -> {
            json.writeArrayFieldStart("breaks");
            for (Span span : breaks) {
                json.writeStartObject();
                json.writeStringField("kind", span.kind().toString());
                json.writeNumberField("from", span.from());
                json.writeNumberField("until", span.until());
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    /** The breaks of such a value, oldest first. A kind of a later release counts as a gap. */
    public static List<Span> decodeBreaks(byte @Nullable [] value, long noticed) {
        Map<String, String> fields = fields(value);
        List<Span> breaks = new ArrayList<>();
        for (String at; fields.containsKey((at = "/breaks/" + breaks.size()) + "/kind"); ) {
            String word = fields.get(at + "/kind");
            Kind kind = Stream.of(Kind.LOAD, Kind.WAITING, Kind.UNCONFIRMED)
                    .filter(each -> each.toString().equals(word))
                    .findFirst()
                    .orElse(Kind.GAP);
            breaks.add(new Span(kind, number(fields, at + "/from"), number(fields, at + "/until"), noticed));
        }
        return breaks;
    }

    /** The time in a relay's record of a table or of a reached time; 0 if it has none. */
    public static long decodeTime(byte @Nullable [] value) {
        return number(fields(value), "/micros");
    }

    /** The value of a relay's record of a loss. People read and write it too, so it has the times as text. */
    public static byte[] encodeLoss(Instant from, Instant until) {
        return SystemTables.json(json -> {
            json.writeStringField("from", from.toString());
            json.writeStringField("until", until.toString());
        });
    }

    /** The losses that relays have noticed. A record without readable times covers everything before it. */
    static List<Span> losses(List<StoreSnapshot> present) throws IOException {
        List<Span> losses = new ArrayList<>();
        for (StoreSnapshot moment : present) {
            try (ScanCursor records = moment.scan(
                    StoreScan.of(Bookkeeping.TABLE_OF_RELAY, KeyRange.prefix(bytes(LOSS_PREFIX)), EntryDetail.PLACE))) {
                while (records.next()) {
                    Entry entry = records.entry();
                    Map<String, String> fields = fields(entry.revision().value());
                    long noticed = entry.requirePlace().timestamp();
                    // Whatever the relay's clock says, the loss came before its record.
                    long from = Math.min(noticed - 1, time(fields, "/from", 0));
                    losses.add(new Span(Kind.RESTORED, from, 0, noticed)
                            .endedAt(Math.min(noticed, time(fields, "/until", noticed))));
                }
            }
        }
        return losses;
    }

    private static long time(Map<String, String> fields, String path, long otherwise) {
        try {
            return Math.max(0, ChronoUnit.MICROS.between(Instant.EPOCH, Instant.parse(fields.getOrDefault(path, ""))));
        } catch (DateTimeException | ArithmeticException noTime) {
            return otherwise;
        }
    }

    /** The tables of one follower, each with its breaks of all times. */
    Map<String, Recording> ofFollower(TableName positions) throws IOException {
        Map<String, List<Span>> tables = breaksIn(positions);
        if (number(get(present, positions, "position"), "/reached") == 0) {
            // It may be of an older release, which records no breaks.
            for (String table : tablesOf(positions)) {
                tables.computeIfAbsent(table, unused -> new ArrayList<>()).add(UNCONFIRMED);
            }
        }
        Map<String, String> position = get(end, positions, "position");
        long reached = number(position, position.containsKey("/reached") ? "/reached" : "/latest");
        Map<String, Recording> found = new TreeMap<>();
        for (Map.Entry<String, List<Span>> table : tables.entrySet()) {
            // The rows that a migration has rewritten arrive only with the table's comparison.
            long doubted = position.containsKey("/doubts")
                    ? number(get(end, positions, TABLE_PREFIX + table.getKey()), "/doubt/since")
                    : 0;
            Span first = table.getValue().get(0);
            found.put(
                    table.getKey(),
                    new Recording(
                            Source.POSTGRESQL,
                            first.kind() == Kind.LOAD ? first.until() : 0,
                            doubted == 0 ? reached : Math.min(reached, doubted),
                            table.getValue()));
        }
        return found;
    }

    /**
     * One table gets the breaks of all revisions, so that no later write hides one. For all tables that would cost too
     * much.
     */
    private Map<String, List<Span>> breaksIn(TableName positions) throws IOException {
        Map<String, List<Span>> tables = new TreeMap<>();
        if (only == null) {
            scan(positions, BREAKS_PREFIX, "", (table, value) -> tables.put(table, decodeBreaks(value, 0)));
        } else {
            Map<String, Span> all = new LinkedHashMap<>();
            for (StoreSnapshot moment : present) {
                for (long next = 0; next >= 0; ) {
                    StoreSnapshot.History page =
                            moment.history(positions, bytes(BREAKS_PREFIX + only), next, PAGE_REVISIONS, PAGE_BYTES);
                    page.revisions().stream()
                            .flatMap(entry ->
                                    decodeBreaks(
                                            entry.revision().value(),
                                            entry.requirePlace().timestamp())
                                            .stream())
                            .forEach(span -> all.merge(span.kind() + "/" + span.from(), span, SourceRecords::revised));
                    next = page.next();
                }
            }
            tables.put(only.toString(), new ArrayList<>(all.values()));
        }
        tables.values().removeIf(List::isEmpty);
        return tables;
    }

    /** A break can end or grow, but never shrink. */
    private static Span revised(Span older, Span newer) {
        return new Span(older.kind(), older.from(), Math.max(older.until(), newer.until()), older.noticed());
    }

    private Set<String> tablesOf(TableName positions) throws IOException {
        Set<String> names = new TreeSet<>();
        scan(positions, TABLE_PREFIX, Objects.toString(only, ""), (table, value) -> names.add(table));
        // Release 0.3.0 lists its tables in one record.
        get(present, positions, Bookkeeping.SOURCE_KEY).forEach((path, text) -> {
            if (path.matches("/tables/\\d+/name")) {
                names.add(text);
            }
        });
        names.removeIf(name -> !isAsked(name));
        return names;
    }

    /** The relayed tables. Of a table's sources, the one that is furthest behind counts. */
    Map<String, Recording> ofRelays() throws IOException {
        Map<String, Map<String, Long>> tables = new TreeMap<>();
        scan(Bookkeeping.TABLE_OF_RELAY, TABLE_PREFIX, only == null ? "" : only + "/", (key, value) -> {
            int slash = key.lastIndexOf('/');
            if (slash > 0 && isAsked(key.substring(0, slash))) {
                tables.computeIfAbsent(key.substring(0, slash), unused -> new HashMap<>())
                        .put(key.substring(slash + 1), decodeTime(value));
            }
        });
        Map<String, Recording> found = new TreeMap<>();
        for (Map.Entry<String, Map<String, Long>> table : tables.entrySet()) {
            found.put(table.getKey(), ofRelayed(table.getKey(), table.getValue()));
        }
        return found;
    }

    /** @param sources the time of each one's first change of the table */
    private Recording ofRelayed(String table, Map<String, Long> sources) throws IOException {
        long first = Collections.min(sources.values());
        long reached = Long.MAX_VALUE;
        // A source of rows loads a table with its first comparison, and any other source with its first change.
        long loaded = Long.MAX_VALUE;
        boolean hasRows = false;
        for (Map.Entry<String, Long> source : sources.entrySet()) {
            String id = source.getKey();
            if (id.endsWith(ROWS_SUFFIX)) {
                hasRows = true;
                id = id.substring(0, id.length() - ROWS_SUFFIX.length());
            } else {
                loaded = Math.min(loaded, source.getValue());
            }
            // A later source holds nothing back before its first change.
            long begun = source.getValue() == first ? 0 : source.getValue() - 1;
            reached = Math.min(reached, Math.max(begun, reachedBy(id)));
        }
        loaded = hasRows ? Math.min(loaded, endOfFirstComparison(table)) : loaded;
        loaded = loaded == Long.MAX_VALUE ? 0 : loaded;
        List<Span> breaks = new ArrayList<>(List.of(new Span(Kind.LOAD, 0, loaded, loaded)));
        if (hasRows) {
            breaks.addAll(gapsOf(table));
        }
        return new Recording(Source.OUTBOX, loaded, reached, breaks);
    }

    /** {@link Long#MAX_VALUE} if there is none. */
    private long endOfFirstComparison(String table) throws IOException {
        String prefix = RelayPeriod.COMPARED_PREFIX + table + "/";
        long earliest = Long.MAX_VALUE;
        for (StoreSnapshot moment : present) {
            try (ScanCursor oldest = moment.scan(new StoreScan(
                    Bookkeeping.TABLE_OF_RELAY, KeyRange.prefix(bytes(prefix)), EntryDetail.VALUE, false, false, 1))) {
                if (oldest.next()) {
                    earliest = Math.min(
                            earliest,
                            period(oldest, prefix).map(RelayPeriod::until).orElse(Long.MAX_VALUE));
                }
            }
        }
        return earliest;
    }

    /**
     * The gaps that relays have found in a table. Of those with one start, only the last is read, because it covers the
     * others.
     */
    private Collection<Span> gapsOf(String table) throws IOException {
        String prefix = RelayPeriod.GAP_PREFIX + table + "/";
        Map<Long, Span> gaps = new TreeMap<>();
        for (StoreSnapshot moment : present) {
            for (KeyRange rest = KeyRange.prefix(bytes(prefix)); ; ) {
                try (ScanCursor last = moment.scan(
                        new StoreScan(Bookkeeping.TABLE_OF_RELAY, rest, EntryDetail.PLACE, true, false, 1))) {
                    if (!last.next()) {
                        break;
                    }
                    byte[] next = last.key();
                    RelayPeriod gap = period(last, prefix).orElse(null);
                    if (gap != null) {
                        // Whatever the relay's clock says, the gap includes the entry that has revealed it.
                        long noticed = last.entry().requirePlace().timestamp();
                        long from = Math.min(gap.from(), noticed - 1);
                        gaps.merge(
                                from,
                                new Span(Kind.GAP, from, Math.max(gap.until(), noticed), noticed),
                                SourceRecords::revised);
                        next = bytes(new RelayPeriod(gap.from(), 0).key(RelayPeriod.GAP_PREFIX, table, ""));
                    }
                    rest = KeyRange.between(bytes(prefix), next);
                }
            }
        }
        return gaps.values();
    }

    private static Optional<RelayPeriod> period(ScanCursor record, String prefix) throws IOException {
        return RelayPeriod.parse(new String(record.key(), UTF_8).substring(prefix.length()));
    }

    /**
     * A retired source looks like one whose relay is down, so only its operator can tell them apart. If the operator
     * has called a reached time the last one, no later change is missing. A relay that records a further time undoes
     * that.
     */
    private long reachedBy(String source) throws IOException {
        Map.Entry<String, Long> then = newestReached(end, source);
        String now = (end.equals(present) ? then : newestReached(present, source)).getKey();
        boolean retired =
                now.endsWith(LAST_SUFFIX) && (now.equals(then.getKey()) || now.equals(then.getKey() + LAST_SUFFIX));
        return retired ? Long.MAX_VALUE : then.getValue();
    }

    /**
     * The highest key among a source's reached times, and its highest time. Without one, the start of such keys and 0.
     */
    private static Map.Entry<String, Long> newestReached(List<StoreSnapshot> moments, String source)
            throws IOException {
        KeyRange times = KeyRange.prefix(bytes(REACHED_PREFIX + source + "/"));
        String highest = REACHED_PREFIX + source;
        long reached = 0;
        for (StoreSnapshot moment : moments) {
            try (ScanCursor newest =
                    moment.scan(new StoreScan(Bookkeeping.TABLE_OF_RELAY, times, EntryDetail.VALUE, true, false, 2))) {
                // The operator's record has no time, and follows the one that it names.
                for (int i = 0; i < 2 && newest.next(); i++) {
                    String key = new String(newest.key(), UTF_8);
                    highest = key.compareTo(highest) > 0 ? key : highest;
                    reached = Math.max(
                            reached, decodeTime(newest.entry().revision().value()));
                }
            }
        }
        return Map.entry(highest, reached);
    }

    private boolean isAsked(String table) {
        return only == null || only.toString().equals(table);
    }

    /**
     * Visits the present records whose keys begin with a prefix and a start. The visitor gets each key without the
     * prefix.
     */
    private void scan(TableName table, String prefix, String start, BiConsumer<String, byte @Nullable []> visitor)
            throws IOException {
        for (StoreSnapshot moment : present) {
            try (ScanCursor records =
                    moment.scan(StoreScan.of(table, KeyRange.prefix(bytes(prefix + start)), EntryDetail.VALUE))) {
                while (records.next()) {
                    visitor.accept(
                            new String(records.key(), UTF_8).substring(prefix.length()),
                            records.entry().revision().value());
                }
            }
        }
    }

    private static byte[] bytes(String key) {
        return key.getBytes(UTF_8);
    }

    private static Map<String, String> get(List<StoreSnapshot> moments, TableName table, String key)
            throws IOException {
        for (StoreSnapshot moment : moments) {
            Entry entry = moment.get(table, bytes(key), EntryDetail.VALUE);
            if (entry != null) {
                return fields(entry.revision().value());
            }
        }
        return Map.of();
    }

    /** The texts and numbers of a value's first three levels, by their JSON pointers. */
    private static Map<String, String> fields(byte @Nullable [] value) {
        Map<String, String> fields = new HashMap<>();
        try (JsonParser in = JSON.createParser(Objects.requireNonNullElse(value, new byte[0]))) {
            for (JsonToken token; fields.size() < FIELDS_MAX && (token = in.nextToken()) != null; ) {
                if (token.isScalarValue() && in.getParsingContext().getNestingDepth() <= 3) {
                    String path = in.getParsingContext().pathAsPointer().toString();
                    if (path.length() <= PATH_LENGTH_MAX) {
                        fields.put(path, in.getText());
                    }
                }
            }
            return fields;
        } catch (IOException noJson) {
            return Map.of();
        }
    }

    /** 0 unless the field has a plausible time. */
    private static long number(Map<String, String> fields, String path) {
        String text = fields.getOrDefault(path, "");
        return text.matches("[0-9]{1,17}") ? Long.parseLong(text) : 0;
    }
}
