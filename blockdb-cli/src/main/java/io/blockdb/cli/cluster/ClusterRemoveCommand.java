package io.blockdb.cli.cluster;

import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cluster remove}: removes a member from a cluster. */
@Command(
        name = "remove",
        description = "Remove a member from the cluster.",
        footer = {
            "",
            "If the member is the leader, leadership is transferred first. Its data directory is not deleted. In a",
            "sharded cluster, the command returns once the member's shards have moved to other members; keep its",
            "server running until then.",
            "",
            "Examples:",
            "  blockdb-cli --url http://10.0.0.1:8080 cluster remove node4"
        })
final class ClusterRemoveCommand extends BaseCommand {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    @Parameters(index = "0", paramLabel = "NODE", description = "The member's name.")
    private String node;

    @Override
    public Integer call() throws IOException {
        RemoteDatabase server = RemoteDatabaseProvider.required(root(), "cluster remove");
        long lastReported = 0;
        for (long remaining; (remaining = remove(server, lastReported > 0)) > 0; lastReported = remaining) {
            if (remaining != lastReported) {
                messages()
                        .line("Keep " + Text.printable(node) + " running: " + CountFormat.format(remaining, "shard")
                                + " must still move");
            }
            session().cancellation().pause(POLL_NANOS);
        }
        out().line(Text.printable(node) + " is no longer a member of the cluster");
        messages()
                .note("clients and auditors trust the removed member's key until you distribute the new output"
                        + " of 'key list'. In a sharded cluster, do so now, because the members that took over its"
                        + " shards sign with new keys");
        return ExitCode.DONE;
    }

    /**
     * Requests the member's removal, and returns how many shards must still move away from that member. The queried
     * server may be the removed member. It then rejects the request, but still reports the cluster's status. After an
     * error, the status therefore determines whether the removal has failed or is in progress.
     *
     * @param inProgress whether an earlier call found shards that still had to move
     */
    private long remove(RemoteDatabase server, boolean inProgress) throws IOException {
        try {
            server.execute(AdminCalls.removeMember(node));
            return 0;
        } catch (NotAllowedException e) {
            throw e;
        } catch (IOException failure) {
            Map<?, ?> status = status(server, failure);
            ShardTable shards = new ShardTable(status);
            if (!shards.lacksMember(node)) {
                throw failure;
            }
            long remaining = shards.needing(node);
            // Either the last shard has just moved, or the member never existed. A retry tells the two cases apart.
            if (remaining == 0 && !inProgress && !node.equals(status.get("node_id"))) {
                server.execute(AdminCalls.removeMember(node));
            }
            return remaining;
        }
    }

    private static Map<?, ?> status(RemoteDatabase server, IOException failure) throws IOException {
        try {
            return server.fetchReport("/cluster/status");
        } catch (IOException e) {
            failure.addSuppressed(e);
            throw failure;
        }
    }
}
