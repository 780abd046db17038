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
 * Reads and encodes the records in which PostgreSQL connectors and outbox relays store their watermarks and recording
 * gaps. docs/internals/formats.md specifies these records. Clients write them, so any value may be malformed, and is
 * then read as empty.
 *
 * <p>Threading: not thread-safe.
 */
public final class SourceRecords {
    /** The key prefix for a table's recording gaps in a connector's position table. The table's name follows. */
    public static final String BREAKS_PREFIX = "breaks/";

    /**
     * The key prefix of the records with which a connector or a relay declares that it writes a table. The table's name
     * follows.
     */
    public static final String TABLE_PREFIX = "table/";

    /** The key prefix for the watermarks that relays record. The source database's id follows. */
    public static final String REACHED_PREFIX = "reached/";

    /** The key prefix of the records with which a relay reports that the ledger has lost blocks. */
    public static final String LOSS_PREFIX = "lost/";

    /**
     * The suffix that a relay appends to the source id in a {@link #TABLE_PREFIX} key if the table has
     * {@link RelayPeriod} records. Release 0.5.0 does not read those records, and so must never report such a table as
     * free of gaps. The suffix ensures that: the release takes it as part of the id, and finds no watermark.
     */
    public static final String ROWS_SUFFIX = "+rows";

    /**
     * The suffix with which an operator marks a watermark key as final: the source is retired, and has had no change
     * since.
     */
    private static final String LAST_SUFFIX = "/last";

    private static final JsonFactory JSON = new JsonFactory();
    private static final int PAGE_REVISIONS = 100;
    private static final int PAGE_BYTES = 1 << 20;

    /**
     * The maximum number of fields that are read from an untrusted JSON value. Together with {@link #PATH_LENGTH_MAX},
     * it bounds the memory for parsing.
     */
    private static final int FIELDS_MAX = 50_000;

    private static final int PATH_LENGTH_MAX = 32;
    private static final Span UNCONFIRMED = new Span(Kind.UNCONFIRMED, 0, 0, 0);

    private final List<StoreSnapshot> present;
    private final List<StoreSnapshot> end;
    private final @Nullable TableName only;

    /**
     * An interval that a relay records for a table of SQL rows: either a recording gap, or a comparison of all rows
     * with the ledger. Both times are in the record's key, as fixed-width microseconds since the Unix epoch. The keys
     * therefore sort by time, and a reader can skip over all but the longest of the gaps that share a start.
     */
    public record RelayPeriod(long from, long until) {
        /** The key prefix for intervals in which rows changed without being recorded. The table's name follows. */
        public static final String GAP_PREFIX = "gap/";

        /**
         * The key prefix for comparisons of all rows with the ledger. The table's name follows. A table's first
         * comparison is its initial load.
         */
        public static final String COMPARED_PREFIX = "compared/";

        private static final Pattern AFTER_TABLE = Pattern.compile("([0-9]{17})/([0-9]{17})/[^/]*");

        /** Returns the period between two instants. */
        public static RelayPeriod between(Instant from, Instant until) {
            return since(ChronoUnit.MICROS.between(Instant.EPOCH, from), until);
        }

        /** Returns the period from {@code from}, in microseconds since the Unix epoch, to {@code until}. */
        public static RelayPeriod since(long from, Instant until) {
            return new RelayPeriod(from, ChronoUnit.MICROS.between(Instant.EPOCH, until));
        }

        /**
         * Parses the period in a record's key. The result is empty if the key is malformed.
         *
         * @param rest the part of the key after the table's name and its slash
         */
        public static Optional<RelayPeriod> parse(String rest) {
            Matcher times = AFTER_TABLE.matcher(rest);
            return times.matches()
                    ? Optional.of(new RelayPeriod(Long.parseLong(times.group(1)), Long.parseLong(times.group(2))))
                    : Optional.empty();
        }

        /**
         * Returns the key of the record that stores this period for a table.
         *
         * @param prefix {@link #GAP_PREFIX} or {@link #COMPARED_PREFIX}
         * @param id the id of the outbox row, which makes the key unique
         */
        public String key(String prefix, String table, String id) {
            return String.format(Locale.ROOT, "%s%s/%017d/%017d/%s", prefix, table, from, until, id);
        }

        /** Returns the start and end as human-readable timestamps, under the names {@code from} and {@code until}. */
        public Map<String, String> fields() {
            return Map.of("from", TimeText.of(from), "until", TimeText.of(until));
        }
    }

    /**
     * Creates a reader for one period.
     *
     * @param present current snapshots, from which the recording gaps are read, because most gaps are detected after
     *     they end
     * @param end snapshots at the period's end, from which the watermarks are read; empty if the period ends before the
     *     first block
     * @param only the one table to report on; null for all tables
     */
    SourceRecords(List<StoreSnapshot> present, List<StoreSnapshot> end, @Nullable TableName only) {
        this.present = present;
        this.end = end;
        this.only = only;
    }

    /** Encodes a table's recording gaps as the JSON value that a connector stores. */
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

    /**
     * Decodes a value of {@link #encodeBreaks}, oldest gap first. A kind that only a later release defines is read as
     * {@link Kind#GAP}.
     *
     * @param noticed the detection time to give to each gap, in microseconds since the Unix epoch
     */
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

    /**
     * Returns the time in a relay's table record or watermark record, in microseconds since the Unix epoch; 0 if the
     * value has none.
     */
    public static long decodeTime(byte @Nullable [] value) {
        return number(fields(value), "/micros");
    }

    /**
     * Encodes the value with which a relay records a loss of ledger blocks. People also read and write these records,
     * so the times are ISO 8601 strings.
     */
    public static byte[] encodeLoss(Instant from, Instant until) {
        return SystemTables.json(json -> {
            json.writeStringField("from", from.toString());
            json.writeStringField("until", until.toString());
        });
    }

    /**
     * Returns the losses of ledger blocks that relays have recorded. A record without valid times covers everything
     * before its own commit.
     */
    static List<Span> losses(List<StoreSnapshot> present) throws IOException {
        List<Span> losses = new ArrayList<>();
        for (StoreSnapshot snapshot : present) {
            try (ScanCursor records = snapshot.scan(
                    StoreScan.of(Bookkeeping.TABLE_OF_RELAY, KeyRange.prefix(bytes(LOSS_PREFIX)), EntryDetail.PLACE))) {
                while (records.next()) {
                    Entry entry = records.entry();
                    Map<String, String> fields = fields(entry.revision().value());
                    long noticed = entry.requirePlace().timestamp();
                    // Clamp the times to the record's block timestamp: the loss preceded its record, even if the
                    // relay's clock is ahead.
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

    /**
     * Returns, by table name, the watermark and all recording gaps of the tables that one PostgreSQL connector
     * captures. The gaps are not restricted to a period.
     *
     * @param positions the connector's position table
     */
    Map<String, Recording> ofFollower(TableName positions) throws IOException {
        Map<String, List<Span>> tables = breaksIn(positions);
        if (number(get(present, positions, "position"), "/reached") == 0) {
            // A connector without a watermark may be of an older release, which records no gaps, so its tables are
            // unconfirmed.
            for (String table : tablesOf(positions)) {
                tables.computeIfAbsent(table, unused -> new ArrayList<>()).add(UNCONFIRMED);
            }
        }
        Map<String, String> position = get(end, positions, "position");
        long watermark = number(position, position.containsKey("/reached") ? "/reached" : "/latest");
        Map<String, Recording> found = new TreeMap<>();
        for (Map.Entry<String, List<Span>> table : tables.entrySet()) {
            // A table is "in doubt" while it waits to be compared with PostgreSQL, for example after a schema migration
            // has rewritten its rows. Those rows arrive only with the comparison, so the table's watermark stays at the
            // time when it was last known to be in sync.
            long doubted = position.containsKey("/doubts")
                    ? number(get(end, positions, TABLE_PREFIX + table.getKey()), "/doubt/since")
                    : 0;
            Span first = table.getValue().get(0);
            found.put(
                    table.getKey(),
                    new Recording(
                            Source.POSTGRESQL,
                            first.kind() == Kind.LOAD ? first.until() : 0,
                            doubted == 0 ? watermark : Math.min(watermark, doubted),
                            table.getValue()));
        }
        return found;
    }

    /**
     * Returns a connector's recording gaps by table name. For a single table, this merges all revisions of the record
     * that lists the gaps, so that a later write cannot hide a gap. For all tables that would be too expensive, so only
     * the newest revisions are read.
     */
    private Map<String, List<Span>> breaksIn(TableName positions) throws IOException {
        Map<String, List<Span>> tables = new TreeMap<>();
        if (only == null) {
            scan(positions, BREAKS_PREFIX, "", (table, value) -> tables.put(table, decodeBreaks(value, 0)));
        } else {
            Map<String, Span> all = new LinkedHashMap<>();
            for (StoreSnapshot snapshot : present) {
                for (long next = 0; next >= 0; ) {
                    StoreSnapshot.History page =
                            snapshot.history(positions, bytes(BREAKS_PREFIX + only), next, PAGE_REVISIONS, PAGE_BYTES);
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

    /** Merges two records of the same gap. A gap can end or grow, but never shrinks. */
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
        names.removeIf(name -> !isRequested(name));
        return names;
    }

    /**
     * Returns, by table name, the watermark and all recording gaps of the tables that outbox relays write. A table with
     * several source databases gets the oldest of their watermarks.
     */
    Map<String, Recording> ofRelays() throws IOException {
        Map<String, Map<String, Long>> tables = new TreeMap<>();
        scan(Bookkeeping.TABLE_OF_RELAY, TABLE_PREFIX, only == null ? "" : only + "/", (key, value) -> {
            int slash = key.lastIndexOf('/');
            if (slash > 0 && isRequested(key.substring(0, slash))) {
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

    /**
     * Combines the watermarks and recording gaps of all source databases of one relayed table.
     *
     * @param sources maps each source's id to the time of its first change to the table
     */
    private Recording ofRelayed(String table, Map<String, Long> sources) throws IOException {
        long first = Collections.min(sources.values());
        long watermark = Long.MAX_VALUE;
        // For a source that sends SQL rows, the initial load ends with the first comparison of all rows with the
        // ledger. For any other source, it ends with the first change.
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
            // A source that joined later has no changes before its first one, so it cannot hold the table's watermark
            // below that time.
            long begun = source.getValue() == first ? 0 : source.getValue() - 1;
            watermark = Math.min(watermark, Math.max(begun, watermarkOf(id)));
        }
        loaded = hasRows ? Math.min(loaded, endOfFirstComparison(table)) : loaded;
        loaded = loaded == Long.MAX_VALUE ? 0 : loaded;
        List<Span> breaks = new ArrayList<>(List.of(new Span(Kind.LOAD, 0, loaded, loaded)));
        if (hasRows) {
            breaks.addAll(gapsOf(table));
        }
        return new Recording(Source.OUTBOX, loaded, watermark, breaks);
    }

    /**
     * Returns when a relay finished the first comparison of a table's rows, in microseconds since the Unix epoch;
     * {@link Long#MAX_VALUE} if there has been none.
     */
    private long endOfFirstComparison(String table) throws IOException {
        String prefix = RelayPeriod.COMPARED_PREFIX + table + "/";
        long earliest = Long.MAX_VALUE;
        for (StoreSnapshot snapshot : present) {
            try (ScanCursor oldest = snapshot.scan(new StoreScan(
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
     * Returns the recording gaps that relays have found in a table. Of several gaps with the same start, only the
     * longest is read, because it covers the others.
     */
    private Collection<Span> gapsOf(String table) throws IOException {
        String prefix = RelayPeriod.GAP_PREFIX + table + "/";
        Map<Long, Span> gaps = new TreeMap<>();
        for (StoreSnapshot snapshot : present) {
            for (KeyRange rest = KeyRange.prefix(bytes(prefix)); ; ) {
                try (ScanCursor last = snapshot.scan(
                        new StoreScan(Bookkeeping.TABLE_OF_RELAY, rest, EntryDetail.PLACE, true, false, 1))) {
                    if (!last.next()) {
                        break;
                    }
                    byte[] next = last.key();
                    RelayPeriod gap = period(last, prefix).orElse(null);
                    if (gap != null) {
                        // Widen the gap to include the block timestamp of its own record, in case the relay's clock is
                        // wrong.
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
     * Returns a relay source's watermark at the period's end, or {@link Long#MAX_VALUE} if the source was retired at
     * that watermark. A retired source cannot be told from one whose relay is down, so the operator marks the source's
     * last watermark as final. A later watermark from a relay cancels that mark.
     */
    private long watermarkOf(String source) throws IOException {
        Map.Entry<String, Long> then = newestWatermark(end, source);
        String now = (end.equals(present) ? then : newestWatermark(present, source)).getKey();
        boolean retired =
                now.endsWith(LAST_SUFFIX) && (now.equals(then.getKey()) || now.equals(then.getKey() + LAST_SUFFIX));
        return retired ? Long.MAX_VALUE : then.getValue();
    }

    /**
     * Returns the greatest of a source's watermark keys, paired with the source's newest watermark. If there is none,
     * returns the key prefix and 0.
     */
    private static Map.Entry<String, Long> newestWatermark(List<StoreSnapshot> snapshots, String source)
            throws IOException {
        KeyRange times = KeyRange.prefix(bytes(REACHED_PREFIX + source + "/"));
        String highest = REACHED_PREFIX + source;
        long watermark = 0;
        for (StoreSnapshot snapshot : snapshots) {
            try (ScanCursor newest = snapshot.scan(
                    new StoreScan(Bookkeeping.TABLE_OF_RELAY, times, EntryDetail.VALUE, true, false, 2))) {
                // Read the last two keys: the operator's final mark has no time, and sorts directly after the watermark
                // that it marks.
                for (int i = 0; i < 2 && newest.next(); i++) {
                    String key = new String(newest.key(), UTF_8);
                    highest = key.compareTo(highest) > 0 ? key : highest;
                    watermark = Math.max(
                            watermark, decodeTime(newest.entry().revision().value()));
                }
            }
        }
        return Map.entry(highest, watermark);
    }

    private boolean isRequested(String table) {
        return only == null || only.toString().equals(table);
    }

    /**
     * Visits the current records whose keys begin with {@code prefix + start}. The visitor receives each key without
     * {@code prefix}, and its value.
     */
    private void scan(TableName table, String prefix, String start, BiConsumer<String, byte @Nullable []> visitor)
            throws IOException {
        for (StoreSnapshot snapshot : present) {
            try (ScanCursor records =
                    snapshot.scan(StoreScan.of(table, KeyRange.prefix(bytes(prefix + start)), EntryDetail.VALUE))) {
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

    private static Map<String, String> get(List<StoreSnapshot> snapshots, TableName table, String key)
            throws IOException {
        for (StoreSnapshot snapshot : snapshots) {
            Entry entry = snapshot.get(table, bytes(key), EntryDetail.VALUE);
            if (entry != null) {
                return fields(entry.revision().value());
            }
        }
        return Map.of();
    }

    /**
     * Flattens the scalars in the first three levels of a JSON value into a map from JSON pointer to string. The map is
     * empty if the value is null or malformed.
     */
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
            return Collections.unmodifiableMap(fields);
        } catch (IOException noJson) {
            return Map.of();
        }
    }

    /**
     * Returns a field as a non-negative integer of up to 17 digits, which fits a time in microseconds; 0 if the field
     * is missing or anything else.
     */
    private static long number(Map<String, String> fields, String path) {
        String text = fields.getOrDefault(path, "");
        return text.matches("[0-9]{1,17}") ? Long.parseLong(text) : 0;
    }
}
