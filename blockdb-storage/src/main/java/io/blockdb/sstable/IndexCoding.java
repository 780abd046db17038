package io.blockdb.sstable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.codec.Dictionary;
import io.blockdb.codec.DictionaryEncoder;
import io.blockdb.codec.DictionaryTrainer;
import io.blockdb.codec.HexKeys;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the flushes and compactions of one primary index share when they code values and pages: a rate limit for
 * training, and the count of failures. It holds no dictionaries, which are always taken from the SSTables.
 *
 * <p>Training takes about as long as flushing 20,000 entries. A token bucket, whose clock is the number of entries
 * written, keeps it to a small part of the work, however many tables there are and however fast their values change.
 *
 * <p>Threading: thread-safe.
 */
public final class IndexCoding {
    private static final Logger LOG = LoggerFactory.getLogger(IndexCoding.class);

    private static final long ENTRIES_PER_TRAINING = 100_000;
    private static final int TRAININGS_AT_ONCE = 8;

    /** The number of entries that a table waits after a training that gained nothing, so that others get their turn. */
    private static final long ENTRIES_BEFORE_RETRY = 20 * ENTRIES_PER_TRAINING;

    /** Held during a training, so that its memory is needed only once, however many databases the process has. */
    private static final Object TRAINING = new Object();

    /** Finds the SSTables in which a table's newest dictionaries are. */
    @FunctionalInterface
    public interface NewestFiles {
        /** Passes each such file to the visitor, and keeps it open during that call. */
        void visit(TableName table, Visitor visitor) throws IOException;
    }

    /** Receives an open SSTable. */
    @FunctionalInterface
    public interface Visitor {
        void accept(Sstable file) throws IOException;
    }

    /** The calls into the encoders, whose results are never trusted. Tests override them with faulty ones. */
    static class Encoders {
        Dictionary train(List<byte[]> samples) throws CorruptionException {
            return DictionaryTrainer.train(samples);
        }

        int encode(DictionaryEncoder encoder, byte[] value, int from, int end, byte[] out) {
            return encoder.encode(value, from, end, out, 0);
        }

        int pack(byte[] page, int length, int prefixLength, byte[] out) {
            return HexKeys.pack(page, length, prefixLength, out);
        }
    }

    final Encoders encoders;
    private final AtomicLong failures = new AtomicLong();

    @GuardedBy("this")
    private long clock;

    /** The tokens in the bucket, in entries. */
    @GuardedBy("this")
    private long credit = TRAININGS_AT_ONCE * ENTRIES_PER_TRAINING;

    /** The {@link #clock} until which a table is not trained again. The rate limit bounds the size of this map. */
    @GuardedBy("this")
    private final Map<TableName, Long> postponed = new HashMap<>();

    public IndexCoding() {
        this(new Encoders());
    }

    IndexCoding(Encoders encoders) {
        this.encoders = encoders;
    }

    /** Creates the coder for a flush or compaction that writes this many entries. */
    public synchronized SstableCoder newCoder(long entries, NewestFiles files) {
        clock += entries;
        credit = Math.min(credit + entries, TRAININGS_AT_ONCE * ENTRIES_PER_TRAINING);
        long now = clock;
        postponed.values().removeIf(until -> until <= now);
        return new SstableCoder(this, entries, files);
    }

    /** Returns whether a dictionary may be trained for a table now, and if so charges the training. */
    synchronized boolean admitTraining(TableName table) {
        if (credit < ENTRIES_PER_TRAINING || postponed.containsKey(table)) {
            return false;
        }
        credit -= ENTRIES_PER_TRAINING;
        return true;
    }

    /** Trains a dictionary, after any other training in this process has ended. */
    Dictionary train(List<byte[]> samples) throws CorruptionException {
        synchronized (TRAINING) {
            return encoders.train(samples);
        }
    }

    /** Records that a training has not given a table a better dictionary. */
    synchronized void postponeTraining(TableName table) {
        postponed.put(table, clock + ENTRIES_BEFORE_RETRY);
    }

    /** Counts a failure, after which the data is stored as it would be without coding. Logs only the first. */
    void failed(String what, @Nullable Throwable cause) {
        if (failures.getAndIncrement() == 0) {
            LOG.warn("{}. No data is affected, but the index may be larger. Please report this", what, cause);
        }
    }

    /** Returns the number of failed trainings, and of values and pages that did not decode to their original. */
    public long failures() {
        return failures.get();
    }
}
