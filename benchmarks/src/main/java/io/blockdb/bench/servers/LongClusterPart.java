package io.blockdb.bench.servers;

import io.blockdb.bench.load.FixedRate;
import io.blockdb.bench.load.TlsClient;
import io.blockdb.bench.run.Baseline;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Machine;
import io.blockdb.bench.run.Sample;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures latency at a fixed rate: after a start, once warm, and during a rolling restart. Only one cluster runs at a time. */
@Command(
        name = "long-cluster",
        description = "Measures three members beside three of etcd at a fixed rate, with TLS and authentication.")
public final class LongClusterPart extends ServersPart {
    // Two groups, the row and BlockDB's name in the results.
    public static final String RESTART = "rolling restart";
    public static final String RATES = "latency by rate";
    public static final String PUTS = "puts at a fixed rate";
    public static final String BLOCKDB = "BlockDB";

    private static final int MEMBERS = 3;

    /** A warm cluster also runs at these rates, each for this part of the main measurement's time. */
    private static final List<Integer> OTHER_RATES = List.of(100, 500, 700);

    private static final double OTHER_RATES_TIME = 0.15;

    /** The JVM gives a method to its optimizing compiler after 5,000 to 15,000 calls, and later while that is busy. */
    private static final int CLIENT_WARM_UP_PUTS = 30_000;

    private static final int CLIENT_WARM_UP_RATE = 4000;
    private static final int CLIENT_PASSES_MAX = 15;

    /** The client counts as warm once its compilers take less than this part of its processor time. */
    private static final double CLIENT_COMPILERS_IDLE = 0.1;

    /** The load goes on for at least so long after the last member is ready, so that its first puts count too. */
    private static final double AFTER_RESTART_SECONDS = 5;

    @Option(names = "--rate", description = "Puts a second (default ${DEFAULT-VALUE}).")
    private int rate = 500;

    @Option(names = "--etcd-warmup", description = "The seconds of etcd's warm-up (default ${DEFAULT-VALUE}).")
    private double etcdWarmup = 10;

    @Option(
            names = "--restart-seconds",
            description =
                    "The least duration of the load during a rolling restart; 0: none (default ${DEFAULT-VALUE}).")
    private double restartSeconds = 60;

    @Option(
            names = "--restart-pause",
            description = "The seconds from one member's being ready to the next restart (default ${DEFAULT-VALUE}).")
    private double restartPause;

    /** @param server the server of a distribution of BlockDB. Its {@code init} also makes the certificates for etcd */
    private record Subject(String system, Product product, Path server) {}

    private interface Session {
        void run(Members members, TlsClient client) throws Exception;
    }

    public LongClusterPart() {
        super("long-cluster", Double.POSITIVE_INFINITY, 300, 180);
    }

    @Override
    void compare() throws Exception {
        rate = (int) scaled(rate, 50);
        etcdWarmup = scaled(etcdWarmup, 1);
        restartSeconds = scaled(restartSeconds, Math.min(restartSeconds, 1));
        fact("puts a second", String.format(Locale.ROOT, "%,d", rate));
        fact("warm-up", warmUpSeconds(1) + " s");
        fact("etcd's warm-up", etcdWarmup + " s");
        fact("load during a rolling restart", "at least " + restartSeconds + " s");
        if (restartPause > 0) {
            fact("pause between two restarts", restartPause + " s");
        }
        Subject etcd = new Subject(ETCD, Product.ETCD, blockdb());
        List<Subject> all = new ArrayList<>(List.of(etcd, new Subject(BLOCKDB, Product.BLOCKDB, blockdb())));
        Baseline baseline = baseline();
        if (baseline != null) {
            all.add(new Subject(baseline.system(), Product.BLOCKDB, baseline.server()));
        }
        warmUpClient(etcd);
        rounds(1, round -> {
            for (Subject each : turns(all, round)) {
                attempt(each.system, () -> withCluster(each, (members, client) -> run(each, round, members, client)));
            }
        });
    }

    /** Runs the client's code until this JVM has compiled it. The code is the same for all systems, and etcd starts quickest. */
    private void warmUpClient(Subject etcd) throws Exception {
        withCluster(etcd, (members, client) -> {
            // A restart takes branches that the compiled code would otherwise lack.
            restart(members, client, 0);
            double seconds = scaled(CLIENT_WARM_UP_PUTS, 400) / CLIENT_WARM_UP_RATE;
            new FixedRate().run(CLIENT_WARM_UP_RATE, seconds, client::put);
        });
        // So do the end of a cluster and the start of the next. A lower rate leaves the compilers time to finish.
        withCluster(etcd, (members, client) -> {
            double compiling = 1;
            for (int pass = 0; pass < scaled(CLIENT_PASSES_MAX, 1) && compiling > CLIENT_COMPILERS_IDLE; pass++) {
                ProcessorTime used = ProcessorTime.from(List.of(ProcessHandle.current()));
                new FixedRate().run(CLIENT_WARM_UP_RATE / 2, scaled(2, 0.1), client::put);
                compiling = used.compilerShare();
            }
            fact("the compilers' share in the warm client", Math.round(compiling * 100) + " %");
        });
    }

    /** Starts a new cluster, and connects to it. */
    private void withCluster(Subject subject, Session session) throws Exception {
        Product product = subject.product;
        boolean etcd = product == Product.ETCD;
        Child.output(
                subject.server.resolveSibling("blockdb-cli").toString(),
                "init",
                Directories.fresh(prepared("")).toString(),
                "--peers=" + Product.peers(port(), MEMBERS));
        Child.sync();
        Path authority = prepared("keep/ca.pem");
        try (Members members = new Members(product, MEMBERS, running(), port(), subject.system);
                TlsClient client =
                        new TlsClient(members.addresses(product.protocol()), product.protocol(), authority)) {
            members.useTls(trusting(authority), etcd ? etcdHttpPort(0) : port());
            members.launch(member -> etcd ? etcdCommand(member) : blockDbCommand(subject.server, member));
            for (int member = 0; member < MEMBERS; member++) {
                members.awaitServing(member);
            }
            client.authorize(
                    etcd
                            ? client.enableEtcdAuthentication()
                            : "Bearer "
                                    + Files.readString(prepared("keep/admin.token"))
                                            .strip());
            session.run(members, client);
        }
    }

    private void run(Subject subject, int round, Members members, TlsClient client) throws Exception {
        double warmUp = subject.product == Product.ETCD ? etcdWarmup : warmUpSeconds(1);
        save(WARM_UP, subject, round, load(members, client, warmUp));
        save(BESIDE_ETCD, subject, round, load(members, client, seconds()));
        for (int each : OTHER_RATES) {
            int perSecond = (int) scaled(each, each / 10.0);
            FixedRate.Result result =
                    new FixedRate().run(perSecond, Math.max(1, seconds() * OTHER_RATES_TIME), client::put);
            add(new Sample(RATES, perSecond + " puts a second", subject.system, round, result.figures()));
        }
        if (restartSeconds > 0) {
            save(RESTART, subject, round, rollingRestart(members, client));
        }
    }

    private void save(String group, Subject subject, int round, FixedRate.Result result) {
        add(new Sample(group, PUTS, subject.system, round, result.figures(), result.points()));
    }

    private FixedRate.Result load(Members members, TlsClient client, double seconds)
            throws IOException, InterruptedException {
        ProcessorTime used = ProcessorTime.from(members.processes());
        long ofClient = -Machine.processorNanos();
        FixedRate.Result result = new FixedRate().run(rate, seconds, client::put);
        ofClient += Machine.processorNanos();
        Map<Figure, Double> figures = result.figures();
        figures.put(Figure.MEMBERS_CPU_MICROS, used.nanos() / 1e3 / result.requests());
        figures.put(Figure.COMPILER_SHARE, used.compilerShare());
        figures.put(Figure.CLIENT_CPU_MICROS, ofClient / 1e3 / result.requests());
        return result;
    }

    private FixedRate.Result rollingRestart(Members members, TlsClient client)
            throws InterruptedException, ExecutionException {
        FutureTask<Long> operator = new FutureTask<>(() -> {
            long begun = System.nanoTime();
            for (int member = 0; member < MEMBERS; member++) {
                if (member > 0) {
                    Thread.sleep((long) (restartPause * 1e3));
                }
                restart(members, client, member);
            }
            long nanos = System.nanoTime() - begun;
            Thread.sleep((long) (scaled(AFTER_RESTART_SECONDS, 0.3) * 1e3));
            return nanos;
        });
        new Thread(operator, "operator").start();
        FixedRate.Result result = new FixedRate().run(rate, restartSeconds, () -> !operator.isDone(), client::put);
        result.figures().put(Figure.MICROS, operator.get() / 1e3);
        return result;
    }

    private static void restart(Members members, TlsClient client, int member)
            throws IOException, InterruptedException {
        client.leaveOut(member);
        members.stop(member);
        members.restart(member);
        members.awaitServing(member);
        client.takeBack();
    }

    private static SSLContext trusting(Path authority) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(authority)) {
            store.setCertificateEntry(
                    "authority", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        return tls;
    }

    private Path prepared(String file) {
        return directory().toAbsolutePath().resolve("prepared").resolve(file);
    }

    /** Has the logs of the members, and the data of etcd. */
    private Path running() {
        return directory().resolve("running");
    }

    private List<String> blockDbCommand(Path server, int member) {
        return List.of("env", "--chdir=" + prepared("node" + member), server.toString(), "--config=blockdb.toml");
    }

    private int etcdHttpPort(int member) {
        return port() + MEMBERS + member;
    }

    private List<String> etcdCommand(int member) {
        List<String> command = new ArrayList<>(List.of(
                etcd(),
                "--cert-file=" + prepared("node" + member + "/tls.pem"),
                "--key-file=" + prepared("node" + member + "/tls.key"),
                "--peer-auto-tls",
                // By default a token lasts five minutes.
                "--auth-token-ttl=86400",
                // On a TLS port that also serves HTTP, each gRPC call would take a detour through Go's HTTP server.
                "--listen-client-http-urls=" + Product.url(etcdHttpPort(member))));
        command.addAll(Product.ETCD.arguments(running().resolve("node" + member), port(), member, MEMBERS));
        command.replaceAll(argument -> argument.replace("http://", "https://"));
        return command;
    }
}
