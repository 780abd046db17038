package io.blockdb.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Walks several listings, one after the other. The iterator of {@code Stream.flatMap} would load each of them whole.
 *
 * <p>Threading: one thread at a time.
 */
final class ConcatenatedIterator<T> implements Iterator<T> {
    private final Deque<Iterator<T>> parts;

    ConcatenatedIterator(List<Iterator<T>> parts) {
        this.parts = new ArrayDeque<>(parts);
    }

    @Override
    public boolean hasNext() {
        while (!parts.isEmpty() && !parts.element().hasNext()) {
            parts.remove();
        }
        return !parts.isEmpty();
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return parts.element().next();
    }
}
