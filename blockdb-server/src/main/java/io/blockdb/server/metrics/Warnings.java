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
 * <p>Threading: any thread.
 */
public final class Warnings {
    private final ConcurrentSkipListMap<String, String> active = new ConcurrentSkipListMap<>();
    private final Map<String, Supplier<String>> derived = new ConcurrentHashMap<>();

    /**
     * Adds a warning, or replaces it.
     *
     * @param name a short name in lower case with underscores, used as a label of the metric
     * @param text the problem and what to do about it, in one sentence
     */
    public void raise(String name, String text) {
        active.put(name, text);
    }

    /** Adds a warning whose text is asked for each time. It is active unless the text is empty. */
    public void derive(String name, Supplier<String> text) {
        derived.put(name, text);
    }

    /** All warnings, by name. */
    public SortedMap<String, String> active() {
        SortedMap<String, String> all = new TreeMap<>(active);
        derived.forEach((name, text) -> all.put(name, text.get()));
        all.values().removeIf(String::isEmpty);
        return Collections.unmodifiableSortedMap(all);
    }

    /**
     * All warnings, including those derived from the database's statistics.
     *
     * @param stats the database's statistics; null: no database is open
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
