package io.blockdb.cli.cluster;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.DemoServers;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cluster demo}: runs a cluster of three members on this machine until Ctrl-C. */
@Command(
        name = "demo",
        description = "Run a local three-member cluster until Ctrl-C.",
        footer = {
            "",
            "The members listen on 127.0.0.1 only. Their data is stored in a temporary directory, which is deleted on",
            "exit.",
            "",
            "Examples:",
            "  blockdb-cli cluster demo",
            "  blockdb-cli cluster demo --port 9100 --shards 4"
        })
final class ClusterDemoCommand extends BaseCommand {
    private static final int MEMBERS = 3;
    private static final int RAFT_PORT_DISTANCE = 1000;
    private static final int HEAP_MB = 256;

    /**
     * The extra heap for each shard after the first, in megabytes. It amply covers the memory that a shard needs beyond
     * the engine's memory budget.
     */
    private static final int SHARD_MB = 4;

    /** The highest value of {@code --port} for which all members' client and Raft ports are valid port numbers. */
    private static final int PORT_MAX = 65_535 - RAFT_PORT_DISTANCE - MEMBERS + 1;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            defaultValue = "8081",
            description = "Client port of the first member; the other members use the next two ports. Each Raft port"
                    + " is the client port + 1000. Default: ${DEFAULT-VALUE}.")
    private int port;

    @Option(
            names = "--shards",
            paramLabel = "N",
            defaultValue = "1",
            description = "Number of shards. Default: ${DEFAULT-VALUE}.")
    private int shards;

    @Override
    public Integer call() throws IOException {
        if (port < 1 || port > PORT_MAX) {
            throw new UsageException("--port must be 1 to " + PORT_MAX + ", is " + port);
        }
        if (shards < 1 || shards > ShardLayout.SHARDS_MAX) {
            throw new UsageException("--shards must be 1 to " + ShardLayout.SHARDS_MAX + ", is " + shards);
        }
        for (int i = 0; i < MEMBERS; i++) {
            DemoServers.checkFree(port + i);
            DemoServers.checkFree(port + i + RAFT_PORT_DISTANCE);
        }
        try (DemoServers servers = new DemoServers(session().cancellation())) {
            out().line("Starting three members in " + servers.directory());
            out().flush();
            List<DemoServers.Server> members = start(servers);
            List<String> urls = new ArrayList<>();
            out().line("");
            for (DemoServers.Server member : members) {
                String url = servers.awaitUrl(member);
                urls.add(url);
                out().line("  %s  %s  process %d"
                        .formatted(member.name(), url, member.process().pid()));
            }
            explain(urls.get(0), urls.get(1));
            servers.awaitEnd();
        }
        out().line("All members have ended");
        return ExitCode.DONE;
    }

    private List<DemoServers.Server> start(DemoServers servers) throws IOException {
        List<String> peers = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            peers.add(id(i) + ":" + DemoServers.HOST + ":" + (port + i));
        }
        List<DemoServers.Server> members = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            members.add(servers.start(
                    id(i),
                    HEAP_MB + SHARD_MB * (shards - 1),
                    Map.of(),
                    "--port=" + (port + i),
                    "--data-dir=" + servers.directory().resolve(id(i)),
                    "--cluster-id=" + id(i),
                    "--shards=" + shards,
                    "--peers=" + String.join(",", peers)));
        }
        return members;
    }

    private static String id(int index) {
        return "node" + (index + 1);
    }

    private void explain(String first, String second) throws IOException {
        out().line("");
        out().line("In another terminal, write to one member and read from another:");
        out().line("  blockdb-cli --url " + first + " put greeting \"hello, cluster\"");
        out().line("  blockdb-cli --url " + second + " get greeting");
        out().line("Find the leader, kill its process, and read again:");
        out().line("  blockdb-cli --url " + first + " cluster status");
        out().line("  kill -9 PROCESS");
        out().line("");
        out().line("Ctrl-C stops the cluster and deletes its data.");
        out().flush();
    }
}
