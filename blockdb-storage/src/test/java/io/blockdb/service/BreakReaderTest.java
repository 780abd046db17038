package io.blockdb.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.Break;
import io.blockdb.service.Recording.Kind;
import io.blockdb.service.Recording.Source;
import io.blockdb.service.Recording.Span;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The breaks of a period, from records as followers and relays write them. */
final class BreakReaderTest {
    private static final TableName BILLS = TableName.of("public.bills");
    private static final TableName POSITIONS = TableName.of("shop_position");

    private BlockDb db;
    private LocalStore store;
    private long start;

    @BeforeEach
    void open(@TempDir Path temp) throws IOException {
        db = BlockDb.open(temp, Options.defaults());
        store = new LocalStore(() -> db);
        for (TableName table : List.of(BILLS, POSITIONS, Bookkeeping.TABLE_OF_RELAY)) {
            db.createTable(table, TablePolicy.VERSIONED, false);
        }
        start = db.snapshot().timeMicros();
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private long ago(int minutes) {
        return start - TimeUnit.MINUTES.toMicros(minutes);
    }

    private void put(TableName table, String key, String json) throws IOException {
        db.put(table, key.getBytes(UTF_8), json.replace('\'', '"').getBytes(UTF_8));
    }

    /** The initial load has ended 90 minutes ago. */
    private void follow(int behind, Span... later) throws IOException {
        List<Span> all = Stream.concat(Stream.of(new Span(Kind.LOAD, 0, ago(90), 0)), Stream.of(later))
                .toList();
        put(POSITIONS, "breaks/" + BILLS, new String(SourceRecords.encodeBreaks(all), UTF_8));
        put(POSITIONS, "position", "{'reached':" + ago(behind) + "}");
    }

    private Recording whole() throws IOException {
        return store.recording(BILLS, null, ReadPoint.NOW);
    }

    private List<Kind> between(int from, ReadPoint to) throws IOException {
        return store.recording(BILLS, ReadPoint.NOW.time(ago(from)), to).breaks().stream()
                .map(Span::kind)
                .toList();
    }

    private List<Kind> since(int minutes) throws IOException {
        return between(minutes, ReadPoint.NOW);
    }

    @Test
    void aPendingRestoreGapIsReportedOnlyForPeriodsThatOverlapIt() throws IOException {
        assertEquals(new Recording(Source.DIRECT, 0, 0, List.of()), whole());
        db.shard().breaks().add(List.of(new Break(Break.Kind.RESTORED, 1, ago(30), ago(20), "", "", "")));
        assertEquals(List.of(Kind.RESTORED), since(21));
        assertEquals(List.of(), since(20));
        assertEquals(List.of(Kind.RESTORED), between(60, ReadPoint.NOW.time(ago(29))));
        assertEquals(List.of(), between(60, ReadPoint.NOW.time(ago(30))));
    }

    @Test
    void aProgramThatEmbedsTheDatabaseGetsTheWarnings() throws IOException {
        Span gap = new Span(Kind.GAP, ago(30), ago(20), 0);
        follow(0, gap);
        assertEquals(List.of(gap.sentence()), BreakWarnings.between(db, BILLS, null, null));
        assertEquals(List.of(gap.sentence(" in " + BILLS)), BreakWarnings.between(db, null, null, null));
        assertEquals(List.of(), BreakWarnings.between(db, BILLS, Instant.ofEpochMilli(ago(19) / 1000), null));
    }

    @Test
    void authorsMayBeMissingFromTheFirstToTheLastWriteWithoutAuthentication() throws IOException {
        db.shard().breaks().add(List.of(new Break(Break.Kind.UNAUTHENTICATED, 1, ago(50), ago(40), "", "", "")));
        assertEquals(List.of(), between(60, ReadPoint.NOW.time(ago(41))));
        assertEquals(List.of(Kind.UNAUTHENTICATED), since(1));
        db.shard().breaks().add(List.of(new Break(Break.Kind.AUTHENTICATED, 2, ago(30), ago(20), "", "", "")));
        assertEquals(List.of(Kind.UNAUTHENTICATED), since(31));
        assertEquals(List.of(), since(30));
    }

    @Test
    void aPeriodWithoutAStartBeginsWithTheInitialLoad() throws IOException {
        follow(4);
        assertEquals(new Recording(Source.POSTGRESQL, ago(90), ago(4), List.of()), whole());
        assertEquals(List.of(Kind.LOAD), since(91));
        assertEquals(
                Kind.LOAD,
                store.recording(BILLS, null, ReadPoint.NOW.time(ago(91)))
                        .breaks()
                        .get(0)
                        .kind());
    }

    @Test
    void theLagAtThePeriodsLastBlockCounts() throws IOException {
        follow(6);
        ReadPoint then = ReadPoint.NOW.cut(new Cut(List.of(db.snapshot().height())));
        assertEquals(List.of(new Span(Kind.LAG, ago(6), 0, 0)), whole().breaks());
        follow(0);
        assertEquals(List.of(), since(60));
        assertEquals(List.of(Kind.LAG), between(60, then));
    }

    @Test
    void theWatermarkOfATableInDoubtStopsWhereTheDoubtBegan() throws IOException {
        follow(0);
        put(POSITIONS, "position", "{'reached':" + ago(0) + ",'doubts':1}");
        assertEquals(ago(0), whole().reached());
        put(POSITIONS, "table/" + BILLS, "{'doubt':{'since':" + ago(2) + "}}");
        assertEquals(ago(2), whole().reached());
    }

    @Test
    void noLaterWriteHidesAGap() throws IOException {
        Span gap = new Span(Kind.GAP, ago(50), 0, 0);
        follow(0, gap);
        assertEquals(List.of(Kind.GAP), since(1));
        follow(0, gap.endedAt(ago(40)));
        follow(0, gap.endedAt(ago(49)));
        follow(0);
        put(POSITIONS, "breaks/" + BILLS, "no JSON");
        db.delete(POSITIONS, ("breaks/" + BILLS).getBytes(UTF_8));
        assertEquals(List.of(Kind.GAP), since(41));
        assertEquals(List.of(), since(40));
    }

    @ParameterizedTest
    @CsvSource(
            value = {"table/public.bills|{}", "source|{'tables':[{'name':'public.bills'}]}"},
            delimiter = '|')
    void aFollowerOfAnOlderReleaseConfirmsNothing(String key, String value) throws IOException {
        put(POSITIONS, "position", "{'latest':" + ago(0) + "}");
        put(POSITIONS, "table/public.bills_2", "{}");
        assertEquals(Source.DIRECT, whole().source());
        put(POSITIONS, key, value);
        assertEquals(List.of(Kind.UNCONFIRMED), since(1));
    }

    @Test
    void aListOfAllTablesNamesOnlyThoseThatTheCallerMaySee() throws IOException {
        follow(0, new Span(Kind.GAP, 1_500_000, 2_500_000, 0));
        assertEquals(
                List.of(
                        "Changes may be missing in public.bills from 1970-01-01T00:00:01Z until 1970-01-01T00:00:03Z: the log of the source has a gap."),
                store.breakWarnings(null, null, ReadPoint.NOW));
        assertEquals(List.of(), store.breakWarnings(null, null, ReadPoint.NOW, table -> false));
    }

    private void relayed(String key, int minutesAgo) throws IOException {
        put(Bookkeeping.TABLE_OF_RELAY, key, "{'micros':" + ago(minutesAgo) + "}");
    }

    private ReadPoint newestBlock() throws IOException {
        return ReadPoint.NOW.cut(new Cut(List.of(db.stats().blocks() - 1)));
    }

    @ParameterizedTest
    @CsvSource({"90, 80", "80, 90", "90, 90"})
    void ofSeveralOutboxesTheSlowestCounts(int slowBegan, int fastBegan) throws IOException {
        relayed("table/public.bills/slow", slowBegan);
        relayed("table/public.bills/fast", fastBegan);
        relayed("reached/fast/1", 0);
        assertEquals(List.of(slowBegan == 90 ? Kind.UNCONFIRMED : Kind.LAG), since(60));
        relayed("reached/slow/1", 30);
        assertEquals(List.of(new Span(Kind.LAG, ago(30), 0, 0)), whole().breaks());
        relayed("reached/slow/2", 2);
        assertEquals(new Recording(Source.OUTBOX, ago(90), ago(2), List.of()), whole());
    }

    private void period(String prefix, int from, int until) throws IOException {
        put(
                Bookkeeping.TABLE_OF_RELAY,
                new SourceRecords.RelayPeriod(ago(from), ago(until)).key(prefix, BILLS.toString(), "id"),
                "{}");
    }

    @Test
    void aTableOfRowsIsLoadedByItsFirstComparison() throws IOException {
        relayed("table/public.bills/7+rows", 90);
        relayed("reached/7/1", 1);
        assertEquals(new Recording(Source.OUTBOX, 0, ago(1), List.of(new Span(Kind.LOAD, 0, 0, 0))), whole());
        period("compared/", 85, 80);
        period("compared/", 30, 20);
        assertEquals(new Recording(Source.OUTBOX, ago(80), ago(1), List.of()), whole());
        relayed("table/public.bills/7", 120);
        assertEquals(new Recording(Source.OUTBOX, ago(120), ago(1), List.of()), whole());
    }

    @Test
    void gapsWithTheSameStartAreMergedAndAMalformedKeyHidesNone() throws IOException {
        relayed("table/public.bills/7+rows", 90);
        relayed("reached/7/1", 1);
        period("compared/", 85, 80);
        period("gap/", 85, 70);
        period("gap/", 85, 60);
        period("gap/", 30, 10);
        put(Bookkeeping.TABLE_OF_RELAY, "gap/public.bills/%017d/x".formatted(ago(85)), "{}");
        List<Span> gaps = whole().breaks();
        assertEquals(List.of(ago(85), ago(30)), gaps.stream().map(Span::from).toList());
        // Each ends with its own entry, whatever the relay's clock has said.
        assertEquals(
                List.of(true, true),
                gaps.stream()
                        .map(gap -> gap.kind() == Kind.GAP && gap.until() >= start)
                        .toList());
    }

    @Test
    void anOutboxCountsFromItsFirstChangeUntilItIsRetired() throws IOException {
        relayed("table/public.bills/old", 90);
        relayed("reached/old/1", 40);
        ReadPoint whileItLagged = newestBlock();
        relayed("reached/old/2", 30);
        relayed("table/public.bills/new", 50);
        relayed("reached/new/1", 1);
        ReadPoint afterItsEnd = newestBlock();
        assertEquals(List.of(Kind.LAG), between(60, afterItsEnd));

        put(Bookkeeping.TABLE_OF_RELAY, "reached/old/2/last", "retired");
        relayed("table/public.bills/future", -10);
        assertEquals(new Recording(Source.OUTBOX, ago(90), ago(1), List.of()), whole());
        assertEquals(List.of(), between(60, afterItsEnd));
        assertEquals(List.of(Kind.LAG), between(60, whileItLagged));

        ReadPoint whileRetired = newestBlock();
        relayed("reached/old/3", 20);
        assertEquals(ago(20), whole().reached());
        assertEquals(ago(30), store.recording(BILLS, null, whileRetired).reached());
    }

    @Test
    void aRelaysWatermarkAppliesOnlyToTablesOfItsOwnSource() throws IOException {
        put(Bookkeeping.TABLE_OF_RELAY, "table/public.bills/one", "{'micros':" + ago(90) + "}");
        put(Bookkeeping.TABLE_OF_RELAY, "reached/other/1", "{'micros':" + ago(0) + "}");
        assertEquals(List.of(Kind.UNCONFIRMED), since(60));
        put(Bookkeeping.TABLE_OF_RELAY, "reached/one/1", "{'micros':" + ago(6) + "}");
        assertEquals(List.of(Kind.LAG), since(60));
        put(Bookkeeping.TABLE_OF_RELAY, "reached/one/2", "{'micros':" + ago(1) + "}");
        assertEquals(new Recording(Source.OUTBOX, ago(90), ago(1), List.of()), whole());
        assertEquals(List.of(Kind.LOAD), since(91));
    }

    @Test
    void aLossThatARelayRecordsConcernsEveryTableInItsPeriod() throws IOException {
        byte[] loss =
                SourceRecords.encodeLoss(Instant.ofEpochMilli(ago(60) / 1000), Instant.ofEpochMilli(ago(40) / 1000));
        put(Bookkeeping.TABLE_OF_RELAY, "lost/7/1/a", new String(loss, UTF_8));
        assertEquals(List.of(Kind.RESTORED), between(50, ReadPoint.NOW));
        assertEquals(List.of(), between(30, ReadPoint.NOW));
        assertEquals(List.of(), between(80, ReadPoint.NOW.time(ago(70))));
        assertEquals(
                whole().warnings(),
                BreakReader.of(List.of(db), null, ReadPoint.NOW).warnings(null, table -> true));

        put(Bookkeeping.TABLE_OF_RELAY, "lost/by hand", "{'from':'last week','until':'+999999999-01-01T00:00:00Z'}");
        assertEquals(List.of(Kind.RESTORED), between(30, ReadPoint.NOW));
        assertEquals(List.of(Kind.RESTORED), between(80, ReadPoint.NOW.time(ago(70))));
    }
}
