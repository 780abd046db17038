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
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cluster balance}: waits until shard rebalancing has finished, or shows the remaining steps. */
@Command(
        name = "balance",
        description = "Wait for shard rebalancing, or show the remaining steps.",
        footer = {
            "",
            "The cluster rebalances automatically; this command only observes it. In each step, a member copies a",
            "shard (add), leaves the shard's Raft group (remove), deletes an unused replica (delete), or becomes the",
            "shard's leader (lead). A step that involves an unavailable member is delayed until the member returns or",
            "is removed.",
            "",
            "Examples:",
            "  blockdb-cli --url http://10.0.0.1:8080 cluster balance --plan",
            "  blockdb-cli --url http://10.0.0.1:8080 cluster balance"
        })
final class ClusterBalanceCommand extends SentenceCommand {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final Column MOVES = new Column("moves", "", Column.Kind.OBJECT);
    private static final List<Column> COLUMNS = List.of(
            Column.number("shard", "SHARD"),
            Column.text("action", "ACTION"),
            Column.text("member", "MEMBER"),
            Column.text("reason", "REASON"),
            Column.text("waits_for", "WAITS BECAUSE"));

    @Option(names = "--plan", description = "Print the remaining steps and their reasons without waiting.")
    private boolean plan;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        RemoteDatabase server = RemoteDatabaseProvider.required(root(), "cluster balance");
        List<Map<?, ?>> moves = moves(server);
        String lastProgress = "";
        while (!plan && !moves.isEmpty()) {
            String progress = progress(moves);
            if (!progress.equals(lastProgress)) {
                messages().line(progress);
                lastProgress = progress;
            }
            session().cancellation().pause(POLL_NANOS);
            moves = moves(server);
        }
        print(moves, format);
        return ExitCode.DONE;
    }

    private static List<Map<?, ?>> moves(RemoteDatabase server) throws IOException {
        return ClusterStatusCommand.objects(server.fetchReport("/cluster/balance"), MOVES.name());
    }

    private static String progress(List<Map<?, ?>> moves) {
        Optional<Map<?, ?>> possible =
                moves.stream().filter(move -> "".equals(move.get("waits_for"))).findFirst();
        Map<?, ?> next = possible.orElse(moves.get(0));
        return Text.printable("%s left; next: %s shard %s on %s%s"
                .formatted(
                        CountFormat.format(moves.size(), "step"),
                        next.get("action"),
                        next.get("shard"),
                        next.get("member"),
                        possible.isPresent() ? "" : ", but " + next.get("waits_for")));
    }

    private void print(List<Map<?, ?>> moves, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), List.of(MOVES), false)) {
                rows.add(moves);
            }
        } else if (moves.isEmpty()) {
            out().line("The cluster is balanced: nothing has to move");
        } else {
            try (Rows rows = Rows.of(format, session(), COLUMNS)) {
                for (Map<?, ?> move : moves) {
                    rows.add(ClusterStatusCommand.cells(move, COLUMNS));
                }
            }
        }
    }
}
