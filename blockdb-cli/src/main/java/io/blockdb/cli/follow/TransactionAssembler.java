package io.blockdb.cli.follow;

import java.io.IOException;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Applies the messages of a slot from a position up to an LSN.
 *
 * <p>A slot that is behind the position first repeats transactions. The last of these must be the one that the position
 * names. That finds a source which was restored with its slot, and whose log has since grown beyond the position.
 */
final class TransactionAssembler {

    private final List<SourceTable> tables;
    private final TypeConverters types;
    private final RowStore store;
    private final long until;
    private final Map<Long, Target> targets = new HashMap<>();
    private Position position;
    private LogMessage.Begin begin = Position.NO_TRANSACTION;
    private LogMessage.Begin lastRepeated;
    private boolean recognised;
    private boolean unknownRelation;

    /** Null between transactions, and in a repeated one. */
    private @Nullable SourceTransaction transaction;

    /** @param format null if the rows in the log have another key than the records */
    private record Target(SourceTable table, @Nullable RowFormat format, boolean keysMayRepeat) {}

    /** @param slotLsn where the slot begins */
    TransactionAssembler(
            Source source, List<SourceTable> tables, RowStore store, Position position, long slotLsn, long until) {
        this.tables = tables;
        this.types = new TypeConverters(source);
        this.store = store;
        this.position = position;
        this.until = until;
        lastRepeated = position.last().lsn() < slotLsn ? position.last() : Position.NO_TRANSACTION;
        recognised = slotLsn == position.lsn() && position.partial() == null;
    }

    /** The position after the last whole transaction. */
    Position position() {
        return position;
    }

    /** Whether the log is known to continue the ledger. Until then, nothing may be confirmed. */
    boolean isRecognised() {
        return recognised;
    }

    boolean isBetweenTransactions() {
        return recognised && transaction == null;
    }

    /** When the transaction that is being applied was committed, in microseconds; 0 if the log has none at this place. */
    long pendingSince() {
        return begin.micros();
    }

    boolean isDone() {
        return isBetweenTransactions() && position.lsn() >= until;
    }

    void accept(LogMessage message) throws IOException, SQLException {
        if (message instanceof LogMessage.Begin next) {
            begin = next;
            recognised |= position.partial() != null && next.equals(position.last());
            reach(next.lsn());
            transaction = recognised && next.lsn() < until ? new SourceTransaction(next, position, store) : null;
        } else if (message instanceof LogMessage.Keepalive keepalive) {
            begin = Position.NO_TRANSACTION;
            reach(keepalive.lsn());
        } else if (message instanceof LogMessage.Relation relation) {
            define(relation);
        } else if (transaction != null) {
            apply(message, transaction);
        } else if (message instanceof LogMessage.Change || message instanceof LogMessage.Truncate) {
            lastRepeated = begin;
            unknownRelation = false;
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

    private void apply(LogMessage message, SourceTransaction open) throws IOException {
        if (message instanceof LogMessage.Change change) {
            Target target = targets.get(change.relation());
            if (open.nextChange() && target != null) {
                if (unknownRelation && target.table().partitioned()) {
                    // The partition may be gone again before a fingerprint shows it.
                    open.requestComparison(target.table().name(), FollowState.Status.CHANGED);
                }
                RowFormat format = target.format();
                if (format == null) {
                    open.skip(target.table().name());
                } else {
                    open.apply(target.table(), format, target.keysMayRepeat(), change);
                }
            }
            unknownRelation = false;
        } else if (message instanceof LogMessage.Truncate truncate) {
            for (long relation : truncate.relations()) {
                Target target = targets.get(relation);
                if (open.nextChange() && target != null) {
                    open.truncate(target.table().name());
                }
            }
        } else if (message instanceof LogMessage.Context context) {
            open.describe(context.text());
        } else if (message instanceof LogMessage.Commit commit) {
            position = open.commit(position, commit.endLsn());
            transaction = null;
        }
    }

    private void define(LogMessage.Relation relation) throws SQLException {
        unknownRelation |= tables.stream().noneMatch(table -> table.members().contains(relation.oid()));
        SourceTable table = tables.stream()
                .filter(each -> each.oid() == relation.oid())
                .findAny()
                .or(() -> tables.stream()
                        .filter(each -> each.name().toString().equals(relation.name()))
                        .findAny())
                .orElse(null);
        if (table == null) {
            targets.remove(relation.oid());
            return;
        }
        KeyDefinition key = position.state().table(table.name()).key();

        targets.put(
                relation.oid(),
                new Target(
                        table,
                        key.fits(relation) ? new RowFormat(relation.columns(), key.columns(), types) : null,
                        table.deferrable() && relation.fullIdentity()));
    }
}
