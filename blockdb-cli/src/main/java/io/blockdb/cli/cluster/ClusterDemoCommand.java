package io.blockdb.cli.cluster;

import io.blockdb.cli.frame.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.UsageException;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cluster demo}: runs a cluster of three members on this machine until Ctrl-C. */
@Command(
        name = "demo",
        description = "Run a cluster of three members on this machine, until Ctrl-C.",
        footer = {
            "",
            "The members listen on 127.0.0.1 only. Their data is in a temporary directory, which is deleted at",
            "the end.",
            "",
            "Examples:",
            "  blockdb-cli cluster demo",
            "  blockdb-cli cluster demo --port 9100 --shards 4"
        })
final class ClusterDemoCommand extends BaseCommand {
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    @Option(
            names = "--port",
            paramLabel = "PORT",
            defaultValue = "8081",
            description = "Port of the first member; the others take the next two, and each takes its port + 1000"
                    + " for the other members. Default: ${DEFAULT-VALUE}.")
    private int port;

    @Option(
            names = "--shards",
            paramLabel = "N",
            defaultValue = "1",
            description = "Spread the keys over N ledgers. Default: ${DEFAULT-VALUE}.")
    private int shards;

    @Override
    public Integer call() throws IOException {
        if (port < 1 || port > DemoCluster.PORT_MAX) {
            throw new UsageException("--port must be 1 to " + DemoCluster.PORT_MAX + ", is " + port);
        }
        if (shards < 1 || shards > ShardLayout.SHARDS_MAX) {
            throw new UsageException("--shards must be 1 to " + ShardLayout.SHARDS_MAX + ", is " + shards);
        }
        try (DemoCluster cluster = new DemoCluster(port, shards)) {
            Thread atExit = new Thread(cluster::close, "blockdb-demo-end");
            Runtime.getRuntime().addShutdownHook(atExit);
            try {
                out().line("Starting three members in " + cluster.directory());
                out().flush();
                cluster.start();
                while (!cluster.isServing()) {
                    session().cancellation().pause(LOOK_NANOS);
                }
                explain(cluster);
                while (cluster.isRunning()) {
                    session().cancellation().pause(LOOK_NANOS);
                }
            } finally {
                forget(atExit);
            }
        }
        out().line("All members have ended");
        return ExitCode.DONE;
    }

    private static void forget(Thread atExit) {
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException exiting) {
            return; // The hook is running.
        }
    }

    private void explain(DemoCluster cluster) throws IOException {
        out().line("");
        for (DemoCluster.Member member : cluster.members()) {
            out().line("  %s  %s  process %d".formatted(member.id(), member.url(), member.pid()));
        }
        String first = cluster.members().get(0).url();
        String second = cluster.members().get(1).url();
        out().line("");
        out().line("In another terminal, write to one member and read from another:");
        out().line("  blockdb-cli --url " + first + " put greeting \"hello, cluster\"");
        out().line("  blockdb-cli --url " + second + " get greeting");
        out().line("See who leads, kill that process, and read again:");
        out().line("  blockdb-cli --url " + first + " cluster status");
        out().line("  kill -9 PROCESS");
        out().line("");
        out().line("Ctrl-C ends the cluster and deletes its data.");
        out().flush();
    }
}
