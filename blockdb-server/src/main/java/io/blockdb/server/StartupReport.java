package io.blockdb.server;

import io.blockdb.raft.membership.BootstrapPlanner;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Produces the lines about progress and cluster membership that a server prints while it starts.
 *
 * <p>Threading: not thread-safe.
 */
final class StartupReport {
    /**
     * How long a reason for waiting must persist before advice on changed member addresses is added. Members normally
     * wait for each other at startup, so only a longer wait suggests outdated addresses.
     */
    private static final Duration ADVISE_AFTER = Duration.ofMinutes(1);

    private final Consumer<String> output;
    private String reason = "";
    private Duration unchangedFor = Duration.ZERO;
    private String printed = "";

    StartupReport(Consumer<String> output) {
        this.output = output;
    }

    /**
     * Prints the reason why the server is not serving yet whenever it changes. If it persists, prints it again with
     * advice on changed addresses.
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
     * Returns the description of this node, the leader and the members. It also names configured peers that have not
     * joined, because a new cluster serves as soon as a majority has.
     */
    static String membership(String nodeId, String leader, List<String> members, List<String> peers) {
        List<String> missing =
                peers.stream().filter(peer -> !members.contains(peer)).toList();
        return nodeId + "; leader: " + (leader.isEmpty() ? "none" : leader) + "; members: "
                + String.join(", ", members.stream().sorted().toList())
                + (missing.isEmpty() ? "" : "; configured but not joined: " + String.join(", ", missing));
    }
}
