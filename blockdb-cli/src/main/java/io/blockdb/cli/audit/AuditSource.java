package io.blockdb.cli.audit;

import io.blockdb.proof.Checkpoint;
import io.blockdb.text.CountFormat;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates what one kind of evidence shows about one ledger: the trusted checkpoints that the ledger extends, and
 * when they were anchored.
 *
 * <p>Threading: not thread-safe.
 */
final class AuditSource {
    /**
     * The places from which an audit gets checkpoints. {@code KEPT} stands for the auditor's own {@code --checkpoint}
     * files.
     */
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

    /** A checkpoint and the time at which an anchor accepted it. The time is null if the source provides none. */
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

        /**
         * Returns whether this checkpoint has the same size as the other but an earlier anchor time, which is stronger
         * evidence.
         */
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

    /** A mismatch between a block's timestamp ({@code dated}) and the time at which the block was anchored. */
    record TimeGap(long height, Instant dated, Instant anchored) {
        static TimeGap newer(@Nullable TimeGap known, TimeGap found) {
            return known == null || found.anchored.isAfter(known.anchored) ? found : known;
        }
    }

    /**
     * A summary of an earlier audit: when it ran, how many checkpoints it had verified, and the block count of the
     * largest.
     */
    record Remembered(Instant time, long checkpoints, long blocks) {}

    final Kind kind;

    long checkpoints;

    @Nullable
    DatedCheckpoint first;

    @Nullable
    DatedCheckpoint last;

    /**
     * The largest checkpoint that protects its blocks against rewriting, or null. A checkpoint in a bucket qualifies
     * only if its object lock lasts beyond {@code --min-lock}.
     */
    @Nullable
    DatedCheckpoint binding;

    @Nullable
    Instant lockedUntil;

    /**
     * The largest checkpoint whose anchor time was compared with block timestamps, or null. A checkpoint needs only one
     * trusted signer for that comparison, whatever the threshold.
     */
    @Nullable
    DatedCheckpoint dated;

    /** The timestamp of the newest block that {@link #dated} covers, or null if it was not read. */
    @Nullable
    Instant lastBlockTime;

    /** The most recent case of a block that was anchored later than {@code --max-age} allows, or null. */
    @Nullable
    TimeGap late;

    /** The most recent case of a block that is dated later than its anchor, or null. */
    @Nullable
    TimeGap ahead;

    @Nullable
    Remembered remembered;

    /**
     * Whether all evidence of this kind was read and compared. Only then is a missing checkpoint reported as a problem.
     */
    boolean complete = true;

    AuditSource(Kind kind) {
        this.kind = kind;
    }

    static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    /**
     * Returns the block count up to which an earlier audit has checked this evidence, or 0 if this audit starts from
     * the beginning.
     */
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

    /**
     * Records a checkpoint that protects its blocks against rewriting. It replaces {@link #binding} if it is larger, or
     * has the same size and was anchored earlier.
     *
     * @param until when the checkpoint's object lock expires; null if the checkpoint needs no lock
     */
    void bind(DatedCheckpoint found, @Nullable Instant until) {
        if (found.replacesLargest(binding)) {
            binding = found;
            lockedUntil = until;
        }
    }

    /** Returns a one-line summary for the text report, or an empty string if no checkpoint was counted. */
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
