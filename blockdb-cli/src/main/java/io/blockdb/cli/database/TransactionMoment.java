package io.blockdb.cli.database;

import io.blockdb.base.TableName;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The database as an open transaction sees it. Histories and tables are those outside of it.
 *
 * <p>Threading: one thread at a time.
 */
final class TransactionMoment implements Moment {
    private static final int KEYS_BETWEEN_CALLS = 1000;

    private final Moment outside;
    private final OpenTransaction transaction;

    TransactionMoment(Moment outside, OpenTransaction transaction) {
        this.outside = outside;
        this.transaction = transaction;
    }

    @Override
    public long height() throws IOException {
        return outside.height();
    }

    @Override
    public @Nullable String cut() throws IOException {
        return outside.cut();
    }

    @Override
    public long sequence() throws IOException {
        return outside.sequence();
    }

    @Override
    public @Nullable Found find(TableName table, byte[] key, boolean withPlace) throws IOException {
        Revision revision = transaction.find(table, key);
        if (revision == null) {
            return null;
        }
        Found stored = withPlace && revision.sequence() >= 0 ? outside.find(table, key, true) : null;
        return stored != null && stored.revision().sequence() == revision.sequence()
                ? stored
                : new Found(revision, null);
    }

    @Override
    public List<@Nullable Revision> findAll(TableName table, List<byte[]> keys) throws IOException {
        List<@Nullable Revision> all = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            all.add(transaction.find(table, key));
        }
        return all;
    }

    @Override
    public List<Found> history(TableName table, byte[] key, boolean withPlaces) throws IOException {
        return outside.history(table, key, withPlaces);
    }

    @Override
    public Entries entries(TableName table, KeyRange range, boolean reverse) throws IOException {
        if (reverse) {
            throw new NotAllowedException("keys cannot be listed in reverse while a transaction is open");
        }
        return transaction.entries(table, range);
    }

    @Override
    public Entries keys(TableName table, KeyRange range, boolean reverse) throws IOException {
        return entries(table, range, reverse);
    }

    @Override
    public long count(TableName table, KeyRange range, Runnable goingOn) throws IOException {
        long count = 0;
        try (Entries entries = transaction.entries(table, range)) {
            while (entries.next()) {
                count++;
                if (count % KEYS_BETWEEN_CALLS == 0) {
                    goingOn.run();
                }
            }
        }
        return count;
    }

    @Override
    public FoundEntries search(Query query, boolean keysOnly, Runnable goingOn) throws IOException {
        throw searchRefused();
    }

    @Override
    public Hits count(Query query, Runnable goingOn) throws IOException {
        throw searchRefused();
    }

    private static NotAllowedException searchRefused() {
        return new NotAllowedException("a transaction cannot search by content: commit it first, or use scan");
    }

    @Override
    public List<TableInfo> tables() throws IOException {
        return outside.tables();
    }

    @Override
    public Moment withExpired() {
        return outside.withExpired();
    }
}
