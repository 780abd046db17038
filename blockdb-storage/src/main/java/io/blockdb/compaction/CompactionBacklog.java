package io.blockdb.compaction;

import io.blockdb.manifest.IndexVersion;
import org.jspecify.annotations.Nullable;

/**
 * Measures how far compaction is behind, as a number that drives the write throttle. Writes are slowed from a backlog
 * of 0.5, and nearly stop at 1.
 *
 * <p>The backlog is the sum of a term for the number of level-0 files, and a term for the deeper level that most
 * exceeds its target size. The finished part of a running compaction counts as done. So the backlog falls smoothly
 * during a long compaction, and writers keep a steady rate.
 */
public final class CompactionBacklog {
    /** The backlog that level 1 or a deeper level contributes when it has twice its target size. */
    private static final double EXCESS_WEIGHT = 0.06;

    /**
     * The maximum backlog that level 1 and the deeper levels contribute. It is under 0.5, where throttling begins, so
     * these levels alone never slow writes, however far they exceed their target sizes.
     */
    private static final double DEEPER_MAX = 0.45;

    private CompactionBacklog() {}

    /** Returns the backlog that each level-0 file contributes. */
    public static double perFile(CompactionOptions options) {
        return 0.5 / options.level0Urgent();
    }

    /**
     * Computes the backlog of a version.
     *
     * @param running a compaction that is not applied to the version yet, or null
     * @param progress the finished fraction of that compaction, from 0 to 1
     */
    public static double of(
            CompactionOptions options, IndexVersion version, @Nullable Compaction running, double progress) {
        double files = version.level(0).size();
        double[] bytes = new double[IndexVersion.LEVELS];
        for (int level = 0; level < bytes.length; level++) {
            // Count the bytes of level 0 as part of level 1, so that compacting level 0 does not raise the backlog.
            bytes[Math.max(1, level)] += (double) version.totalBytes(level);
        }
        if (running != null && running.level() == 0) {
            // The inputs stay in level 0 until the compaction ends. Cap the credit for progress, so that the backlog
            // reaches 1 before the file count stalls writers.
            files -= progress * Math.min(running.upper().size(), options.level0Urgent());
        } else if (running != null) {
            double moved = progress * (double) Compaction.bytes(running.upper());
            bytes[running.level()] -= moved;
            bytes[running.outputLevel()] += moved;
        }
        double excess = 0;
        for (int level = 1; level < bytes.length - 1; level++) {
            excess = Math.max(excess, bytes[level] / (double) options.levelBytesMax(level) - 1);
        }
        return files * perFile(options) + Math.min(DEEPER_MAX, EXCESS_WEIGHT * excess);
    }
}
