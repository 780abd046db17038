package io.blockdb.compaction;

import io.blockdb.manifest.IndexVersion;
import org.jspecify.annotations.Nullable;

/**
 * Measures how far compaction is behind. Writers are slowed from a backlog of one half, and nearly stand still at 1.
 *
 * <p>The backlog adds the files of level 0 and the excess of the fullest deeper level. The finished part of a running
 * compaction counts as done. So the backlog falls steadily while a long compaction runs, and writers keep a steady
 * rate.
 */
public final class CompactionBacklog {
    /** What a deeper level adds when it has twice its maximum size. */
    private static final double EXCESS_WEIGHT = 0.06;

    /** The deeper levels add less than one half. So writers go on while a large old excess is worked off. */
    private static final double DEEPER_MAX = 0.45;

    private CompactionBacklog() {}

    /** What each file of level 0 adds. */
    public static double perFile(CompactionOptions options) {
        return 0.5 / options.level0Urgent();
    }

    /**
     * The backlog of a version.
     *
     * @param running a compaction that is not applied to the version yet, or null
     * @param progress its finished part, from 0 to 1
     */
    public static double of(
            CompactionOptions options, IndexVersion version, @Nullable Compaction running, double progress) {
        double files = version.level(0).size();
        double[] bytes = new double[IndexVersion.LEVELS];
        for (int level = 0; level < bytes.length; level++) {
            // Level 0 is on its way to level 1, so compacting it must not raise the backlog.
            bytes[Math.max(1, level)] += (double) version.totalBytes(level);
        }
        if (running != null && running.level() == 0) {
            // The files stay until the end. With this limit, the backlog reaches 1 before their number stops writers.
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
