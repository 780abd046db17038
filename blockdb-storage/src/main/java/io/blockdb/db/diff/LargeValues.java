package io.blockdb.db.diff;

import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RecordChange.Value;
import io.blockdb.db.Revision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds the large values that {@link DiffExecution} has omitted from a page. Loading them last lets the pages of many
 * shards be merged in little memory.
 */
public final class LargeValues {
    private static final int PAGE_BYTES_MIN = 512 << 10;
    private static final int BYTES_OF_RECORD = 512;
    private static final int BYTES_OF_OBJECT = 64;

    /** Reads the revision of a key that a {@link Value} describes, including its bytes. */
    public interface Loader {
        Revision load(byte[] key, Value value) throws IOException;
    }

    private LargeValues() {}

    /**
     * Returns a page with its omitted values loaded. If that makes it too large, it is cut short, and the next page
     * begins at the first dropped change.
     */
    public static DiffPage load(DiffPage page, DiffQuery query, Loader loader) throws IOException {
        List<RecordChange> loaded = new ArrayList<>();
        long bytes = 0;
        for (RecordChange change : page.changes()) {
            byte[] key = change.key();
            if (bytes >= 2 * pageBytes(query) || loaded.size() == query.limit()) {
                return new DiffPage(loaded, page.totals(), key, page.examined());
            }
            RecordChange whole = query.output() != DiffQuery.Content.VALUES
                    ? change
                    : new RecordChange(
                            key,
                            change.kind(),
                            load(key, change.before(), loader),
                            load(key, change.after(), loader),
                            load(key, change.previous(), loader),
                            change.events(),
                            change.eventCount(),
                            change.baseSequence());
            loaded.add(whole);
            bytes += size(whole);
        }
        return new DiffPage(loaded, page.totals(), page.next(), page.examined());
    }

    private static @Nullable Value load(byte[] key, @Nullable Value value, Loader loader) throws IOException {
        if (value == null || value.bytes() != null || value.erasureSequence() >= 0) {
            return value;
        }
        Revision read = loader.load(key, value);
        return new Value(
                value.sequence(),
                value.height(),
                value.timestamp(),
                value.author(),
                value.expiresAt(),
                read.erasureSequence(),
                value.length(),
                read.value());
    }

    /**
     * Returns the size in bytes at which a page without its large values ends. Large pages are worthwhile, because each
     * page may read the whole period again.
     */
    static long pageBytes(DiffQuery query) {
        return Math.max(PAGE_BYTES_MIN, (long) BYTES_OF_RECORD * query.limit());
    }

    /** Returns the approximate heap size of a change, in bytes. */
    static long size(RecordChange change) {
        long bytes = change.key().length;
        for (Value value : change.values()) {
            bytes += BYTES_OF_OBJECT + (value.bytes() == null ? 0 : value.length());
        }
        for (RecordChange.Event event : change.events()) {
            bytes += BYTES_OF_OBJECT + event.author().length();
        }
        return bytes;
    }
}
