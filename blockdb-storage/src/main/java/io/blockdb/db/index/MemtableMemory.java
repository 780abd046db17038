package io.blockdb.db.index;

import io.blockdb.memory.HeapBudget;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A memory budget for the memtables of several databases together, like the write buffer manager of RocksDB.
 *
 * <p>The fair share of a writable database is half of the budget, divided by the number of such databases. Once half of
 * the budget is in use, every active memtable above the fair share is frozen, and so flushed. That includes those of
 * idle databases, which would otherwise keep their memory for ever. Above the whole budget, a database with frozen
 * memtables stalls until its own flushes finish. No database waits for another.
 *
 * <p>Read-only databases cannot flush. Their memtables are counted, so that the writable ones take less.
 *
 * <p>Threading: thread-safe.
 */
public final class MemtableMemory {
    /** The memtable budget of all databases in this JVM that were opened without a {@code Resources}. */
    public static final MemtableMemory PROCESS = new MemtableMemory(HeapBudget.PROCESS.memtables(), false);

    private final long bytesMax;
    private final AtomicLong used = new AtomicLong();
    private final List<Writer> writers = new CopyOnWriteArrayList<>();
    private final FieldIndexMemory.Totals fieldTotals;

    /**
     * The secondary-index budget that the databases of one {@code Resources} share. Null in {@link #PROCESS}, where
     * each database has its own, because unrelated databases must not wait for each other's buffers.
     */
    private final @Nullable FieldIndexMemory commonFields;

    /** The budget's handle on the active memtable of a writable database. */
    interface Writer {
        long activeBytes();

        /**
         * Freezes the active memtable without blocking. Does nothing while another thread is committing, because that
         * thread checks the budget itself.
         */
        void tryFreeze();
    }

    /** Creates the budget of one {@code Resources}, with its size in bytes. */
    public MemtableMemory(long bytesMax) {
        this(bytesMax, true);
    }

    private MemtableMemory(long bytesMax, boolean sharesBuffers) {
        this.bytesMax = bytesMax;
        this.fieldTotals = new FieldIndexMemory.Totals(Math.min(bytesMax, HeapBudget.PROCESS.memtables()));
        this.commonFields = sharesBuffers ? new FieldIndexMemory(fieldTotals, bytesMax) : null;
    }

    /**
     * Registers a database, and returns its account.
     *
     * @param ownBytesMax the bytes that the database's options allow for all its memtables
     * @param writer the handle on its active memtable; null if the database is read-only
     */
    Usage use(long ownBytesMax, @Nullable Writer writer) {
        if (writer != null) {
            writers.add(writer);
        }
        return new Usage(writer, commonFields != null ? commonFields : new FieldIndexMemory(fieldTotals, ownBytesMax));
    }

    private long allBytes() {
        return used.get() + fieldTotals.used();
    }

    /** One database's account in the budget. */
    final class Usage {
        private final @Nullable Writer writer;
        private final FieldIndexMemory fields;
        private long bytes;
        private boolean ended;

        private Usage(@Nullable Writer writer, FieldIndexMemory fields) {
            this.writer = writer;
            this.fields = fields;
        }

        /** Returns the memory budget of the database's secondary indexes. */
        FieldIndexMemory fields() {
            return fields;
        }

        /**
         * Registers a listener that is called whenever the memory share of each secondary index may have shrunk, until
         * {@link #end}.
         */
        void onFieldMemoryShrunk(Runnable listener) {
            fieldTotals.listeners.put(this, listener);
        }

        /** Sets the bytes that the database's memtables now use. */
        synchronized void set(long now) {
            if (!ended) {
                used.addAndGet(now - bytes);
                bytes = now;
            }
        }

        /**
         * If half of the budget is in use, freezes the active memtables of all databases that exceed their fair share.
         */
        void reclaim() {
            if (allBytes() >= bytesMax / 2) {
                long fairShare = bytesMax / 2 / Math.max(1, writers.size());
                for (Writer each : writers) {
                    if (each.activeBytes() >= fairShare) {
                        each.tryFreeze();
                    }
                }
            }
        }

        /** Returns whether all databases together use more than the budget. */
        boolean isExceeded() {
            return allBytes() > bytesMax;
        }

        /** Returns the fraction of the budget that all databases together use. It can exceed 1. */
        double fill() {
            return (double) allBytes() / bytesMax;
        }

        /** Unregisters the database, and returns its bytes to the budget. */
        synchronized void end() {
            set(0);
            ended = true;
            writers.remove(writer);
            fieldTotals.listeners.remove(this);
        }
    }
}
