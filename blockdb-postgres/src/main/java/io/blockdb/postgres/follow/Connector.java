package io.blockdb.postgres.follow;

import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.db.RefusedException;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.changes.TransactionAssembler;
import io.blockdb.postgres.columns.Selection;
import io.blockdb.postgres.compare.Comparisons;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.rows.ChangeStream;
import io.blockdb.postgres.setup.FollowSetup;
import io.blockdb.postgres.setup.Prerequisites;
import io.blockdb.postgres.setup.TableAdmission;
import io.blockdb.postgres.setup.TriggerMaintenance;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Interval;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.sql.PostgresUrl;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Drives one follower: it sets up, streams changes, and lets the comparisons work between transactions. After a failure
 * it forgets all that is in memory, and starts again from the ledger's position.
 */
public final class Connector {

    private static final long POLL_MILLIS = 100;
    private static final Duration QUEUE_TIME = Duration.ofMillis(50);

    /** Without changes, the position is stored with the source's time, or after this much of the log. */
    private static final long IDLE_BYTES = 64 << 20;

    private final LedgerServer server;
    private final Selection selection;
    private final boolean once;
    private final boolean failover;
    private final FollowProgress progress;
    private final TriggerMaintenance triggers;

    /** Whether a write has met a record that it did not expect. After one reused key of an event, more are likely. */
    private boolean overtaken;

    /** Holds until the backlog is recorded. A later gap needs a new decision. */
    private boolean repair;

    /** Whether a promotion allows a gap. It holds for one connection, until the stream has recognised the log. */
    private boolean promoted;

    /**
     * Whether it has streamed, or has waited as a spare. Before that, a failure probably is a mistake in the arguments.
     */
    private boolean started;

    private volatile boolean stopping;

    public Connector(
            LedgerServer server,
            Selection selection,
            boolean once,
            boolean repair,
            boolean failover,
            FollowProgress progress) {
        this.server = server;
        this.selection = selection;
        this.once = once;
        this.repair = repair;
        this.failover = failover;
        this.progress = progress;
        triggers = new TriggerMaintenance(selection, progress);
    }

    public void run(PostgresUrl url, @Nullable ConnectorName name) throws IOException, SQLException {
        for (; ; progress.pause(1_000)) {
            try (Source source = new Source(url, name)) {
                progress.await(
                        () -> tryLock(source),
                        once,
                        "another connector has the name '" + source.name().text() + "'");
                progress.watchSlot(source);
                LedgerWriter writer = new LedgerWriter(server, source.name(), progress);
                try {
                    follow(source, writer);
                } catch (FollowException e) {
                    throw started || !e.isRefusal() ? e : new Prerequisites(source, server, writer, selection).addTo(e);
                }
                return;
            } catch (SQLException e) {
                // After a failure of slot, publication or table, the next set-up names the cause.
                boolean passing = SqlSession.isTransient(e)
                        || String.valueOf(e.getSQLState()).matches("55...|42704|42P01");
                retry(e, passing, url + ": " + SqlSession.message(e));
            } catch (LedgerWriter.OvertakenException e) {
                overtaken = true;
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

    /** Lets {@link #run} return as soon as it has recorded the present time of the source. Any thread may call this. */
    public void stop() {
        stopping = true;
    }

    private boolean tryLock(Source source) throws SQLException {
        boolean locked = source.tryLock();
        started |= !locked;
        return locked;
    }

    private <E extends Exception> void retry(E failure, boolean passing, @Nullable String message) throws E {
        if (!passing || !started || once || stopping) {
            throw failure;
        }
        progress.failed(String.valueOf(message));
    }

    private void follow(Source source, LedgerWriter writer) throws IOException, SQLException {
        if (!overtaken && !repair) {
            writer.assumeNewEventKeys();
        }
        TableAdmission admission = new TableAdmission(source, server, writer, selection, progress);
        FollowSetup setup = new FollowSetup(source, writer, admission, progress);
        promoted = failover && setup.isPromoted();
        for (String unreadable = null; ; ) {
            progress.awaitSlot(source, once);
            setup.prepare(repair || (promoted && (unreadable != null || source.lacksSlot())), unreadable);
            try {
                stream(source, writer, admission);
                return;
            } catch (FollowException e) {
                // Only the stream can find out that a slot which looks sound is of no use.
                if (!(repair || promoted) || !e.isLogLost() || unreadable != null) {
                    throw e;
                }
                writer.flush();
                unreadable = e.problem();
            }
        }
    }

    /** Records what the slot has now, also beyond an altered publication. It neither admits nor compares a table. */
    void drain(Source source, LedgerWriter writer) throws IOException, SQLException {
        stream(source, writer, null);
    }

    /**
     * Streams for ever. With {@code once}, it returns when the ledger has all earlier commits and no comparison can go
     * on.
     *
     * @param admission null if it only drains the slot
     */
    private void stream(Source source, LedgerWriter writer, @Nullable TableAdmission admission)
            throws IOException, SQLException {
        MigrationWatcher watcher = new MigrationWatcher(source, writer, progress, admission != null);
        Comparisons comparisons = new Comparisons(source, watcher, writer, selection.secret(), progress);
        SourceClock clock = new SourceClock(source, watcher, writer);
        long backlogEnd = clock.read();
        String slot = source.name().inSource();
        try (SqlSession replication = source.connectForReplication();
                ChangeStream stream = new ChangeStream(replication, slot, source.name());
                TransactionAssembler assembler = new TransactionAssembler(
                        source,
                        watcher,
                        writer,
                        selection.secret(),
                        source.requireSlot(slot, writer.position().lsn()),
                        Long.MAX_VALUE)) {
            started = true;
            StreamMaintenance upkeep = admission == null
                    ? null
                    : new StreamMaintenance(source, writer, watcher, comparisons, clock, admission, triggers, once);
            Interval queueing = new Interval(QUEUE_TIME);
            for (boolean done = false; !done; ) {
                if (!assembler.advance(stream, writer.hasQueued() ? 0 : POLL_MILLIS) || queueing.isDue()) {
                    writer.flush();
                    queueing.restart();
                    stream.confirm(assembler.isRecognised() ? writer.position().lsn() : 0);
                    show(source, assembler, writer, comparisons.isBusy() ? Long.MAX_VALUE : backlogEnd);
                }
                stream.warnOfIgnoredMessages(progress::warn);
                if (assembler.isBetweenTransactions()) {
                    clock.step(assembler.position());
                    Position reached = assembler.position();
                    if (reached.lsn() - writer.position().lsn() > IDLE_BYTES) {
                        writer.store(reached);
                    }
                    repair &= reached.lsn() < backlogEnd;
                    promoted = false;
                    done = upkeep == null ? reached.lsn() >= backlogEnd : upkeep.step(reached, stopping);
                }
            }
            writer.store(assembler.position());
            show(source, assembler, writer, Long.MAX_VALUE);
            confirm(source, stream, writer.position().lsn());
        } catch (SQLException e) {
            // Before PostgreSQL 18, a slot fails at a change from a time without its publication.
            if ("42704".equals(e.getSQLState()) && SqlSession.message(e).contains(slot)) {
                throw new Publication(source).dropped();
            }
            throw e;
        }
        watcher.gaps().forEach(gap -> progress.warn(gap));
        requireNoHalt(comparisons);
    }

    private void show(Source source, TransactionAssembler assembler, LedgerWriter writer, long backlogEnd)
            throws SQLException {
        progress.showStreaming(
                source, assembler.position().lsn(), assembler.isRecognised(), writer.position(), backlogEnd);
    }

    private void requireNoHalt(Comparisons comparisons) {
        List<FollowException> halts = new ArrayList<>(comparisons.halts());
        halts.addAll(triggers.refusals());
        if (!halts.isEmpty()) {
            throw FollowException.all(halts);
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
