package io.blockdb.cli.remote;

import io.blockdb.base.TableName;
import io.blockdb.cli.database.FoundEntries;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a table, read page by page, all of the same moment. Only one page is kept in memory: at most 1,000
 * entries, or fewer if the values are large.
 *
 * <p>Threading: one thread at a time.
 */
final class ScanPages implements FoundEntries {
    static final int FIRST_PAGE = 100;
    private static final int PAGE_MAX = 1000;

    private final RemoteMoment moment;
    private final TableName table;
    private final Supplier<Call> listing;
    private final int firstPage;

    private List<Fields> page = List.of();
    private int next;
    private boolean begun;
    private @Nullable String cursor;
    private @Nullable Fields current;
    private long examined;
    private @Nullable String index;

    /** @param listing creates the request for the listing, which this extends by the page */
    ScanPages(RemoteMoment moment, TableName table, Supplier<Call> listing, int firstPage) {
        this.moment = moment;
        this.table = table;
        this.listing = listing;
        this.firstPage = Math.min(firstPage, PAGE_MAX);
    }

    @Override
    public boolean next() throws IOException {
        while (next == page.size()) {
            if (begun && cursor == null) {
                current = null;
                return false;
            }
            turn();
        }
        current = page.get(next);
        next++;
        return true;
    }

    private void turn() throws IOException {
        Fields answer = moment.database().page(call().with("limit", begun ? PAGE_MAX : firstPage), call());
        begun = true;
        page = answer.objects("entries");
        next = 0;
        cursor = answer.textOrNull("cursor");
        index = answer.textOrNull("index");
        examined += answer.number("examined", 0);
        moment.pin(answer);
    }

    private Call call() {
        return moment.here(listing.get(), table, cursor);
    }

    /** Creates the request for a range of keys. */
    static Call call(TableName table, KeyRange range, boolean expired) {
        return Call.get("/api/v1/scan")
                .with("table", table)
                .with("encoding", "base64")
                .with("from", range.from())
                .with("to", range.to())
                .with("expired", expired ? "true" : null);
    }

    private Fields current() {
        Fields entry = current;
        if (entry == null) {
            throw new IllegalStateException("at no key");
        }
        return entry;
    }

    @Override
    public byte[] key() throws IOException {
        return current().bytes("key");
    }

    @Override
    public long sequence() throws IOException {
        return current().number("sequence_number");
    }

    @Override
    public Revision revision() throws IOException {
        Fields entry = current();
        boolean erased = entry.has("erasure_sequence");
        return new Revision(
                table,
                entry.bytes("key"),
                entry.number("sequence_number"),
                erased ? Revision.State.ERASED : Revision.State.PRESENT,
                erased ? null : entry.bytes("value"),
                entry.number("expires_at", 0),
                entry.number("erasure_sequence", -1));
    }

    @Override
    public long examined() {
        return examined;
    }

    @Override
    public @Nullable String index() {
        return index;
    }

    @Override
    public void close() {
        page = List.of();
        current = null;
        begun = true;
        cursor = null;
        next = 0;
    }
}
