package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.postgres.PostgresUrl;
import io.blockdb.cli.postgres.SqlSession;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.db.RefusedException;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Streams changes, compares the tables that need it, and starts again from the ledger's position after a failure. */
final class Follower {

    private static final long POLL_MILLIS = 100;
    private static final Duration QUEUE_TIME = Duration.ofMillis(50);
    private static final Duration CATALOG_PERIOD = Duration.ofSeconds(10);

    /** Without changes, the position is stored after this time, or after this much of the log. */
    private static final Duration IDLE_PERIOD = Duration.ofMinutes(1);

    private static final long IDLE_BYTES = 64 << 20;

    private final RemoteDatabase server;
    private final Map<TableName, Boolean> named;
    private final boolean once;
    private final FollowProgress progress;

    /** Holds until the first comparison is done. A later gap needs a new decision. */
    private boolean repair;

    /** Whether the set-up has succeeded once. Before that, a failure probably is a mistake in the arguments. */
    private boolean started;

    /** @param named for each table of the command, whether it is an outbox */
    Follower(
            RemoteDatabase server,
            Map<TableName, Boolean> named,
            boolean once,
            boolean repair,
            FollowProgress progress) {
        this.server = server;
        this.named = named;
        this.once = once;
        this.repair = repair;
        this.progress = progress;
    }

    void run(PostgresUrl url, @Nullable FollowerName name) throws IOException, SQLException {
        for (; ; progress.pause(1_000)) {
            try (Source source = new Source(url, name)) {
                progress.await(
                        source::tryLock,
                        once,
                        "another follower has the name '" + source.name().text() + "'");
                progress.watchSlot(source);
                follow(source, new LedgerWriter(server, source.name(), progress));
                return;
            } catch (SQLException e) {
                // After a failure of slot, publication or table, the next set-up names the cause.
                boolean passing = SqlSession.isTransient(e)
                        || String.valueOf(e.getSQLState()).matches("55...|42704|42P01");
                retry(e, passing, url + ": " + SqlSession.message(e));
            } catch (LedgerWriter.OvertakenException e) {
                progress.warn("reading the position again: " + e.getMessage());
            } catch (CallException e) {
                ApiProblem problem = e.problem();
                retry(
                        e,
                        problem == null
                                ? e.kind() != CallException.Kind.UNUSABLE
                                : problem.isTransient()
                                        || problem.status() >= 500
                                        || e.code().retrySafe(),
                        e.getMessage());
            } catch (RefusedException e) {
                retry(e, ErrorCode.of(e).retrySafe(), e.getMessage());
            }
        }
    }

    private <E extends Exception> void retry(E failure, boolean passing, @Nullable String message) throws E {
        if (!passing || !started || once) {
            throw failure;
        }
        progress.failed(String.valueOf(message));
    }

    private void follow(Source source, LedgerWriter writer) throws IOException, SQLException {
        FollowSetup setup = new FollowSetup(source, server, writer, progress);
        for (String lostLog = null; ; ) {
            try {
                progress.awaitSlot(source, once);
                List<SourceTable> tables = setup.prepare(named, repair, lostLog);
                lostLog = null;
                if (round(source, writer, tables) && once) {
                    return;
                }
            } catch (FollowException e) {
                if (!repair || !e.isLogLost()) {
                    throw e;
                }
                lostLog = e.problem();
            }
        }
    }

    /** Works until the tables must be read again. Returns whether none awaits a comparison. */
    private boolean round(Source source, LedgerWriter writer, List<SourceTable> tables)
            throws IOException, SQLException {
        List<SourceTable> awaiting = writer.position().state().awaitingComparison(tables);
        if (awaiting.isEmpty()) {
            stream(source, writer, tables, once ? source.endOfLog() : Long.MAX_VALUE);
        } else if (compare(source, writer, tables, awaiting)) {
            repair = false;
        } else {
            progress.warn("the comparison waits for a table that is locked or being altered");
            stream(source, writer, tables, source.endOfLog());
            progress.pause(1_000);
        }
        return writer.position().state().awaitingComparison(tables).isEmpty();
    }

    private boolean compare(Source source, LedgerWriter writer, List<SourceTable> tables, List<SourceTable> awaiting)
            throws IOException, SQLException {
        boolean newSlot = writer.position().lsn() == 0;
        if (newSlot) {
            // The ledger has nothing from a slot whose creation was interrupted.
            source.dropSlot();
        }
        try (SourceSnapshot snapshot = new SourceSnapshot(source, newSlot, progress)) {
            started = true;
            if (newSlot) {
                writer.store(writer.position().advancedTo(snapshot.lsn()));
                progress.watchSlot(source);
            }
            if (!snapshot.lock(awaiting)) {
                return false;
            }
            if (!newSlot) {
                stream(source, writer, tables, snapshot.lsn());
            }
            TableRepair repairs = new TableRepair(source, snapshot, writer, progress);
            for (SourceTable table : awaiting) {
                repairs.run(table);
            }
            return true;
        }
    }

    /** Applies the commits before an LSN. Without such an end, it returns when a table needs attention. */
    void stream(Source source, LedgerWriter writer, List<SourceTable> tables, long until)
            throws IOException, SQLException {
        String slot = source.name().inSource();
        try (SqlSession replication = source.connectForReplication();
                ChangeStream stream = new ChangeStream(replication, slot, source.name())) {
            started = true;
            long slotLsn = source.requireSlot(slot, writer.position().lsn());
            TransactionAssembler assembler =
                    new TransactionAssembler(source, tables, writer, writer.position(), slotLsn, until);
            Interval queueing = new Interval(QUEUE_TIME);
            Interval catalog = new Interval(CATALOG_PERIOD);
            Interval idle = new Interval(IDLE_PERIOD);
            long backlogEnd = until == Long.MAX_VALUE ? source.endOfLog() : Long.MAX_VALUE;
            while (!assembler.isDone()) {
                LogMessage message = stream.poll(writer.hasQueued() ? 0 : POLL_MILLIS);
                if (message != null) {
                    assembler.accept(message);
                }
                if (message == null || queueing.isDue()) {
                    writer.flush();
                    queueing.restart();
                    stream.confirm(assembler.isRecognised() ? writer.position().lsn() : 0);
                    progress.showStreaming(source, assembler, backlogEnd);
                }
                if (assembler.isBetweenTransactions()) {
                    Position reached = assembler.position();
                    if (idle.isDue() || reached.lsn() - writer.position().lsn() > IDLE_BYTES) {
                        writer.store(reached);
                    }
                    if (until == Long.MAX_VALUE && catalog.isDue()) {
                        writer.flush();
                        if (!reached.state().awaitingComparison(tables).isEmpty()
                                || !new SourceCatalog(source).isCurrent(tables)) {
                            break;
                        }
                        catalog.restart();
                    }
                }
            }
            writer.store(assembler.position());
            confirm(source, stream, writer.position().lsn());
        }
    }

    /** Waits a little for the slot to move. If it does not, the next stream repeats some transactions. */
    private void confirm(Source source, ChangeStream stream, long lsn) throws SQLException {
        stream.confirm(lsn);
        Interval patience = new Interval(Duration.ofSeconds(5));
        while (source.requireSlot(source.name().inSource(), lsn) < lsn && !patience.isDue()) {
            progress.pause(5);
        }
    }
}
