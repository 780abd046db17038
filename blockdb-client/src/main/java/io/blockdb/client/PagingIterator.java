package io.blockdb.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a paginated result, and fetches the next page when the previous one is exhausted.
 *
 * <p>Not thread-safe.
 */
final class PagingIterator<T> implements Iterator<T> {
    private final Function<@Nullable String, Page<T>> pages;
    private final Deque<T> items = new ArrayDeque<>();
    private @Nullable String cursor;
    private boolean begun;

    /**
     * Creates an iterator that has not fetched anything yet.
     *
     * @param pages fetches the page for a cursor, or the first page for null
     */
    PagingIterator(Function<@Nullable String, Page<T>> pages) {
        this.pages = pages;
    }

    @Override
    public boolean hasNext() {
        while (items.isEmpty() && (!begun || cursor != null)) {
            Page<T> page = pages.apply(cursor);
            if (begun && page.cursor() != null && page.cursor().equals(cursor)) {
                throw new MalformedAnswerException(
                        "the listing makes no progress: the server returned the same cursor again");
            }
            begun = true;
            cursor = page.cursor();
            items.addAll(page.items());
        }
        return !items.isEmpty();
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return items.remove();
    }
}
