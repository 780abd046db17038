package io.blockdb.cli.cluster;

import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/** {@code cluster health}: reports whether every shard has a leader, and every replica is making progress. */
@Command(
        name = "health",
        description = "Check the health of all cluster members.",
        footer = {
            "",
            "Exit code 1: the cluster is degraded (a member has a problem) or unhealthy (a shard has no leader, or",
            "the queried member cannot write).",
            "",
            "Examples:",
            "  blockdb-cli --url http://127.0.0.1:8080 cluster health",
            "  blockdb-cli --url http://127.0.0.1:8080 cluster health --output json"
        })
final class ClusterHealthCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("status", ""),
            Column.number("members", ""),
            Column.text("leader", ""),
            Column.text("cause", ""),
            Column.number("losses_survived", ""));

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        RemoteDatabase server = RemoteDatabaseProvider.required(root(), "cluster health");
        Map<String, Object> health = server.fetchReport("/cluster/health");
        boolean healthy = "healthy".equals(health.get("status"));
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(
                        health.get("status"),
                        health.get("members"),
                        health.get("leader"),
                        health.get("cause"),
                        health.get("losses_survived"));
            }
        } else {
            Object cause = health.get("cause");
            out().line("The cluster is " + Text.printable(String.valueOf(health.get("status")))
                    + (cause == null || cause.equals("") ? "" : ": " + Text.printable(cause.toString())));
            if (health.get("losses_survived") instanceof Number losses && !healthy) {
                out().line(
                                losses.longValue() == 0
                                        ? "It cannot survive the loss of another member"
                                        : "It survives the loss of "
                                                + CountFormat.format(losses.longValue(), "more member"));
            }
        }
        return healthy ? ExitCode.DONE : ExitCode.NO;
    }
}
