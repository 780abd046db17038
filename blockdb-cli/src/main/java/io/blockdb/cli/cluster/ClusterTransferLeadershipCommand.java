package io.blockdb.cli.cluster;

import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.AdminCalls.ShardLeader;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cluster transfer-leadership}: makes another member the leader of the cluster, or of its shards. */
@Command(
        name = "transfer-leadership",
        description = "Make another member the leader.",
        footer = {
            "",
            "Run this at any member, for example before maintenance on the leader. Writes pause briefly. The new",
            "leader must be healthy and up to date. In a sharded cluster, the balancer returns a shard's leadership",
            "after 10 minutes, or when the former leader has restarted.",
            "",
            "Examples:",
            "  blockdb-cli --url http://10.0.0.1:8080 cluster transfer-leadership --from node1",
            "  blockdb-cli --url http://10.0.0.1:8080 cluster transfer-leadership --to node2 --shard 3"
        })
final class ClusterTransferLeadershipCommand extends BaseCommand {
    @Option(names = "--to", paramLabel = "NODE", description = "The new leader; default: any other healthy member.")
    private @Nullable String to;

    @Option(names = "--from", paramLabel = "NODE", description = "Transfer only the leadership that this member has.")
    private @Nullable String from;

    @Option(names = "--shard", paramLabel = "N", description = "Transfer only this shard; default: all shards.")
    private @Nullable Integer shard;

    @Override
    public Integer call() throws IOException {
        RemoteDatabase server = RemoteDatabaseProvider.required(root(), "cluster transfer-leadership");
        List<ShardLeader> leaders = server.execute(
                        AdminCalls.transferLeadership(from, to, shard).orEmptyIf(ApiProblem::isUnknownRoute))
                .orElseThrow(() -> new IOException("the server runs an older release, which transfers leadership only"
                        + " when it stops. Upgrade it, or give the --url of an upgraded member"));
        boolean sharded = leaders.size() > 1 || shard != null;
        for (ShardLeader each : leaders) {
            out().line(Text.printable((sharded ? "shard " + each.shard() + ": " : "") + describe(each)));
        }
        if (leaders.stream().anyMatch(each -> each.isTransferred() && (leaders.size() > 1 || each.shard() > 0))) {
            messages()
                    .note("the balancer returns a shard's leadership after 10 minutes, or when the former leader has"
                            + " restarted");
        }
        return ExitCode.DONE;
    }

    private String describe(ShardLeader each) {
        if (each.isTransferred()) {
            return each.leader() + " is now the leader, instead of " + each.formerLeader();
        }
        if (each.leader().equals(to)) {
            return to + " is already the leader";
        }
        boolean selected = from == null || from.equals(each.leader());
        return each.leader() + " remains the leader" + (selected ? ", because " + to + " holds no replica" : "");
    }
}
