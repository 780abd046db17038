package io.blockdb.db.index;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A limit on the memory of memtables that several databases share. When the active memtables fill half of it, a database that uses its
 * fair part or more freezes its memtable early. When all of it is used, a database waits for its own flushes before it takes more.
 *
 * <p>Threading: any thread.
 */
public final class MemtableMemory {
    private final long bytesMax;
    private final AtomicLong used = new AtomicLong();
    private final AtomicInteger databases = new AtomicInteger();

    private final FieldIndexMemory fields;

    public MemtableMemory(long bytesMax) {
        this.bytesMax = bytesMax;
        this.fields = new FieldIndexMemory(bytesMax);
    }

    /** The part that the indexes of fields take. */
    FieldIndexMemory fields() {
        return fields;
    }

    /** Begins to count the memory of a database. */
    Usage use() {
        databases.incrementAndGet();
        return new Usage();
    }

    /** The memory that one database uses. */
    final class Usage {
        private long bytes;
        private boolean ended;

        /** Sets how much the database uses now. */
        synchronized void set(long now) {
            if (!ended) {
                used.addAndGet(now - bytes);
                bytes = now;
            }
        }

        /** Whether an active memtable of a size should be flushed to leave room for other databases. */
        boolean isTooLarge(long active) {
            return used.get() + fields.used() >= bytesMax / 2 && active >= bytesMax / 2 / Math.max(1, databases.get());
        }

        /** Whether the databases together use more than the limit. */
        boolean isExceeded() {
            return used.get() + fields.used() > bytesMax;
        }

        /** The part of the limit that the databases use together. */
        double fill() {
            return (double) (used.get() + fields.used()) / bytesMax;
        }

        /** Ends the count. */
        synchronized void end() {
            if (!ended) {
                set(0);
                ended = true;
                databases.decrementAndGet();
            }
        }
    }
}
