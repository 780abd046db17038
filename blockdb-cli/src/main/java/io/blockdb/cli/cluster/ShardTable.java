package io.blockdb.cli.cluster;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Interprets and prints the list of shards in a response from {@code /cluster/status}. */
final class ShardTable {
    private static final List<Column> COLUMNS = List.of(
            Column.number("shard", "SHARD"),
            Column.text("leader", "LEADER"),
            Column.number("height", "HEIGHT"),
            Column.number("open_parts", "OPEN PARTS"),
            Column.text("replicas", "REPLICAS"),
            Column.text("ledger_id", "LEDGER"));

    private final List<Map<?, ?>> shards;

    ShardTable(Map<?, ?> status) {
        this.shards = ClusterStatusCommand.objects(status, "shards");
    }

    private static List<Map<?, ?>> replicas(Map<?, ?> shard) {
        return ClusterStatusCommand.objects(shard, "replicas");
    }

    /**
     * Returns whether the status shows that a server is not a member of the cluster, that is, not a voter of shard 0.
     * Returns false if the status has no shards, or lists no voters for shard 0.
     */
    boolean lacksMember(String node) {
        return !shards.isEmpty() && !mayNeed(shards.get(0), node);
    }

    /**
     * Returns how many shards may still depend on a server: those in which it votes, and those whose voters are
     * unknown.
     */
    long needing(String node) {
        return shards.stream().filter(shard -> mayNeed(shard, node)).count();
    }

    private static boolean mayNeed(Map<?, ?> shard, String node) {
        List<?> voters = replicas(shard).stream()
                .filter(replica -> Boolean.TRUE.equals(replica.get("votes")))
                .map(replica -> replica.get("id"))
                .toList();
        return voters.isEmpty() || voters.contains(node);
    }

    /** Prints a row for each shard, and then a line for each replica that reports a problem. */
    void print(CliSession session) throws IOException {
        if (shards.isEmpty()) {
            return;
        }
        session.out().line("");
        try (Rows rows = Rows.of(OutputFormat.TABLE, session, COLUMNS)) {
            for (Map<?, ?> shard : shards) {
                String holders = replicas(shard).stream()
                        .map(replica -> ClusterStatusCommand.shown(replica, "id"))
                        .collect(Collectors.joining(", "));
                rows.add(
                        shard.get("shard"),
                        ClusterStatusCommand.shown(shard, "leader"),
                        shard.get("height"),
                        shard.get("open_parts"),
                        holders.isEmpty() ? "none answers" : holders,
                        shard.get("ledger_id"));
            }
        }
        for (Map<?, ?> shard : shards) {
            for (Map<?, ?> replica : replicas(shard)) {
                if (replica.get("problem") instanceof String problem && !problem.isEmpty()) {
                    session.out()
                            .line(Text.printable(
                                    "Shard " + shard.get("shard") + " on " + replica.get("id") + ": " + problem));
                }
            }
        }
    }
}
