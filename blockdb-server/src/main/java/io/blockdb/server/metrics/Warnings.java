package io.blockdb.server.metrics;

import io.blockdb.db.Stats;
import io.blockdb.server.node.Node;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Warnings for the operator about an installation that works, but needs attention. They appear in {@code /health} and
 * as a metric.
 *
 * <p>Threading: thread-safe.
 */
public final class Warnings {
    private final ConcurrentSkipListMap<String, String> active = new ConcurrentSkipListMap<>();
    private final Map<String, Supplier<String>> derived = new ConcurrentHashMap<>();

    /**
     * Raises a warning, replacing any raised earlier under the same name.
     *
     * @param name a short name in lower case with underscores, used as a label of the metric
     * @param text the problem and what to do about it, in one sentence
     */
    public void raise(String name, String text) {
        active.put(name, text);
    }

    /**
     * Registers a warning whose message is recomputed each time the warnings are read. An empty message means that the
     * warning is inactive.
     */
    public void derive(String name, Supplier<String> text) {
        derived.put(name, text);
    }

    /** Returns the messages of all active warnings, keyed by name. */
    public SortedMap<String, String> active() {
        SortedMap<String, String> all = new TreeMap<>(active);
        derived.forEach((name, text) -> all.put(name, text.get()));
        all.values().removeIf(String::isEmpty);
        return Collections.unmodifiableSortedMap(all);
    }

    /**
     * Returns the active warnings, plus those about signing, the clock and disk space that follow from the database's
     * statistics.
     *
     * @param stats the database's statistics; null if no database is open
     */
    public SortedMap<String, String> active(Node node, @Nullable Stats stats) {
        SortedMap<String, String> all = new TreeMap<>(active());
        String unsigned = stats == null ? null : stats.signingProblem();
        if (unsigned != null) {
            all.put("not_signed", "checkpoints cannot be signed, so new entries cannot be proved: " + unsigned);
        }
        String clock = stats == null ? null : node.clocks(stats.headTimestamp()).problem();
        if (clock != null) {
            all.put("clock", clock);
        }
        String filling = stats == null ? null : stats.disk().warning();
        if (filling != null) {
            all.put("disk_filling", filling + ". Make room: docs/operate/growth.md has the ways");
        }
        return all;
    }

    @Override
    public String toString() {
        return Map.copyOf(active).toString();
    }
}
