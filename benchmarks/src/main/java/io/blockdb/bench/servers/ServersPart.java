package io.blockdb.bench.servers;

import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.run.Baseline;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** What the parts with servers share: the programs, the warm-up, and taking turns. */
public abstract class ServersPart extends Part {
    // Groups and systems in the results.
    public static final String BESIDE_ETCD = "beside etcd";
    public static final String WARM_UP = "warm-up";
    public static final String ETCD = "etcd";
    public static final String GRPC = "BlockDB, gRPC";
    public static final String HTTP = "BlockDB, HTTP";

    /** The compilers count as idle below this part of the servers' processor time. */
    private static final double COMPILERS_IDLE = 0.03;

    /** The compilers pause now and then, so a shorter time does not show that they are done. */
    private static final double PASS_SECONDS_MIN = 5;

    /** The servers count as idle below this part of one core. */
    private static final double SERVERS_IDLE = 0.25;

    private static final long IDLE_POLL_MILLIS = 100;
    private static final int IDLE_POLLS_MAX = 100;

    private static final Pattern ETCD_VERSION = Pattern.compile("etcd Version: ((\\d+)\\.(\\d+)\\S*)");
    private static final String GET_ETCD = " Debian 13 has 3.5 in etcd-server, whose program also runs on Debian 12"
            + " after dpkg -x. See also https://github.com/etcd-io/etcd/releases. Put it on the PATH, or name it with"
            + " --etcd.";

    @Option(names = "--etcd", description = "The program etcd, 3.5 or newer (default: the one on the PATH).")
    private String etcd = "etcd";

    @Option(names = "--blockdb", description = "The server of BlockDB (default ${DEFAULT-VALUE}).")
    private Path blockdb = Path.of("target/blockdb/bin/blockdb-server");

    @Option(names = "--port", description = "The first of 10 ports. Those 100 higher are used too.")
    private int port = 24100;

    @Option(names = "--seconds", description = "The duration of a measurement.")
    private double seconds;

    @Option(names = "--warmup", description = "The most seconds for warming up.")
    private double warmup;

    @Option(names = "--steps", split = ",", description = "Only these steps: ${COMPLETION-CANDIDATES}.")
    private List<Step> steps = List.of(Step.values());

    private final List<Members> started = new ArrayList<>();
    private int portsUsed;

    /** A step, and who takes it. */
    record Row(Step step, List<Contender> contenders) {}

    ServersPart(String name, double minutes, double seconds, double warmup) {
        super(name, minutes);
        this.seconds = seconds;
        this.warmup = warmup;
    }

    @Override
    protected void check() throws IOException {
        etcdVersion();
        if (!Files.isExecutable(blockdb)) {
            throw new IOException(blockdb + " is missing. Build it with mvn -q -B -DskipTests package");
        }
    }

    private String etcdVersion() throws IOException {
        String output;
        try {
            output = Child.output(etcd, "--version");
        } catch (IOException e) {
            throw new IOException("The program " + etcd + " does not run." + GET_ETCD, e);
        }
        return requireRecentEtcd(output);
    }

    /** Returns the version in the output of {@code etcd --version}. */
    static String requireRecentEtcd(String output) throws IOException {
        Matcher version = ETCD_VERSION.matcher(output);
        if (!version.find()) {
            throw new IOException("Expected the version of etcd, found '" + output + "'." + GET_ETCD);
        }
        if (Integer.parseInt(version.group(2)) * 100 + Integer.parseInt(version.group(3)) < 305) {
            throw new IOException("etcd " + version.group(1)
                    + " copies a buffer for every read, so ratios to it would flatter BlockDB." + GET_ETCD);
        }
        return version.group(1);
    }

    abstract void compare() throws Exception;

    @Override
    protected final void measure() throws Exception {
        fact("etcd", etcdVersion());
        fact("each measurement", seconds() + " s");
        String options = System.getenv("BLOCKDB_JAVA_OPTS");
        if (options != null) {
            fact("BLOCKDB_JAVA_OPTS", options);
        }
        try {
            compare();
        } finally {
            for (Members members : started) {
                members.close();
            }
        }
    }

    final double seconds() {
        return scaled(seconds, 0.3);
    }

    /** A part of the option {@code --warmup}. */
    final double warmUpSeconds(double share) {
        return scaled(warmup * share, 1);
    }

    final String etcd() {
        return etcd;
    }

    final Path blockdb() {
        return blockdb.toAbsolutePath();
    }

    final int port() {
        return port;
    }

    final Members startEtcd(int count) throws IOException, InterruptedException {
        return start(Product.ETCD, count, etcd);
    }

    final Members startBlockDb(int count, int shards) throws IOException, InterruptedException {
        return shards == 1
                ? start(Product.BLOCKDB, count, blockdb.toString())
                : start(Product.BLOCKDB, count, blockdb.toString(), "--shards=" + shards);
    }

    /** Starts the baseline's servers, and returns one contender for each protocol. Returns none without a baseline. */
    final List<Contender> startBaseline(int count, Protocol... protocols) throws IOException, InterruptedException {
        Baseline baseline = baseline();
        if (baseline == null) {
            return List.of();
        }
        Members members = start(Product.BLOCKDB, count, baseline.server().toString());
        return Stream.of(protocols)
                .map(protocol -> new Contender(baseline.system(protocol.name()), members, protocol))
                .toList();
    }

    /** Adds to each row those of the baseline's contenders whose protocol this build uses there, so that both get the same load. */
    static List<Row> withBaseline(List<Row> rows, List<Contender> ofBaseline) {
        List<Row> extended = new ArrayList<>();
        for (Row row : rows) {
            List<Protocol> used =
                    row.contenders().stream().map(Contender::protocol).toList();
            Stream<Contender> added = ofBaseline.stream().filter(each -> used.contains(each.protocol()));
            extended.add(new Row(
                    row.step(), Stream.concat(row.contenders().stream(), added).toList()));
        }
        return extended;
    }

    /** The time until a server with a new directory is ready. */
    final Map<Figure, Double> timeStart(boolean archive) throws IOException, InterruptedException {
        String setting = "BLOCKDB_CDS=" + (archive ? "use" : "off");
        try (Members server = new Members(
                Product.BLOCKDB, 1, directory().resolve("start"), port, "env", setting, blockdb.toString())) {
            long begun = System.nanoTime();
            server.start();
            return Map.of(Figure.MICROS, (System.nanoTime() - begun) / 1e3);
        }
    }

    /** Starts servers. They end with the part, unless they are closed before. */
    final Members start(Product product, int count, String... program) throws IOException, InterruptedException {
        int first = port + portsUsed;
        portsUsed += count;
        Members members = new Members(product, count, directory().resolve("port-" + first), first, program);
        started.add(members);
        try {
            members.start();
        } catch (IOException e) {
            members.close();
            throw e;
        }
        return members;
    }

    /** The rows of those steps that are wanted. */
    final List<Row> rows(List<Contender> contenders, Step... all) {
        return List.of(all).stream()
                .filter(steps::contains)
                .map(step -> new Row(step, contenders))
                .toList();
    }

    /**
     * Runs the rows on some servers again and again, until their JIT compilers are idle. Saves how long that took.
     *
     * @param share the part of the option {@code --warmup} after which it ends in any case
     */
    final void warmUp(String what, Members members, List<Row> rows, double share) {
        sample(WARM_UP, what, "BlockDB", 1, () -> {
            List<ProcessHandle> processes = members.processes();
            long begun = System.nanoTime();
            long end = begun + (long) (warmUpSeconds(share) * 1e9);
            double compiling;
            long pass;
            do {
                long passBegun = System.nanoTime();
                ProcessorTime used = ProcessorTime.from(processes);
                do {
                    runOnce(members, rows);
                } while (System.nanoTime() - passBegun < scaled(PASS_SECONDS_MIN, 0) * 1e9);
                compiling = used.compilerShare();
                pass = System.nanoTime() - passBegun;
            } while (compiling > COMPILERS_IDLE && System.nanoTime() + pass < end);
            return Map.of(Figure.MICROS, (System.nanoTime() - begun) / 1e3, Figure.COMPILER_SHARE, compiling);
        });
    }

    /** Runs the rows on some servers for a short time each. */
    final void runOnce(Members members, List<Row> rows) throws InterruptedException {
        for (Row row : rows) {
            for (Contender contender : row.contenders()) {
                if (contender.members().equals(members)) {
                    try {
                        contender.measure(row.step(), scaled(0.5, 0.1));
                    } catch (IOException | RuntimeException e) {
                        // If it fails again when it is measured, the results will say so.
                        System.err.println("While warming up, " + row.step().title() + " failed: " + e);
                    }
                }
            }
        }
    }

    /** Measures one round of some rows. In each row the contenders take turns. */
    final void takeTurns(String group, List<Row> rows, int round) {
        for (Row row : rows) {
            for (Contender contender : turns(row.contenders(), round)) {
                sample(group, row.step().title(), contender.name(), round, () -> {
                    settle();
                    return contender.measure(row.step(), seconds());
                });
            }
        }
    }

    /** Waits up to ten seconds for the background work that the last measurement has left. The next one must not pay for it. */
    final void settle() throws IOException, InterruptedException {
        Child.sync();
        List<ProcessHandle> processes =
                started.stream().flatMap(each -> each.processes().stream()).toList();
        for (int i = 0; i < IDLE_POLLS_MAX; i++) {
            long before = ProcessorTime.of(processes);
            Thread.sleep(IDLE_POLL_MILLIS);
            if (ProcessorTime.of(processes) - before < SERVERS_IDLE * IDLE_POLL_MILLIS * 1e6) {
                return;
            }
        }
    }
}
