package io.blockdb.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange.Kind;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.io.Environment;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Cut;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.LocalStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.shards.DiffModel.Expected;
import io.blockdb.shards.DiffModel.Mark;
import io.blockdb.shards.DiffModel.Stored;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the changes of random histories with a {@link DiffModel}, and also their past states with what has expired since. */
@Tag("gate")
class DiffModelTest {
    private static final TableName TABLE = TableName.of("payments");
    private static final long TICK = 10_000_000;
    private static final int KEYS = 150;

    private final AtomicLong clock = new AtomicLong(1_700_000_000_000_000L);
    private final Options options = ThreeShards.OPTIONS
            .withMemtableSizeLimit(64 << 10)
            .withEnvironment(new Environment(
                    Environment.system().fileSystem(),
                    clock::get,
                    Environment.system().randomness()));
    private final DiffModel model = new DiffModel();
    private final List<Mark> marks = new ArrayList<>(List.of(model.mark(null), model.mark(ReadPoint.NOW.time(1))));
    private final Random random = Seed.random();

    @TempDir
    Path directory;

    private interface Subject {
        /** Returns a cut that has the batch. */
        Cut write(WriteBatch batch) throws IOException;

        BlockDb ledgerOf(byte[] key);

        StoreSnapshot read(ReadPoint at) throws IOException;
    }

    @Test
    void alone() throws IOException {
        for (int life = 0; life < 2; life++) {
            try (BlockDb db = BlockDb.open(directory, options)) {
                db.createTable(TABLE, TablePolicy.VERSIONED, true);
                run(new Subject() {
                    @Override
                    public Cut write(WriteBatch batch) throws IOException {
                        return new Cut(List.of(db.write(batch).height()));
                    }

                    @Override
                    public BlockDb ledgerOf(byte[] key) {
                        return db;
                    }

                    @Override
                    public StoreSnapshot read(ReadPoint at) throws IOException {
                        return new LocalStore(() -> db).moment(at);
                    }
                });
            }
        }
    }

    @Test
    void withShards() throws IOException {
        try (ThreeShards shards = new ThreeShards(directory, options)) {
            shards.define(new Operation.CreateTable(TABLE, TablePolicy.VERSIONED, true));
            run(new Subject() {
                // The cut has the commit of a transaction, but not yet all its entries.
                @Override
                public Cut write(WriteBatch batch) throws IOException {
                    shards.decide("t" + clock.get(), PartitionedBatch.of(shards.layout, batch));
                    Cut cut = shards.reads.cut();
                    shards.recover();
                    return cut;
                }

                @Override
                public BlockDb ledgerOf(byte[] key) {
                    return shards.ledger(shards.layout.shardOf(TABLE, key));
                }

                @Override
                public StoreSnapshot read(ReadPoint at) throws IOException {
                    return CrossShardSnapshot.of(shards.reads, () -> shards.ledger(0), at);
                }
            });
        }
    }

    private void run(Subject subject) throws IOException {
        for (int step = Sample.size(100, 400); step > 0; step--) {
            long now = (clock.get() / TICK + 1) * TICK;
            clock.set(now);
            model.pass(now);
            if (random.nextInt(4) > 0) {
                marks.add(model.mark(ReadPoint.NOW.cut(subject.write(batch(now)))));
            } else if (random.nextBoolean()) {
                erase(subject);
            }
            marks.add(model.mark(ReadPoint.NOW.time(clock.get())));
            for (int i = 0; i < 3; i++) {
                int to = random.nextInt(2, marks.size());
                // A short period is read from the ledger, and a long one from the index.
                int from = random.nextBoolean() ? random.nextInt(to + 1) : Math.max(0, to - random.nextInt(5));
                compare(subject, marks.get(from), marks.get(to));
                compareActivity(subject, marks.get(from), marks.get(to));
            }
            compareState(subject, marks.get(random.nextInt(2, marks.size())));
        }
    }

    private String key() {
        return Integer.toString(random.nextInt(1 + random.nextInt(KEYS)));
    }

    private String author() {
        return random.nextBoolean() ? "ann" : "bob";
    }

    private WriteBatch batch(long now) {
        String author = author();
        WriteBatch batch = new WriteBatch().author(author).put(("other" + now).getBytes(UTF_8), new byte[1]);
        for (String key :
                Stream.generate(this::key).limit(random.nextInt(7)).distinct().toList()) {
            if (model.has(key) && random.nextInt(4) == 0) {
                batch.delete(TABLE, key.getBytes(UTF_8));
                model.delete(key, now, author);
            } else {
                int number = random.nextInt(5);
                String text = "{\"n\":" + number + "}" + " ".repeat(random.nextInt(30) == 0 ? 20_000 : 0);
                long expiresAt = random.nextInt(4) == 0 ? now + random.nextInt(1, 60) * TICK / 2 : 0;
                batch.put(TABLE, key.getBytes(UTF_8), text.getBytes(UTF_8), expiresAt);
                model.put(new Stored(key, number, text, now, expiresAt), author);
            }
        }
        return batch;
    }

    private void erase(Subject subject) throws IOException {
        String key = key();
        String author = author();
        BlockDb db = subject.ledgerOf(key.getBytes(UTF_8));
        for (Revision revision : db.snapshot().history(TABLE, key.getBytes(UTF_8))) {
            if (revision.value() != null && random.nextBoolean()) {
                model.erase(key, db.blockOf(revision.sequence()).timestamp(), clock.incrementAndGet(), author);
                db.erase(TABLE, revision.key(), revision.sequence(), "asked for", author);
            }
        }
    }

    private void compare(Subject subject, Mark from, Mark to) throws IOException {
        int least = random.nextInt(5);
        DiffQuery query = DiffQuery.of(TABLE).limit(random.nextBoolean() ? 1000 : random.nextInt(1, 20));
        query = random.nextInt(4) > 0
                ? query
                : query.range(KeyRange.prefix(key().substring(0, 1).getBytes(UTF_8)));
        query = random.nextInt(4) > 0
                ? query
                : query.only(List.of(Kind.values()).get(random.nextInt(Kind.values().length)));
        query = random.nextInt(4) > 0 ? query : query.by(author());
        query = random.nextInt(4) > 0 ? query : query.where("n >= " + least);
        List<Expected> expected = model.between(from, to, query, least);
        String asked = query + " from " + from.point() + " to " + to.point();

        StoreSnapshot end = subject.read(to.point());
        List<String> found = new ArrayList<>();
        byte[] next = null;
        do {
            DiffPage page = end.diff(from.point(), query.after(next)).page();
            assertTrue(page.changes().size() <= query.limit());
            page.changes().forEach(change -> found.add(DiffModel.line(change)));
            next = page.next();
        } while (next != null);
        assertIterableEquals(expected.stream().map(Expected::line).toList(), found, asked);
        DiffTotals totals = end.diff(from.point(), query.totals("n")).page().totals();
        List<Stored> compared = query.where().isEmpty() ? List.of() : model.compared(from, to, query);
        assertEquals(totals(expected).withGaps(compared.size(), totals.gaps()), totals, asked);
        assertEquals(
                compared.stream().filter(value -> !model.isReadable(value)).count(),
                totals.gaps().stream().mapToLong(gap -> gap.missing()).sum(),
                asked);
    }

    private void compareActivity(Subject subject, Mark from, Mark to) throws IOException {
        ActivityQuery query =
                ActivityQuery.of(TABLE, DiffQuery.of(TABLE).keysOnly().limit(random.nextInt(10, 200)));
        List<String> found = new ArrayList<>();
        String cursor = null;
        do {
            ActivityResult result = subject.read(to.point())
                    .activity(new ActivityRequest(from.point(), ReadPoint.NOW, query, cursor), id -> true);
            for (ActivityPage.Row row : result.page().rows()) {
                found.add(row.event().timestamp()
                        + row.event().author()
                        + row.event().kind()
                        + new String(row.change().key(), UTF_8));
            }
            cursor = result.cursor();
        } while (cursor != null);
        assertIterableEquals(
                model.activity(from, to), found.stream().sorted().toList(), from.point() + " to " + to.point());
    }

    private DiffTotals totals(List<Expected> rows) {
        long unreadable = rows.stream()
                .flatMap(row -> Stream.of(row.before(), row.after()))
                .filter(value -> value != null && !model.isReadable(value))
                .count();
        return new DiffTotals(
                Stream.of(Kind.values())
                        .map(kind ->
                                rows.stream().filter(row -> row.kind() == kind).count())
                        .toList(),
                List.of(new DiffTotals.Sum(
                        "n",
                        sum(rows.stream().map(Expected::before)),
                        sum(rows.stream().map(Expected::after)),
                        unreadable)),
                List.of());
    }

    private BigDecimal sum(Stream<Stored> values) {
        return BigDecimal.valueOf(
                values.filter(model::isReadable).mapToLong(Stored::number).sum());
    }

    private void compareState(Subject subject, Mark mark) throws IOException {
        StoreSnapshot then = subject.read(mark.point().sinceExpired(true));
        String key = key();
        assertEquals(mark.table().containsKey(key), then.get(TABLE, key.getBytes(UTF_8), EntryDetail.VALUE) != null);
        List<String> keys = new ArrayList<>();
        try (ScanCursor all = then.scan(
                StoreScan.of(TABLE, KeyRange.all(), random.nextBoolean() ? EntryDetail.KEY : EntryDetail.VALUE))) {
            while (all.next()) {
                keys.add(new String(all.key(), UTF_8));
            }
        }
        assertEquals(List.copyOf(mark.table().keySet()), keys);
        assertEquals(
                mark.table().values().stream().filter(model::isReadable).count(),
                then.find(Query.of(TABLE).counting(), EntryDetail.KEY, () -> {}).count());
        assertEquals(
                mark.table().values().stream()
                        .filter(value -> value.expiresAt() == 0 || value.expiresAt() > clock.get())
                        .count(),
                subject.read(mark.point()).count(TABLE, KeyRange.all(), () -> {}));
    }
}
