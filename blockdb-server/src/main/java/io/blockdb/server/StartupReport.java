package io.blockdb.server;

import io.blockdb.raft.membership.BootstrapPlanner;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * The progress and cluster lines that a server prints while it starts.
 *
 * <p>Threading: one thread.
 */
final class StartupReport {
    /** Members normally wait for each other at startup, so only a longer wait suggests outdated addresses. */
    private static final Duration ADVISE_AFTER = Duration.ofMinutes(1);

    private final Consumer<String> output;
    private String reason = "";
    private Duration unchangedFor = Duration.ZERO;
    private String printed = "";

    StartupReport(Consumer<String> output) {
        this.output = output;
    }

    /**
     * Prints a reason for waiting when it changes, and again with the advice on addresses if it persists.
     *
     * @param elapsed the time since the previous call
     */
    void waiting(String current, Duration elapsed) {
        unchangedFor = current.equals(reason) ? unchangedFor.plus(elapsed) : Duration.ZERO;
        reason = current;
        String line =
                unchangedFor.compareTo(ADVISE_AFTER) < 0 ? current.replace(BootstrapPlanner.IF_MOVED, "") : current;
        if (!line.equals(printed)) {
            output.accept(line);
            printed = line;
        }
    }

    /**
     * A new cluster serves as soon as a majority has joined, so this also names the configured peers that are missing.
     */
    static String membership(String nodeId, String leader, List<String> members, List<String> peers) {
        List<String> missing =
                peers.stream().filter(peer -> !members.contains(peer)).toList();
        return nodeId + "; leader: " + (leader.isEmpty() ? "none" : leader) + "; members: "
                + String.join(", ", members.stream().sorted().toList())
                + (missing.isEmpty() ? "" : "; configured but not joined: " + String.join(", ", missing));
    }
}
