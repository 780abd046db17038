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
 * Applies the messages of a slot from a position up to an LSN.
 *
 * <p>A slot that is behind the position first repeats transactions. The last of these must be the one that the position
 * names. That finds a source which was restored with its slot, and whose log has since grown beyond the position.
 *
 * <p>It takes messages from the stream before it needs them. One reading of the definitions, and one request for
 * records, then serve many transactions.
 *
 * <p>The last message of a transaction may change its author, and an author can never be corrected. So each transaction
 * is read to its commit before any of it is applied.
 */
public final class TransactionAssembler implements Closeable {

    private static final int AHEAD_MESSAGES_MAX = 4_000;
    private static final int AHEAD_WEIGHT_MAX = 1 << 20;

    private final MigrationWatcher watcher;
    private final RelationDecoder decoder;
    private final PreviousVersionCheck judge;
    private final TableFamilies families;
    private final RowStore store;
    private final long until;
    private final Deque<LogMessage> ahead = new ArrayDeque<>();

    /** The rest of a transaction whose commit was not among the messages ahead. Null if nothing waits there. */
    private @Nullable Spool spool;

    /** Whether the spool still lacks the commit. */
    private boolean spooling;

    /** Its state may be outdated. The store has the present one. */
    private Position position;

    private LogMessage.Begin begin = Position.NO_TRANSACTION;
    private LogMessage.Begin lastRepeated;
    private boolean recognised;

    /** Null between transactions, and in a repeated one. */
    private @Nullable SourceTransaction transaction;

    /**
     * Begins at the position of the store.
     *
     * @param watcher has read all definitions
     * @param slotLsn where the slot begins
     */
    public TransactionAssembler(
            Source source, MigrationWatcher watcher, RowStore store, HashSecret secret, long slotLsn, long until) {
        this.watcher = watcher;
        this.decoder = new RelationDecoder(source, watcher, store, secret);
        this.judge = new PreviousVersionCheck(watcher, store, this::upcomingKeys);
        this.families = new TableFamilies(new AuthorTrigger(source));
        this.store = store;
        this.until = until;
        position = store.position();
        lastRepeated = position.last().lsn() < slotLsn ? position.last() : Position.NO_TRANSACTION;
        recognised = slotLsn == position.lsn() && position.partial() == null;
    }

    /** The position after the last whole transaction. */
    public Position position() {
        return position.with(store.state());
    }

    /** Whether the log is known to continue the ledger. Until then, nothing may be confirmed. */
    public boolean isRecognised() {
        return recognised;
    }

    public boolean isBetweenTransactions() {
        return recognised && transaction == null;
    }

    public boolean isDone() {
        return isBetweenTransactions() && position.lsn() >= until;
    }

    /** Applies the next message, or puts it into the spool. Returns false if none has come in this time. */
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
        if (ahead.isEmpty()) {
            long weight = 0;
            for (LogMessage next = poll(stream, millis); next != null; next = poll(stream, 0)) {
                ahead.add(next);
                weight += next.weight();
                // A failure must wait until these are applied, because a repair then gives up the slot.
                boolean more = spool != null || stream.hasMessage();
                if (!more || ahead.size() == AHEAD_MESSAGES_MAX || weight > AHEAD_WEIGHT_MAX) {
                    break;
                }
            }
        }
        LogMessage message = ahead.poll();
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
        for (LogMessage next : ahead) {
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
            transaction =
                    recognised && next.lsn() < until ? new SourceTransaction(next, position, judge, families) : null;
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
            if (partial || !lastRepeated.equals(position.last())) {
                throw FollowException.lostLog("PostgreSQL was restored: before " + Source.lsnText(position.lsn())
                        + ", its log has other transactions than the ledger");
            }
            recognised = true;
        }
        position = position.advancedTo(Math.min(lsn, until));
    }

    /**
     * Counts a change, and returns its table once the definition is from after it. Returns null if the ledger has the
     * change, or does not follow the table. All changes are counted, because a partial position must mean the same with
     * other tables.
     */
    private @Nullable TableName nextChange(long relation) throws IOException, SQLException {
        if (transaction == null) {
            lastRepeated = begin;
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
        return ahead.stream().filter(LogMessage.Change.class::isInstance).map(LogMessage.Change.class::cast);
    }

    private Stream<TableName> upcomingTables() {
        return upcomingChanges()
                .map(change -> watcher.nameOf(change.relation()))
                .filter(Objects::nonNull);
    }

    /** The keys whose records the next changes will need. A wrong guess only wastes a read. */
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
