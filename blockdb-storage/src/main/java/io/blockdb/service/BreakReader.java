package io.blockdb.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.Recording.Kind;
import io.blockdb.service.Recording.Source;
import io.blockdb.service.Recording.Span;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the recording gaps ("breaks") in a period: the intervals in which changes or their authors may be missing. It
 * combines the gaps of the ledgers themselves, such as restores, with those that PostgreSQL connectors and outbox
 * relays record for their tables ({@link SourceRecords}).
 *
 * <p>Threading: not thread-safe. Calls block.
 */
public final class BreakReader {
    /**
     * How far the watermark of a connector or relay may lag behind the end of the period. A larger lag is reported as a
     * recording gap.
     */
    private static final long LAG_MICROS_MAX = TimeUnit.MINUTES.toMicros(5);

    private static final int TABLES_NAMED_MAX = 3;
    private static final Pattern POSITION_TABLE = Pattern.compile("[a-z0-9_]+_position");

    private final BlockDb first;
    private final Ledgers ledgers;
    private final ReadPoint to;
    private final boolean hasStart;
    private final boolean endsNow;
    private final long start;
    private final long end;

    /** The current snapshots of all ledgers. Null until first needed, because opening them contacts every shard. */
    private @Nullable List<StoreSnapshot> present;

    /** Access to the ledgers that are searched for recording gaps. */
    public interface Ledgers {
        /**
         * Returns the recording gaps of each ledger in shard order, including pending gaps that have not been appended
         * to the ledger yet.
         */
        List<List<Break>> breaks() throws IOException;

        /**
         * Returns the timestamp of the newest block in a cross-shard snapshot, in microseconds since the Unix epoch.
         */
        long timeOf(Cut cut) throws IOException;

        /**
         * Returns snapshots at a point in time that together contain each record exactly once. The list is empty if not
         * all shards can be read.
         */
        List<StoreSnapshot> read(ReadPoint at) throws IOException;

        /**
         * Returns snapshots like {@link #read}, from which to read a watermark for {@code table}. They may be older
         * than {@code at}: they show a cross-shard transaction as committed only if its entries in that table are in
         * the ledger by {@code at}.
         *
         * <p>A participant shard writes its entries after the commit point. Without the older snapshots, a watermark
         * could therefore cover entries that have not been written yet.
         */
        default List<StoreSnapshot> readWritten(TableName table, ReadPoint at) throws IOException {
            return read(at);
        }
    }

    private record OpenLedgers(List<BlockDb> shards) implements Ledgers {
        @Override
        public List<List<Break>> breaks() throws IOException {
            List<List<Break>> all = new ArrayList<>();
            for (BlockDb db : shards) {
                all.add(db.shard().breaks().all());
            }
            return all;
        }

        @Override
        public long timeOf(Cut cut) throws IOException {
            long time = 0;
            for (int shard = 0; shard < shards.size(); shard++) {
                time = Math.max(
                        time,
                        LocalStore.snapshot(shards.get(shard), in(shard, ReadPoint.NOW.cut(cut)))
                                .withSinceExpired()
                                .timeMicros());
            }
            return time;
        }

        @Override
        public List<StoreSnapshot> read(ReadPoint at) throws IOException {
            if (shards.size() < shardCount(shards.get(0))) {
                return List.of();
            }
            List<StoreSnapshot> snapshots = new ArrayList<>();
            for (BlockDb db : shards) {
                snapshots.add(new LocalStore(() -> db).moment(in(snapshots.size(), at)));
            }
            return Collections.unmodifiableList(snapshots);
        }

        private ReadPoint in(int shard, ReadPoint at) {
            Cut cut = at.cut();
            return cut == null || cut.heights().size() != shards.size()
                    ? at
                    : at.cut(new Cut(List.of(cut.height(shard))));
        }
    }

    /**
     * Creates a reader for ledgers that are open in this process.
     *
     * @param shards the ledgers, in shard order
     * @param from the start of the period; null if it has none
     */
    public static BreakReader of(List<BlockDb> shards, @Nullable ReadPoint from, ReadPoint to) throws IOException {
        return new BreakReader(shards.get(0), new OpenLedgers(shards), from, to);
    }

    private static int shardCount(BlockDb db) throws IOException {
        ShardLayout layout = db.shard().layout();
        return layout == null ? 1 : layout.count();
    }

    /**
     * Creates a reader for the period from {@code from} to {@code to}. A period that ends in the future is cut off at
     * the present.
     *
     * @param first the ledger of shard 0, from which the table definitions are read
     * @param from the start of the period; null if it has none
     */
    public BreakReader(BlockDb first, Ledgers ledgers, @Nullable ReadPoint from, ReadPoint to) throws IOException {
        this.first = first;
        this.ledgers = ledgers;
        this.to = to;
        long now = first.snapshot().timeMicros();
        hasStart = from != null;
        start = from == null ? 0 : timeOf(from, now);
        end = Math.min(now, timeOf(to, now));
        endsNow = to.cut() == null && end == now;
    }

    private long timeOf(ReadPoint point, long now) throws IOException {
        Long micros = point.micros();
        Cut cut = point.cut();
        return micros != null ? micros : cut != null ? ledgers.timeOf(cut) : now;
    }

    private static List<Span> spans(List<Break> events) {
        List<Span> spans = new ArrayList<>();
        for (Break event : events.stream()
                .sorted(Comparator.comparingLong(Break::blocks).thenComparingLong(Break::at))
                .toList()) {
            if (event.kind().isLoss()) {
                spans.add(
                        new Span(Kind.valueOf(event.kind().name()), event.since(), 0, event.at()).endedAt(event.at()));
            } else if (event.kind() == Break.Kind.UNAUTHENTICATED) {
                spans.add(new Span(Kind.UNAUTHENTICATED, event.at() - 1, 0, event.at()));
            } else if (event.kind() == Break.Kind.AUTHENTICATED) {
                spans.replaceAll(span -> span.lasts() ? span.endedAt(event.since()) : span);
            }
        }
        return spans;
    }

    /**
     * Returns a table's source, watermark and recording gaps in the period. If several sources write the table, the
     * result has the oldest watermark and the gaps of all of them.
     */
    public Recording recording(TableName table) throws IOException {
        return recording(table, true);
    }

    /**
     * Returns how completely a table was recorded in the period. The result has the oldest watermark among the
     * connectors and relays that write the table, all their recording gaps, and the ledgers' own gaps.
     *
     * @param entriesOnly true for an evidence file, whose watermark must cover only writes that are already ledger
     *     entries. False for an ordinary read, which also sees the writes of a committed cross-shard transaction before
     *     every shard has appended them
     */
    private Recording recording(TableName table, boolean entriesOnly) throws IOException {
        List<Recording> sources = sources(table, entriesOnly).getOrDefault(table.toString(), List.of());
        return new Recording(
                sources.isEmpty() ? Source.DIRECT : sources.get(0).source(),
                sources.stream().mapToLong(Recording::loaded).min().orElse(0),
                sources.stream().mapToLong(Recording::reached).min().orElse(0),
                Stream.concat(ofLedgers(), sources.stream().flatMap(source -> source.breaks().stream()))
                        .distinct()
                        .sorted(Comparator.comparingLong(Span::from))
                        .toList());
    }

    /**
     * Returns a warning sentence for each recording gap in the period.
     *
     * @param table the table to report on; null for all tables
     * @param shown tests whether the caller may see a table. It applies only if {@code table} is null
     */
    public List<String> warnings(@Nullable TableName table, Predicate<TableName> shown) throws IOException {
        if (table != null) {
            return recording(table, false).warnings();
        }
        Map<String, List<Recording>> sources = sources(null, false);
        // Group the gaps by kind and start. One gap in a source database affects many tables. It has a different end
        // for each table: the time when that table's rows were compared with the ledger.
        Map<Span, Map<TableName, Span>> events = new LinkedHashMap<>();
        for (TableName name : sources.isEmpty() ? List.<TableName>of() : createdTables(sources::containsKey)) {
            if (shown.test(name)) {
                sources.getOrDefault(name.toString(), List.of()).stream()
                        .flatMap(source -> source.breaks().stream())
                        .forEach(span -> events.computeIfAbsent(
                                        new Span(span.kind(), span.from(), 0, 0), unused -> new TreeMap<>())
                                .put(name, span));
            }
        }
        List<String> sentences = sentencesOfLedgers();
        noticedByRelays().forEach(span -> sentences.add(span.sentence()));
        events.values().forEach(tables -> sentences.add(sentence(tables)));
        return sentences;
    }

    /**
     * Returns the warnings for the ledgers' own recording gaps, and for key compromises reported in the period. A
     * compromise is no recording gap. It is included because its report may not be a ledger entry yet, and would then
     * be missing from the activity log.
     */
    private List<String> sentencesOfLedgers() throws IOException {
        List<String> sentences = new ArrayList<>();
        List<List<Break>> shards = ledgers.breaks();
        for (int shard = 0; shard < shards.size(); shard++) {
            String location = shards.size() > 1 ? " in shard " + shard : "";
            spans(shards.get(shard)).stream()
                    .filter(this::isInPeriod)
                    .forEach(span -> sentences.add(span.sentence(location)));
            for (Break event : shards.get(shard)) {
                if (event.kind() == Break.Kind.STOLEN_KEY && event.at() > start && event.at() <= end) {
                    sentences.add(event.sentence(shard, shards.size()));
                }
            }
        }
        return sentences;
    }

    private static String sentence(Map<TableName, Span> tables) {
        String names = tables.keySet().stream()
                .limit(TABLES_NAMED_MAX)
                .map(TableName::toString)
                .collect(Collectors.joining(", "));
        int more = tables.size() - TABLES_NAMED_MAX;
        return Collections.max(
                        tables.values(), Comparator.comparing(Span::lasts).thenComparingLong(Span::until))
                .sentence(" in " + names + (more > 0 ? " and " + more + " more" : ""));
    }

    private Stream<Span> ofLedgers() throws IOException {
        return Stream.concat(
                ledgers.breaks().stream()
                        .flatMap(events -> spans(events).stream())
                        .filter(this::isInPeriod),
                noticedByRelays());
    }

    /**
     * Returns the losses of ledger blocks that outbox relays have detected in the period. These apply to every table,
     * because the lost blocks may have contained direct writes, or the record that marks a table as relayed.
     */
    private Stream<Span> noticedByRelays() throws IOException {
        return hasRelays() ? SourceRecords.losses(present()).stream().filter(this::isInPeriod) : Stream.empty();
    }

    private boolean hasRelays() throws IOException {
        return first.snapshot()
                        .newestSequence(
                                SystemTables.TABLES,
                                Bookkeeping.TABLE_OF_RELAY.toString().getBytes(UTF_8))
                >= 0;
    }

    private ReadPoint now() {
        return ReadPoint.NOW.consistency(to.consistency(), to.maxLagMillis());
    }

    private List<StoreSnapshot> present() throws IOException {
        if (present == null) {
            present = ledgers.read(now());
        }
        return present;
    }

    private boolean isInPeriod(Span span) {
        return span.touches(start, endsNow ? Long.MAX_VALUE : end);
    }

    /**
     * Returns, by table name, the watermark and the period's recording gaps of each connector or relay that writes the
     * table. Other shards are contacted only if the database has a connector or a relay.
     */
    private Map<String, List<Recording>> sources(@Nullable TableName only, boolean entriesOnly) throws IOException {
        // The name of a table that a connector captures begins with its PostgreSQL schema and a dot.
        List<TableName> positionTables = only == null || only.toString().contains(".")
                ? createdTables(POSITION_TABLE.asMatchPredicate())
                : List.of();
        boolean relayed = hasRelays();
        if (positionTables.isEmpty() && !relayed) {
            return Map.of();
        }
        SourceRecords records =
                new SourceRecords(present(), endsNow ? present() : snapshotsAtEnd(entriesOnly ? only : null), only);
        Map<String, List<Recording>> tables = new HashMap<>();
        BiConsumer<String, Recording> collect = (table, whole) ->
                tables.computeIfAbsent(table, unused -> new ArrayList<>()).add(inPeriod(whole));
        for (TableName positions : positionTables) {
            records.ofFollower(positions).forEach(collect);
        }
        if (relayed) {
            records.ofRelays().forEach(collect);
        }
        return Collections.unmodifiableMap(tables);
    }

    private List<TableName> createdTables(Predicate<String> wanted) throws IOException {
        List<TableName> names = new ArrayList<>();
        try (Cursor tables = first.snapshot().cursor(SystemTables.TABLES, KeyRange.all())) {
            while (tables.next()) {
                String name = new String(tables.key(), UTF_8);
                if (wanted.test(name)) {
                    names.add(TableName.of(name));
                }
            }
        }
        return names;
    }

    private List<StoreSnapshot> read(@Nullable TableName written, ReadPoint at) throws IOException {
        return written == null ? ledgers.read(at) : ledgers.readWritten(written, at);
    }

    private List<StoreSnapshot> snapshotsAtEnd(@Nullable TableName written) throws IOException {
        Cut cut = to.cut();
        if (cut != null && cut.heights().size() == shardCount(first)) {
            return read(written, now().cut(cut));
        }
        try {
            return read(written, now().time(end));
        } catch (NoSuchMomentException beforeFirstBlock) {
            return List.of();
        }
    }

    private Recording inPeriod(Recording whole) {
        long reached = Math.min(end, whole.reached());
        boolean beginsWithLoad = !hasStart && whole.loaded() != 0 && whole.loaded() <= end;
        List<Span> breaks = new ArrayList<>(whole.breaks());
        breaks.removeIf(span ->
                !isInPeriod(span) || (beginsWithLoad && span.kind() == Kind.LOAD && span.until() == whole.loaded()));
        boolean explained =
                breaks.stream().anyMatch(span -> span.from() <= reached && (span.lasts() || span.until() >= end));
        if (end - reached > LAG_MICROS_MAX && !explained) {
            breaks.add(new Span(reached == 0 ? Kind.UNCONFIRMED : Kind.LAG, reached, endsNow ? 0 : end, 0));
        }
        return new Recording(whole.source(), whole.loaded(), reached, breaks);
    }
}
