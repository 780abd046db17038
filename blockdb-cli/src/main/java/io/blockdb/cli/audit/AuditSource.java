package io.blockdb.cli.audit;

import io.blockdb.proof.Checkpoint;
import io.blockdb.text.CountFormat;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one kind of evidence shows about one ledger: the trusted checkpoints that the ledger continues, and their times.
 *
 * <p>Threading: one thread at a time.
 */
final class AuditSource {
    /** The kinds of evidence. */
    enum Kind {
        BUCKET("bucket"),
        KEPT("kept checkpoints"),
        STAMPS("stamps"),
        WITNESSES("witnesses");

        private final String label;

        Kind(String label) {
            this.label = label;
        }

        @Override
        public String toString() {
            return label;
        }
    }

    /** A checkpoint, and when an anchor had it. Not every anchor knows a time. */
    record DatedCheckpoint(Checkpoint checkpoint, @Nullable Instant time) {
        long size() {
            return checkpoint.treeSize();
        }

        long height() {
            return size() - 1;
        }

        String when(String before, String after) {
            return time == null ? "" : before + seconds(time) + after;
        }

        /** Of two of one size the earlier one proves more. */
        private boolean isEarlierCopyOf(DatedCheckpoint other) {
            return size() == other.size() && time != null && other.time != null && time.isBefore(other.time);
        }

        private boolean replacesLargest(@Nullable DatedCheckpoint largest) {
            return largest == null || size() > largest.size() || isEarlierCopyOf(largest);
        }

        private Map<String, @Nullable Object> fields() {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("height", height());
            fields.put("time", time == null ? null : time.toString());
            return fields;
        }
    }

    /** A block whose own time does not fit the time of its anchor. */
    record TimeGap(long height, Instant dated, Instant anchored) {
        static TimeGap newer(@Nullable TimeGap known, TimeGap found) {
            return known == null || found.anchored.isAfter(known.anchored) ? found : known;
        }
    }

    /** What an earlier audit has checked. */
    record Remembered(Instant time, long checkpoints, long blocks) {}

    final Kind kind;

    long checkpoints;

    @Nullable
    DatedCheckpoint first;

    @Nullable
    DatedCheckpoint last;

    /** The largest checkpoint that protects its blocks. In a bucket that needs a lock. */
    @Nullable
    DatedCheckpoint binding;

    @Nullable
    Instant lockedUntil;

    /** The largest checkpoint that dates its blocks. For that, one trusted signer is enough. */
    @Nullable
    DatedCheckpoint dated;

    /** The time of the newest block of {@link #dated}, if it was read. */
    @Nullable
    Instant lastBlockTime;

    /** The newest anchor that came late, and the newest that covers a block from its future. */
    @Nullable
    TimeGap late;

    @Nullable
    TimeGap ahead;

    @Nullable
    Remembered remembered;

    /** Whether all of this evidence was read and compared. Only then does its absence mean something. */
    boolean complete = true;

    AuditSource(Kind kind) {
        this.kind = kind;
    }

    static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    /** The number of blocks up to which an earlier audit has read this evidence. */
    long rememberedBlocks() {
        return remembered == null ? 0 : remembered.blocks();
    }

    void date(DatedCheckpoint found) {
        if (found.replacesLargest(dated)) {
            dated = found;
        }
    }

    void count(DatedCheckpoint found) {
        checkpoints++;
        if (first == null || found.size() < first.size() || found.isEarlierCopyOf(first)) {
            first = found;
        }
        if (found.replacesLargest(last)) {
            last = found;
        }
    }

    /** @param until when its lock ends; null if it needs none */
    void bind(DatedCheckpoint found, @Nullable Instant until) {
        if (found.replacesLargest(binding)) {
            binding = found;
            lockedUntil = until;
        }
    }

    /** One line for people; empty without a checkpoint. */
    String summary() {
        if (first == null || last == null) {
            return "";
        }
        boolean locked = binding != null && binding.size() == last.size();
        return kind + ": " + CountFormat.format(checkpoints, "checkpoint") + " continued, "
                + (checkpoints == 1 ? "" : "from block " + first.height() + first.when(" at ", "") + " ")
                + "up to block " + last.height() + last.when(" at ", "")
                + (locked && lockedUntil != null ? ", locked until " + seconds(lockedUntil) : "");
    }

    Map<String, @Nullable Object> fields() {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("source", kind.toString());
        fields.put("checkpoints", checkpoints);
        fields.put("first", first == null ? null : first.fields());
        fields.put("last", last == null ? null : last.fields());
        fields.put("locked_until", lockedUntil == null ? null : lockedUntil.toString());
        fields.put("remembered_checkpoints", remembered == null ? 0L : remembered.checkpoints());
        return fields;
    }
}
