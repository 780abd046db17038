package io.blockdb.cli.backend.remote;

import io.blockdb.client.wire.PagedQuery;
import io.blockdb.service.Entry;
import io.blockdb.service.ScanCursor;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the entries of a paginated server response. Only one page is kept in memory.
 *
 * <p>Threading: not thread-safe.
 */
public final class PagedEntries implements ScanCursor {
    private final Pages pages;
    private List<Entry> page = List.of();
    private int next;
    private boolean begun;
    private @Nullable String cursor;

    /** Fetches pages of entries from the server. */
    @FunctionalInterface
    public interface Pages {
        /** Fetches the page that a pagination cursor identifies, or the first page if the cursor is null. */
        PagedQuery.Page fetch(@Nullable String cursor) throws IOException;
    }

    /** Creates a cursor that is positioned before the first entry. Nothing is fetched yet. */
    public PagedEntries(Pages pages) {
        this.pages = pages;
    }

    @Override
    public boolean next() throws IOException {
        while (next == page.size()) {
            if (begun && cursor == null) {
                return false;
            }
            PagedQuery.Page fetched = pages.fetch(cursor);
            if (begun && Objects.equals(cursor, fetched.cursor())) {
                throw new IOException("the listing makes no progress: the server returned the same cursor again");
            }
            begun = true;
            page = fetched.entries();
            next = 0;
            cursor = fetched.cursor();
        }
        next++;
        return true;
    }

    @Override
    public byte[] key() {
        return entry().revision().key();
    }

    @Override
    public long sequence() {
        return entry().revision().sequence();
    }

    @Override
    public Entry entry() {
        return page.get(next - 1);
    }

    @Override
    public void close() {}
}
