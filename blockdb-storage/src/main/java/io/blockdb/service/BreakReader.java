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
 * Finds the breaks of a period: those of the ledgers, and those that {@link SourceRecords} know of a table's source.
 *
 * <p>Threading: one thread at a time. Calls block.
 */
public final class BreakReader {
    /** A follower or relay that is further behind the end of the period has a break. */
    private static final long LAG_MICROS_MAX = TimeUnit.MINUTES.toMicros(5);

    private static final int TABLES_NAMED_MAX = 3;
    private static final Pattern POSITIONS = Pattern.compile("[a-z0-9_]+_position");

    private final BlockDb first;
    private final Ledgers ledgers;
    private final ReadPoint to;
    private final boolean hasStart;
    private final boolean endsNow;
    private final long start;
    private final long end;

    /** Null until it is needed, because it asks every shard. */
    private @Nullable List<StoreSnapshot> present;

    /** The ledgers that a question is about. */
    public interface Ledgers {
        /** For each of them, its written and its waiting breaks. */
        List<List<Break>> breaks() throws IOException;

        /** The time of the newest block of a cut. */
        long timeOf(Cut cut) throws IOException;

        /** Moments that together have each record once. Empty if not all shards can be read. */
        List<StoreSnapshot> read(ReadPoint at) throws IOException;

        /**
         * As {@link #read}, but early enough that each transaction committed by then has its entries of a table in the
         * blocks up to {@code at}. A shard writes its part of a transaction after the commit, so a source's watermark
         * can precede the entries that it covers.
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
            List<StoreSnapshot> moments = new ArrayList<>();
            for (BlockDb db : shards) {
                moments.add(new LocalStore(() -> db).moment(in(moments.size(), at)));
            }
            return moments;
        }

        private ReadPoint in(int shard, ReadPoint at) {
            Cut cut = at.cut();
            return cut == null || cut.heights().size() != shards.size()
                    ? at
                    : at.cut(new Cut(List.of(cut.height(shard))));
        }
    }

    /** A reader of ledgers that are open in this process, in the order of their shards. */
    public static BreakReader of(List<BlockDb> shards, @Nullable ReadPoint from, ReadPoint to) throws IOException {
        return new BreakReader(shards.get(0), new OpenLedgers(shards), from, to);
    }

    private static int shardCount(BlockDb db) throws IOException {
        ShardLayout layout = db.shard().layout();
        return layout == null ? 1 : layout.count();
    }

    /** @param first the ledger that has the definitions of the tables */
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

    /** As {@link HostedStore#recording}. If several sources claim the table, the weakest counts. */
    public Recording recording(TableName table) throws IOException {
        return recording(table, true);
    }

    /**
     * @param entriesOnly whether the watermark must hold for evidence files. Unlike reads, they omit a transaction's
     *     pending parts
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

    /** As {@link HostedStore#breakWarnings(TableName, ReadPoint, ReadPoint, Predicate)}. */
    public List<String> warnings(@Nullable TableName table, Predicate<TableName> shown) throws IOException {
        if (table != null) {
            return recording(table, false).warnings();
        }
        Map<String, List<Recording>> sources = sources(null, false);
        // One gap concerns many tables, and ends for each with its comparison.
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
     * A stolen key hides no change of a table. But its report may be no entry yet, so a list of everything names it.
     */
    private List<String> sentencesOfLedgers() throws IOException {
        List<String> sentences = new ArrayList<>();
        List<List<Break>> shards = ledgers.breaks();
        for (int shard = 0; shard < shards.size(); shard++) {
            String place = shards.size() > 1 ? " in shard " + shard : "";
            spans(shards.get(shard)).stream()
                    .filter(this::isInPeriod)
                    .forEach(span -> sentences.add(span.sentence(place)));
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
     * These losses concern every table: the lost blocks may have had direct writes, or the record that a table is
     * relayed.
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
     * By the name of a table, what its sources say about the period. It asks no other shard unless there is a source.
     */
    private Map<String, List<Recording>> sources(@Nullable TableName only, boolean entriesOnly) throws IOException {
        // The name of a followed table begins with its schema.
        List<TableName> followers =
                only == null || only.toString().contains(".") ? createdTables(POSITIONS.asMatchPredicate()) : List.of();
        boolean relayed = hasRelays();
        if (followers.isEmpty() && !relayed) {
            return Map.of();
        }
        SourceRecords records =
                new SourceRecords(present(), endsNow ? present() : lastMoment(entriesOnly ? only : null), only);
        Map<String, List<Recording>> tables = new HashMap<>();
        BiConsumer<String, Recording> collect = (table, whole) ->
                tables.computeIfAbsent(table, unused -> new ArrayList<>()).add(inPeriod(whole));
        for (TableName positions : followers) {
            records.ofFollower(positions).forEach(collect);
        }
        if (relayed) {
            records.ofRelays().forEach(collect);
        }
        return tables;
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

    private List<StoreSnapshot> lastMoment(@Nullable TableName written) throws IOException {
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
