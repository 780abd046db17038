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
 * Adds the values that a {@link DiffExecution} has left out. So the pages of many shards can be merged in little
 * memory.
 */
public final class LargeValues {
    private static final int PAGE_BYTES_MIN = 512 << 10;
    private static final int BYTES_OF_RECORD = 512;
    private static final int BYTES_OF_OBJECT = 64;

    /** Reads a revision with its value. */
    public interface Loader {
        Revision load(byte[] key, Value value) throws IOException;
    }

    private LargeValues() {}

    /** The page with its values. It ends early if it is larger than a page may be. */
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
     * A page without large values ends after this many bytes. Each page may read the period again, so long ones pay.
     */
    static long pageBytes(DiffQuery query) {
        return Math.max(PAGE_BYTES_MIN, (long) BYTES_OF_RECORD * query.limit());
    }

    /** About how much memory a change takes. */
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
