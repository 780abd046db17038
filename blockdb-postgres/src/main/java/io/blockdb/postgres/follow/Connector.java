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
 * The main loop of a PostgreSQL connector: it sets up both databases, streams changes from the replication slot, and
 * runs table comparisons between transactions. After a transient failure it reconnects, discards all unwritten work,
 * and resumes from the position stored in the ledger.
 */
public final class Connector {

    private static final long POLL_MILLIS = 100;
    private static final Duration QUEUE_TIME = Duration.ofMillis(50);

    /**
     * The position is stored after this many bytes of WAL without captured changes, so that the slot can advance. An
     * idle connector otherwise stores it only with each watermark.
     */
    private static final long IDLE_BYTES = 64 << 20;

    private final LedgerServer server;
    private final Selection selection;
    private final boolean once;
    private final boolean failover;
    private final FollowProgress progress;
    private final TriggerMaintenance triggers;

    /**
     * Whether a write has ever found an unexpected record in the ledger. From then on, the key of every outbox event is
     * looked up before it is written, because an outbox that has reused one key will probably reuse more.
     */
    private boolean sawWriteConflict;

    /**
     * Whether {@code --repair} is in effect. It lasts until the backlog is recorded, so that a later gap needs a new
     * decision by the operator.
     */
    private boolean repair;

    /**
     * Whether {@code --failover} permits a gap, because the source is a promoted standby. The flag is set anew for each
     * connection, and cleared once the stream is known to continue the ledger's history.
     */
    private boolean promoted;

    /**
     * Whether the connector has ever streamed, or waited for another connector's lock. Until then failures are not
     * retried, because they probably come from wrong arguments.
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
                // Also retry if a slot, publication or table is missing or unusable. The set-up then runs again, and
                // reports the exact cause.
                boolean retryable = SqlSession.isTransient(e)
                        || String.valueOf(e.getSQLState()).matches("55...|42704|42P01");
                retry(e, retryable, url + ": " + SqlSession.message(e));
            } catch (LedgerWriter.OvertakenException e) {
                sawWriteConflict = true;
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

    /**
     * Requests a graceful stop: {@link #run} returns once it has recorded a watermark with the source's current time.
     * Thread-safe.
     */
    public void stop() {
        stopping = true;
    }

    private boolean tryLock(Source source) throws SQLException {
        boolean locked = source.tryLock();
        started |= !locked;
        return locked;
    }

    private <E extends Exception> void retry(E failure, boolean retryable, @Nullable String message) throws E {
        if (!retryable || !started || once || stopping) {
            throw failure;
        }
        progress.failed(String.valueOf(message));
    }

    private void follow(Source source, LedgerWriter writer) throws IOException, SQLException {
        if (!sawWriteConflict && !repair) {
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
                // A slot can look intact and still be unusable, which only streaming reveals. If a gap is allowed,
                // repeat the set-up once with a new slot.
                if (!(repair || promoted) || !e.isLogLost() || unreadable != null) {
                    throw e;
                }
                writer.flush();
                unreadable = e.problem();
            }
        }
    }

    /**
     * Records the changes that are pending in the slot now, even past an alteration of the publication. It neither adds
     * nor compares tables.
     */
    void drain(Source source, LedgerWriter writer) throws IOException, SQLException {
        stream(source, writer, null);
    }

    /**
     * Streams changes until {@link #stop} is called. With {@code once}, it returns when the ledger has all earlier
     * commits and no comparison can make progress.
     *
     * @param admission null to only drain the slot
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
            StreamMaintenance maintenance = admission == null
                    ? null
                    : new StreamMaintenance(source, writer, watcher, comparisons, clock, admission, triggers, once);
            Interval queueing = new Interval(QUEUE_TIME);
            for (boolean done = false; !done; ) {
                if (!assembler.advance(stream, writer.hasQueued() ? 0 : POLL_MILLIS) || queueing.isDue()) {
                    writer.flush();
                    queueing.restart();
                    stream.confirm(assembler.isRecognised() ? writer.position().lsn() : 0);
                    showProgress(source, assembler, writer, comparisons.isBusy() ? Long.MAX_VALUE : backlogEnd);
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
                    done = maintenance == null ? reached.lsn() >= backlogEnd : maintenance.step(reached, stopping);
                }
            }
            writer.store(assembler.position());
            showProgress(source, assembler, writer, Long.MAX_VALUE);
            confirm(source, stream, writer.position().lsn());
        } catch (SQLException e) {
            // Before PostgreSQL 18, decoding fails with undefined_object when it reaches a change that was made while
            // the publication did not exist.
            if ("42704".equals(e.getSQLState()) && SqlSession.message(e).contains(slot)) {
                throw new Publication(source).dropped();
            }
            throw e;
        }
        watcher.gaps().forEach(gap -> progress.warn(gap));
        requireNoHalt(comparisons);
    }

    private void showProgress(Source source, TransactionAssembler assembler, LedgerWriter writer, long backlogEnd)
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

    /**
     * Confirms an LSN to the slot, and waits up to five seconds for the slot to advance. If the slot does not advance
     * in time, the next stream merely replays some transactions.
     */
    private void confirm(Source source, ChangeStream stream, long lsn) throws SQLException {
        stream.confirm(lsn);
        Interval timeout = new Interval(Duration.ofSeconds(5));
        while (source.requireSlot(source.name().inSource(), lsn) < lsn && !timeout.isDue()) {
            progress.pause(5);
        }
    }
}
