package io.blockdb.postgres.changes;

import io.blockdb.base.TableName;
import io.blockdb.postgres.authors.Spool;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.rows.Cell;
import io.blockdb.postgres.rows.ChangeStream;
import io.blockdb.postgres.rows.LogMessage;
import io.blockdb.postgres.rows.RowFormat;
import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Source;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Groups a replication slot's messages into transactions and applies them to a {@link RowStore}, from the store's
 * position up to a given LSN.
 *
 * <p>A slot that is behind the position first replays transactions, which are skipped. The last of them must be the
 * transaction that the position names. This check detects a source that was restored together with its slot, even if
 * its WAL has since grown beyond the position.
 *
 * <p>Messages are read ahead, so that one catalog read and one request for records serve many transactions.
 *
 * <p>A transaction's last message may change the transaction's author, and a written author can never be corrected.
 * Each transaction is therefore read up to its commit before any of it is applied.
 */
public final class TransactionAssembler implements Closeable {

    private static final int AHEAD_MESSAGES_MAX = 4_000;
    private static final int AHEAD_WEIGHT_MAX = 1 << 20;

    private final MigrationWatcher watcher;
    private final RelationDecoder decoder;
    private final PreviousVersionCheck versionCheck;
    private final TableFamilies families;
    private final RowStore store;
    private final long until;
    private final Deque<LogMessage> readAhead = new ArrayDeque<>();

    /**
     * The remaining messages of a transaction whose commit did not fit into the read-ahead buffer. Null if no such
     * messages are pending.
     */
    private @Nullable Spool spool;

    /** Whether the current transaction is still being read into the spool, because its commit has not arrived. */
    private boolean spooling;

    /**
     * The position after the last complete transaction. The connector state inside it may be outdated; the store has
     * the current one.
     */
    private Position position;

    private LogMessage.Begin begin = Position.NO_TRANSACTION;
    private LogMessage.Begin lastReplayed;
    private boolean recognised;

    /** The transaction being applied. Null between transactions, and while one is skipped, such as a replayed one. */
    private @Nullable SourceTransaction transaction;

    /**
     * Creates an assembler that starts at the store's position.
     *
     * @param watcher a watcher that has already read all definitions
     * @param slotLsn the slot's {@code confirmed_flush_lsn}, at which the stream starts
     * @param until the LSN before which a transaction must commit to be applied
     */
    public TransactionAssembler(
            Source source, MigrationWatcher watcher, RowStore store, HashSecret secret, long slotLsn, long until) {
        this.watcher = watcher;
        this.decoder = new RelationDecoder(source, watcher, store, secret);
        this.versionCheck = new PreviousVersionCheck(watcher, store, this::upcomingKeys);
        this.families = new TableFamilies(new AuthorTrigger(source));
        this.store = store;
        this.until = until;
        position = store.position();
        lastReplayed = position.last().lsn() < slotLsn ? position.last() : Position.NO_TRANSACTION;
        recognised = slotLsn == position.lsn() && position.partial() == null;
    }

    /** Returns the position after the last complete transaction, with the store's current state. */
    public Position position() {
        return position.with(store.state());
    }

    /**
     * Returns whether the stream is known to continue the history that the ledger has. Until then, no LSN may be
     * confirmed to the slot.
     */
    public boolean isRecognised() {
        return recognised;
    }

    public boolean isBetweenTransactions() {
        return recognised && transaction == null;
    }

    public boolean isDone() {
        return isBetweenTransactions() && position.lsn() >= until;
    }

    /** Applies the next message, or appends it to the spool. Returns false if none arrived within {@code millis}. */
    public boolean advance(ChangeStream stream, long millis) throws IOException, SQLException {
        if (spooling) {
            LogMessage next = stream.poll(millis);
            if (next != null) {
                Objects.requireNonNull(transaction).preview(next);
                Objects.requireNonNull(spool).add(next::writeTo);
                spooling = !(next instanceof LogMessage.Commit);
            }
            return next != null;
        }
        if (readAhead.isEmpty()) {
            long weight = 0;
            for (LogMessage next = poll(stream, millis); next != null; next = poll(stream, 0)) {
                readAhead.add(next);
                weight += next.weight();
                // Poll only while a message is available, so that no stream failure is thrown before the buffered
                // messages are applied. A repair drops the slot after such a failure, and their changes would be lost.
                boolean more = spool != null || stream.hasMessage();
                if (!more || readAhead.size() == AHEAD_MESSAGES_MAX || weight > AHEAD_WEIGHT_MAX) {
                    break;
                }
            }
        }
        LogMessage message = readAhead.poll();
        if (message != null) {
            accept(message);
        }
        return message != null;
    }

    private @Nullable LogMessage poll(ChangeStream stream, long millis) throws IOException, SQLException {
        if (spool == null) {
            return stream.poll(millis);
        }
        LogMessage next = LogMessage.readFrom(spool.next());
        if (spool.isEmpty()) {
            spool.close();
            spool = null;
        }
        return next;
    }

    private void preview(SourceTransaction begun) throws SQLException {
        families.forgetOld();
        for (LogMessage next : readAhead) {
            if (next instanceof LogMessage.Commit) {
                return;
            }
            begun.preview(next);
        }
        assert spool == null : "a spool ends with its transaction";
        spool = new Spool(Path.of(System.getProperty("java.io.tmpdir")));
        spooling = true;
    }

    @Override
    public void close() throws IOException {
        if (spool != null) {
            spool.close();
        }
    }

    private void accept(LogMessage message) throws IOException, SQLException {
        if (message instanceof LogMessage.Begin next) {
            begin = next;
            recognised |= position.partial() != null && next.equals(position.last());
            reach(next.lsn());
            transaction = recognised && next.lsn() < until
                    ? new SourceTransaction(next, position, versionCheck, families)
                    : null;
            if (transaction != null) {
                preview(transaction);
            }
        } else if (message instanceof LogMessage.Keepalive keepalive) {
            begin = Position.NO_TRANSACTION;
            reach(keepalive.lsn());
        } else if (message instanceof LogMessage.Relation relation) {
            decoder.define(relation);
        } else if (message instanceof LogMessage.Type type) {
            decoder.define(type);
        } else if (message instanceof LogMessage.Change change) {
            TableName table = nextChange(change.relation());
            if (table == null) {
                decoder.pass(change.relation());
            } else {
                Objects.requireNonNull(transaction).apply(decoder.targetOf(table, change), change);
            }
        } else if (message instanceof LogMessage.Truncate truncate) {
            decoder.passTruncation();
            for (long relation : truncate.relations()) {
                TableName table = nextChange(relation);
                if (table != null) {
                    Objects.requireNonNull(transaction).truncate(table);
                }
            }
        } else if (transaction != null && message instanceof LogMessage.Context context) {
            transaction.describe(context);
        } else if (transaction != null && message instanceof LogMessage.Commit commit) {
            position = transaction.commit(commit.endLsn());
            transaction = null;
        }
    }

    private void reach(long lsn) {
        boolean partial = position.partial() != null;
        if (!recognised && lsn >= position.lsn() + (partial ? 1 : 0)) {
            if (partial || !lastReplayed.equals(position.last())) {
                throw FollowException.lostLog("PostgreSQL was restored: before " + Source.lsnText(position.lsn())
                        + ", its log has other transactions than the ledger");
            }
            recognised = true;
        }
        position = position.advancedTo(Math.min(lsn, until));
    }

    /**
     * Counts a change, and returns the ledger table that receives it. It first waits until the table's definition has
     * been read in a snapshot that includes the change. Returns null if the ledger already has the change, or the table
     * is not captured. Those changes are counted too, so that a position inside a transaction stays valid when the set
     * of captured tables changes.
     */
    private @Nullable TableName nextChange(long relation) throws IOException, SQLException {
        if (transaction == null) {
            lastReplayed = begin;
            return null;
        }
        TableName table = transaction.nextChange() ? watcher.nameOf(relation) : null;
        if (table != null) {
            watcher.awaitVisible(table, begin.xid(), this::upcomingTables);
            transaction.findUser(relation);
        }
        return table;
    }

    private Stream<LogMessage.Change> upcomingChanges() {
        return readAhead.stream().filter(LogMessage.Change.class::isInstance).map(LogMessage.Change.class::cast);
    }

    private Stream<TableName> upcomingTables() {
        return upcomingChanges()
                .map(change -> watcher.nameOf(change.relation()))
                .filter(Objects::nonNull);
    }

    /**
     * Predicts the keys whose records the buffered changes will need, for prefetching. A wrong guess only wastes a
     * read.
     */
    private Stream<RowKey> upcomingKeys() {
        return upcomingChanges().mapMulti((change, keys) -> {
            RelationDecoder.Target target = decoder.lastTarget(change.relation());
            RowFormat format = target == null ? null : target.format();
            if (target != null && format != null) {
                boolean events = store.state().table(target.name()).events();
                boolean insertNeedsRecord = change.before().isEmpty()
                        && ((events && !store.assumesNewEventKeys()) || watcher.freshness(target.name()) != null);
                List<Cell> row = insertNeedsRecord ? change.after() : events ? List.of() : change.before();
                if (row.size() == format.width()) {
                    keys.accept(new RowKey(target.name(), format.key(row)));
                }
            }
        });
    }
}
