package io.blockdb.cli.backend;

import io.blockdb.base.TableName;
import io.blockdb.client.Table;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Hold;
import io.blockdb.db.Query;
import io.blockdb.db.TableRules;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Cut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The database as an open transaction sees it. Gets and scans go through the transaction. Histories, changes and table
 * definitions come from an ordinary snapshot, without the uncommitted writes.
 */
record TransactionSnapshot(StoreSnapshot outside, Tx transaction) implements StoreSnapshot {
    @Override
    public Cut cut() throws IOException {
        return outside.cut();
    }

    @Override
    public long entries() throws IOException {
        return outside.entries();
    }

    @Override
    public @Nullable Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException {
        return transaction.get(table, key, detail);
    }

    @Override
    public ScanCursor scan(StoreScan scan) throws IOException {
        if (scan.reverse()) {
            throw new NotAllowedException("keys cannot be listed in reverse while a transaction is open");
        }
        return transaction.scan(scan.table(), scan.range(), scan.detail());
    }

    @Override
    public SearchResultPage find(Query query, EntryDetail detail, Runnable cancellationCheck) throws IOException {
        throw new NotAllowedException("a transaction cannot search by content: commit it first, or use scan");
    }

    @Override
    public History history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        return outside.history(table, key, from, countMax, bytesMax);
    }

    @Override
    public List<Table> tables(boolean sizes) throws IOException {
        return outside.tables(sizes);
    }

    @Override
    public TableRules rules() throws IOException {
        return outside.rules();
    }

    @Override
    public List<Hold> holds() throws IOException {
        return outside.holds();
    }

    @Override
    public DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> named) throws IOException {
        return outside.diff(from, query, named);
    }

    @Override
    public ActivityResult activity(ActivityRequest request, Predicate<String> named) throws IOException {
        return outside.activity(request, named);
    }
}
