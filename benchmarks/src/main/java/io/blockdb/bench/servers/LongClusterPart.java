package io.blockdb.bench.servers;

import io.blockdb.bench.load.FixedRate;
import io.blockdb.bench.load.TlsClient;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures latency at a fixed rate. Only one cluster runs at a time. */
@Command(
        name = "long-cluster",
        description = "Measures three members beside three of etcd at a fixed rate, with TLS and authentication.")
public final class LongClusterPart extends ServersPart {
    // The row and BlockDB's name in the results.
    public static final String PUTS = "puts at a fixed rate";
    public static final String BLOCKDB = "BlockDB";

    private static final int MEMBERS = 3;

    /** etcd has no code to compile, so its warm-up serves only the client. */
    private static final double ETCD_WARM_UP_SHARE = 0.25;

    @Option(names = "--rate", description = "Puts a second (default ${DEFAULT-VALUE}).")
    private int rate = 500;

    public LongClusterPart() {
        super("long-cluster", Double.POSITIVE_INFINITY, 300, 90);
    }

    @Override
    void compare() throws Exception {
        rate = (int) scaled(rate, 50);
        fact("puts a second", String.format(Locale.ROOT, "%,d", rate));
        fact("warm-up", warmUpSeconds(1) + " s");
        rounds(1, round -> {
            // This makes the certificates of both clusters.
            Child.output(
                    blockdb().resolveSibling("blockdb-cli").toString(),
                    "init",
                    Directories.fresh(prepared("")).toString(),
                    "--peers=" + Product.peers(firstPort(Product.BLOCKDB), MEMBERS));
            for (String system : turns(List.of(ETCD, BLOCKDB), round)) {
                attempt(system, () -> run(system, round));
            }
        });
    }

    private Path prepared(String file) {
        return directory().toAbsolutePath().resolve("prepared").resolve(file);
    }

    /** etcd comes second, because it also uses the ports after its own. */
    private int firstPort(Product product) {
        return port() + (product == Product.ETCD ? MEMBERS : 0);
    }

    private void run(String system, int round) throws IOException, InterruptedException {
        boolean etcd = system.equals(ETCD);
        Product product = etcd ? Product.ETCD : Product.BLOCKDB;
        Child.sync();
        try (Members members = new Members(product, MEMBERS, directory().resolve(system), firstPort(product), system);
                TlsClient client = new TlsClient(
                        members.addresses(product.protocol()), product.protocol(), prepared("keep/ca.pem"))) {
            members.launch(etcd ? this::etcdCommand : this::blockDbCommand);
            for (int member = 0; member < MEMBERS; member++) {
                members.awaitListening(member);
            }
            client.authorize(
                    etcd
                            ? client.enableEtcdAuthentication()
                            : "Bearer "
                                    + Files.readString(prepared("keep/admin.token"))
                                            .strip());
            for (String group : List.of(WARM_UP, BESIDE_ETCD)) {
                double seconds = group.equals(WARM_UP) ? warmUpSeconds(etcd ? ETCD_WARM_UP_SHARE : 1) : seconds();
                FixedRate.Result result = new FixedRate().run(rate, seconds, client::put);
                add(new Sample(group, PUTS, system, round, result.figures(), result.points()));
            }
        }
    }

    private List<String> blockDbCommand(int member) {
        return List.of("env", "--chdir=" + prepared("node" + member), blockdb().toString(), "--config=blockdb.toml");
    }

    private List<String> etcdCommand(int member) {
        int first = firstPort(Product.ETCD);
        List<String> command = new ArrayList<>(List.of(
                etcd(),
                "--cert-file=" + prepared("node" + member + "/tls.pem"),
                "--key-file=" + prepared("node" + member + "/tls.key"),
                "--peer-auto-tls",
                // By default a token lasts five minutes.
                "--auth-token-ttl=86400",
                // On a TLS port that also serves HTTP, each gRPC call would take a detour through Go's HTTP server.
                "--listen-client-http-urls=" + Product.url(first + MEMBERS + member)));
        command.addAll(Product.ETCD.arguments(directory().resolve(ETCD + "/node" + member), first, member, MEMBERS));
        command.replaceAll(argument -> argument.replace("http://", "https://"));
        return command;
    }
}
