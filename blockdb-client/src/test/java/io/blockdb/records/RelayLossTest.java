package io.blockdb.records;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.client.AsOf;
import io.blockdb.db.Options;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.BreakReader;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A relay records that its ledger has lost rows, although a directory that was copied back knows nothing of that. */
@Tag("gate")
class RelayLossTest {
    private static final String ACCEPT = "UPDATE blockdb_outbox_target SET last_ids = NULL";

    @TempDir
    private Path temp;

    private final JdbcDataSource source = new JdbcDataSource();
    private Connection connection;
    private TestDatabase database;
    private Records<String> notes;

    @BeforeEach
    void connect() throws SQLException {
        source.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        connection = source.getConnection();
        connection.setAutoCommit(false);
    }

    @AfterEach
    void close() throws Exception {
        connection.close();
        database.close();
    }

    private void use(TestDatabase opened) {
        database = opened;
        database.ledger().createTable("notes");
        notes = TestDatabase.texts(database.ledger(), "notes");
        Outbox.of(source, database.ledger()).createTables();
    }

    private void open(String name) throws IOException {
        use(TestDatabase.embedded(temp.resolve(name), Options.defaults()));
    }

    private void sql(String text) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(text);
        }
        connection.commit();
    }

    private void move() {
        move(source);
    }

    private void move(DataSource from) {
        RowMover mover = new RowMover(new OutboxTable(from), notes.backend());
        try {
            mover.moveSome();
        } finally {
            mover.cancel();
        }
    }

    private void relay(String value) throws SQLException {
        Outbox.of(source, database.ledger()).add(connection, new Writes().put(notes, "a", value));
        connection.commit();
        move();
    }

    private String refusal() {
        return assertThrows(LedgerException.class, this::move).getMessage();
    }

    /** Goes on in a copy that lacks one change, and returns the time of that change. */
    private long loseAChange(String original, String copy) throws Exception {
        database.close();
        Directories.copy(temp.resolve(original), temp.resolve(copy));
        open(original);
        relay("lost");
        Instant time = notes.latest("a").orElseThrow().time();
        database.close();
        open(copy);
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    private Recording recording() throws IOException {
        return BreakReader.of(List.of(database.db()), null, ReadPoint.NOW).recording(TableName.of("notes"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachLossIsRecordedOnce(boolean acceptedUnseen) throws Exception {
        open("0");
        relay("kept");
        for (int losses = 1; losses <= 2; losses++) {
            long lostAt = loseAChange("" + (losses - 1), "" + losses);
            long reached = recording().reached();
            if (!acceptedUnseen) {
                assertTrue(refusal().endsWith(ACCEPT));
                assertTrue(refusal().endsWith(ACCEPT));
                assertEquals(losses, recording().breaks().size());
            }
            sql(ACCEPT);
            move();
            relay("next");
            assertEquals(losses, recording().breaks().size());
            Recording.Span gap = recording().breaks().get(losses - 1);
            assertEquals(List.of(Recording.Kind.RESTORED, reached), List.of(gap.kind(), gap.from()));
            assertTrue(gap.from() < lostAt && lostAt < gap.until(), gap::toString);
        }
    }

    @Test
    void aCopyFromBeforeTheFirstRelayedChangeHasALossToo() throws Exception {
        open("data");
        loseAChange("data", "copy");
        assertTrue(refusal().endsWith(ACCEPT));
        assertEquals(Recording.Kind.RESTORED, recording().breaks().get(0).kind());
    }

    @Test
    void anotherLedgerGetsNoRecordOfALoss() throws Exception {
        open("data");
        relay("kept");
        database.close();
        open("other");
        assertTrue(refusal().contains("belongs to another ledger"));
        assertEquals(List.of(), recording().breaks());
    }

    /** The operator follows the relay's advice between its reading of the rows and its check of the pairing. */
    @Test
    void aPairingThatEndsDuringAnAttemptIsNoLoss() throws Exception {
        open("data");
        relay("kept");
        database.close();
        open("other");
        assertThrows(LedgerException.class, () -> relay("next"));
        AtomicInteger connections = new AtomicInteger();
        DataSource interleaved = (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    if (connections.incrementAndGet() == 2) {
                        sql("DELETE FROM blockdb_outbox_target");
                    }
                    return method.invoke(source, arguments);
                });
        move(interleaved);
        move();
        assertEquals("next", notes.get("a").orElseThrow());
        assertEquals(List.of(), recording().breaks());
    }

    @Test
    void noRowMovesUntilTheLossIsRecorded() throws Exception {
        open("data");
        relay("kept");
        loseAChange("data", "copy");
        database.setRule(Markers.TABLE.name(), "time != \"\"");
        assertTrue(refusal().contains("cannot record that"));
        sql(ACCEPT);
        assertThrows(LedgerException.class, () -> relay("next"));
        assertEquals("kept", notes.get("a").orElseThrow());
        database.setRule(Markers.TABLE.name(), "");
        move();
        assertEquals(1, recording().breaks().size());
        assertEquals("next", notes.get("a").orElseThrow());
    }

    /** Shard 1 has only the first of its reached times, as if it had gone back alone. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theGapBeginsWithTheShardThatIsFurthestBehind(boolean verifying) throws Exception {
        use(TestDatabase.sharded(temp, verifying));
        Markers markers = new Markers(notes.backend());
        Instant behind = null;
        for (int minute = 0; minute < 20; minute++) {
            Instant time = Instant.parse("2020-01-01T00:00:00Z").plus(Duration.ofMinutes(minute));
            int shard = ShardLayout.shardOf(
                    TableName.of(Markers.TABLE.name()),
                    Markers.key("reached/7/" + time).bytes(),
                    2);
            if (shard == 0 || behind == null) {
                markers.writeReached(7, time);
                behind = shard == 1 ? time : behind;
            }
        }
        assertThrows(
                LedgerException.class, new LossCheck(markers, 7, new OutboxTable.LastMove(7, 1, List.of("gone")))::run);
        String warnings = database.admin().breaks("notes", null, AsOf.NOW).toString();
        assertTrue(warnings.contains("may be missing from " + behind + " until"), warnings);
    }
}
