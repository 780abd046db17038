package io.blockdb.postgres.mirror;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.EntryCalls.WatchedEntry;
import io.blockdb.db.Revision;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The change stream that a mirror consumes: the entries of the mirrored tables and all erasures. They share one stream,
 * so an erasure never arrives before the value that it erases.
 */
final class MirrorFeed implements AutoCloseable {

    static final TableName ERASURES = TableName.of("_erasures");

    /** How long the stream may be disconnected from the server before {@link #poll} fails. */
    private static final long DISCONNECT_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Receives the entries that {@link #replay} reads. */
    interface EntryHandler {
        /**
         * Handles one entry of a mirrored table.
         *
         * @param copied whether the entry precedes the mirror's position, so that the mirror should already have it
         */
        void accept(String ledger, WatchedEntry entry, boolean copied) throws SQLException;
    }

    private static final class MissingRoleException extends IOException implements ErrorCode.Source {
        private static final long serialVersionUID = 1L;

        MissingRoleException(String message) {
            super(message);
        }

        @Override
        public ErrorCode code() {
            return ErrorCode.FORBIDDEN;
        }
    }

    private final LedgerServer server;
    private final MirrorProgress progress;
    private final List<TableName> tables;
    private final MirrorPosition end;
    private final List<String> ledgers;
    private final LedgerServer.Watch watch;

    /** The ledgers whose last received entry was not the last of its batch. */
    private final Set<String> openBatches = new HashSet<>();

    private long connectedAt = System.nanoTime();

    /**
     * Opens the change stream, and notes where the ledgers currently end.
     *
     * @param after the mirror's position, or null to begin with the first entry
     */
    MirrorFeed(
            LedgerServer server, List<MirroredTable> mirrored, @Nullable MirrorPosition after, MirrorProgress progress)
            throws IOException {
        this.server = server;
        this.progress = progress;
        this.tables = Stream.concat(mirrored.stream().map(MirroredTable::name), Stream.of(ERASURES))
                .toList();
        // A read makes a Raft follower catch up with its leader. A lagging follower could otherwise look like a ledger
        // that has lost entries.
        server.now().entries();
        try (LedgerServer.Watch newest = open(server, tables, null, null, progress)) {
            this.end = position(newest);
        }
        List<LedgerId> shards = end.sequences().length == 1 ? List.of() : server.shards();
        this.ledgers = shards.isEmpty()
                ? List.of(end.ledger())
                : shards.stream().map(LedgerId::toString).toList();
        this.watch = open(server, tables, 0L, after, progress);
    }

    /** Opens a change stream, and waits for its first event, which carries its position. */
    private static LedgerServer.Watch open(
            LedgerServer server,
            List<TableName> tables,
            @Nullable Long from,
            @Nullable MirrorPosition after,
            MirrorProgress progress)
            throws IOException {
        String first = after == null ? null : after.eventId();
        LedgerServer.Watch watch = server.watch(
                last -> EntryCalls.watchTables(tables, from, last == null ? first : last), progress::pause);
        try {
            while (watch.lastEventId() == null) {
                watch.poll(progress::note);
            }
            return watch;
        } catch (IOException | IllegalArgumentException e) {
            ErrorCode code = ErrorCode.of(e);
            if (code == ErrorCode.FORBIDDEN) {
                throw new MissingRoleException(e.getMessage()
                        + ". A mirror needs the role reader for its tables, and auditor to learn of erasures");
            }
            if (after != null && (code == ErrorCode.CONFLICT || code == ErrorCode.INVALID)) {
                throw new IOException(
                        "the ledger at " + server.hostAndPort() + " does not have the position of the copy, " + first
                                + ". It is another ledger, or was restored from an older backup, or the position was changed."
                                + " Check --url. --rebuild discards the copy's rows, also those that the ledger has lost."
                                + " Rows that the copy has marked as erased stay erased",
                        e);
            }
            if (code == ErrorCode.INVALID) {
                throw new IOException(
                        "the server may be older than this program, and needs an update: " + e.getMessage(), e);
            }
            throw e;
        } finally {
            if (watch.lastEventId() == null) {
                watch.close();
            }
        }
    }

    private static MirrorPosition position(LedgerServer.Watch watch) {
        return new MirrorPosition(Objects.requireNonNull(watch.lastEventId()));
    }

    /** Returns the stream's position after the last entry received. */
    MirrorPosition position() {
        return position(watch);
    }

    /** Returns the position at which the ledgers ended when this stream was opened. */
    MirrorPosition end() {
        return end;
    }

    /** Returns the ledger ids, in shard order. */
    List<String> ledgers() {
        return ledgers;
    }

    String ledgerOf(WatchedEntry entry) {
        return ledgers.size() == 1 ? ledgers.get(0) : entry.entry().ledger();
    }

    boolean isBetweenBatches() {
        return openBatches.isEmpty();
    }

    boolean isConnected() {
        return watch.isConnected();
    }

    /** Returns the next entry, or null if none arrives within a short wait. */
    @Nullable
    WatchedEntry poll() throws IOException {
        WatchedEntry watched = watch.poll(progress::note);
        if (isConnected()) {
            connectedAt = System.nanoTime();
        } else if (System.nanoTime() - connectedAt > DISCONNECT_TIMEOUT_NANOS) {
            server.now().entries(); // Throws the connection error, unless the server is back.
        }
        if (watched == null) {
            return null;
        }
        Revision entry = watched.entry().revision();
        if (entry.state() == Revision.State.PRESENT && entry.value() == null) {
            throw new MissingRoleException("the server withholds the values of table '" + entry.table()
                    + "': the mirror needs the role reader for it");
        }
        Boolean batchEnd = watched.batchEnd();
        if (batchEnd == null) {
            throw new IOException(
                    "the change stream does not mark batch boundaries: upgrade all members of the cluster");
        } else if (batchEnd) {
            openBatches.remove(ledgerOf(watched));
        } else {
            openBatches.add(ledgerOf(watched));
        }
        return watched;
    }

    /**
     * Passes the mirrored tables' entries to the handler, up to {@link #end} or the mirror's position {@code copy},
     * whichever is later. Fails if {@code copy} is not in the ledgers' history.
     */
    void replay(MirrorPosition copy, EntryHandler handler) throws IOException, SQLException {
        open(server, tables, null, copy, progress).close();
        long[] limits = copy.sequences();

        while (!position().hasReached(end) || !position().hasReached(copy)) {
            WatchedEntry watched = poll();
            if (watched != null && !watched.entry().revision().table().equals(ERASURES)) {
                String ledger = ledgerOf(watched);
                handler.accept(
                        ledger, watched, watched.entry().revision().sequence() < limits[ledgers.indexOf(ledger)]);
            }
            progress.showCatchingUp(position(), end);
        }
    }

    @Override
    public void close() {
        watch.close();
    }
}
