package io.blockdb.bench.servers;

import io.blockdb.bench.load.Entries;
import io.blockdb.bench.run.Baseline;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Part;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientBuilder;
import io.blockdb.client.Key;
import io.blockdb.client.Scan;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the calls with a proof through the clients, each beside the same call without one. */
@Command(name = "verified", description = "Measures verified and proved calls beside plain ones, through the clients.")
public final class VerifiedPart extends Part {
    // The groups and the systems in the results.
    public static final String CALLS = "calls with a proof";
    public static final String SPACE = "space";
    public static final String PLAIN = "plain";
    public static final String CHECKED = "with its proof";
    public static final String JDK_ONLY = "without Bouncy Castle";
    public static final String STORED = "on disk";

    // The rows that the summary shows.
    public static final String GET = "verified get";
    public static final String PROVED_GET = "proved get";
    public static final String AGED_GET = PROVED_GET + " that may be a second old";
    public static final String BESIDE = ", beside 100 puts a second";
    public static final String WRITE = "verified write";
    public static final String CLUSTER_WRITE = WRITE + " in a cluster, signed by a majority";

    private static final int THREADS = 16;
    private static final int VALUE_BYTES = 100;
    private static final int BATCH = 100;
    private static final long BESIDE_NANOS = 10_000_000;

    @Option(names = "--blockdb", description = "The server of BlockDB (default ${DEFAULT-VALUE}).")
    private Path blockdb = Path.of("target/blockdb/bin/blockdb-server");

    @Option(names = "--port", description = "The first of 4 ports. Those 100 higher are used too.")
    private int port = 24100;

    @Option(names = "--seconds", description = "The duration of a measurement (default ${DEFAULT-VALUE}).")
    private double seconds = 1;

    @Option(
            names = "--warmup",
            description = "Seconds of load before the rounds, alone and in the cluster (default ${DEFAULT-VALUE}).")
    private int warmup = 80;

    @Option(names = "--rows", description = "Only the rows whose titles match this regular expression.")
    private String wanted = ".*";

    private final AtomicLong written = new AtomicLong();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private int entries;

    /** @param script whether each measurement starts a program, which warms itself up */
    private record Row(
            String title, boolean script, Callable<Map<Figure, Double>> plain, Callable<Map<Figure, Double>> checked) {}

    private interface Comparison {
        void run(List<Row> rows) throws Exception;
    }

    public VerifiedPart() {
        super("verified", 10);
    }

    @Override
    protected void check() throws IOException {
        if (!Files.isExecutable(blockdb)) {
            throw new IOException(blockdb + " is missing. Build it with mvn -q -B -DskipTests package");
        }
    }

    @Override
    protected void measure() {
        entries = (int) scaled(100_000, 1_000);
        fact("entries", String.format(Locale.ROOT, "%,d", entries));
        attempt("one server", this::alone);
        attempt("three members", this::cluster);
        space("a lone put", 1, client -> client::put);
        space("a lone put in a cluster", 3, client -> client::put);
        space("a lone verified write", 1, client -> client.verified()::put);
        threads.shutdownNow();
    }

    /** The bytes on disk for each write that has a block to itself. */
    private void space(String title, int count, Function<BlockDbClient, BiConsumer<Key, byte[]>> put) {
        if (!title.matches(wanted)) {
            return;
        }
        sample(SPACE, title, STORED, 1, () -> {
            try (Members members = members(blockdb, count, port)) {
                members.start();
                // A stop writes the index only after more than 1 MiB of ledger.
                double writes = scaled(6_000, 100);
                Entries data = Entries.fresh(0);
                try (BlockDbClient client = client(count, port)) {
                    for (int i = 0; i < writes; i++) {
                        ByteBuffer key = ByteBuffer.allocate(Entries.KEY_BYTES);
                        ByteBuffer value = ByteBuffer.allocate(Entries.VALUE_BYTES);
                        data.key(key, 0);
                        data.value(value, 0);
                        put.apply(client).accept(Key.of(key.array()), value.array());
                    }
                }
                return Map.of(Figure.BYTES, members.stopAndMeasure(members.leader()) / writes);
            }
        });
    }

    private void alone() throws Exception {
        Baseline baseline = baseline();
        withRows(blockdb, port, rows -> {
            if (baseline == null) {
                compare(rows, List.of());
            } else {
                withRows(baseline.server(), port + 1, ofBaseline -> compare(rows, ofBaseline));
            }
        });
    }

    /** Starts and fills one server, and offers its rows while it runs. The clients are always those of this build. */
    private void withRows(Path program, int first, Comparison comparison) throws Exception {
        try (Members server = members(program, 1, first)) {
            server.start();
            try (BlockDbClient client = client(1, first);
                    BlockDbClient other = client(1, first)) {
                fill(client);
                Supplier<?> get = () -> client.get(stored()).orElseThrow();
                Supplier<?> verified =
                        () -> client.verified().get(stored()).first().orElseThrow();
                Supplier<?> proved = () -> client.proved().get(stored()).orElseThrow();
                Supplier<?> aged = () ->
                        client.proved().get(stored(), Duration.ofSeconds(1)).orElseThrow();
                Supplier<?> put = () -> client.put(fresh("default"), value());
                Supplier<?> otherPut = () -> other.put(fresh("default"), value());
                Supplier<?> write = () -> client.put(fresh("written"), value());
                Supplier<?> verifiedWrite = () -> client.verified().put(fresh("written"), value());
                Supplier<?> scan = () -> count(client.scan(Scan.of("default").prefix(prefix())));
                String key = client.verifierKeys().get(0);
                comparison.run(List.of(
                        row(GET, server, THREADS, get, verified),
                        beside(row(GET + BESIDE, server, THREADS, get, verified), put),
                        beside(row(GET + BESIDE + " of another client", server, THREADS, get, verified), otherPut),
                        row(PROVED_GET, server, THREADS, get, proved),
                        beside(row(PROVED_GET + BESIDE, server, THREADS, get, proved), put),
                        beside(row(AGED_GET + BESIDE, server, THREADS, get, aged), put),
                        row(
                                "verified scan of 111 rows",
                                server,
                                1,
                                scan,
                                () -> count(client.verified().scan("default", prefix()))),
                        row(
                                "proved scan of 111 rows",
                                server,
                                1,
                                scan,
                                () -> count(client.proved().scan("default", prefix()))),
                        script(GET + " in Python, one at a time", first, key, "python3", "benchmarks/clients/gets.py"),
                        script(GET + " in JavaScript", first, key, "node", "benchmarks/clients/gets.mjs"),
                        row(WRITE, server, THREADS, write, verifiedWrite),
                        row(WRITE + ", one at a time", server, 1, write, verifiedWrite)));
            }
        }
    }

    private void cluster() throws Exception {
        if (!CLUSTER_WRITE.matches(wanted)) {
            return;
        }
        try (Members members = members(blockdb, 3, port + 1)) {
            members.start();
            try (BlockDbClient client = client(3, port + 1)) {
                Row write = row(
                        CLUSTER_WRITE,
                        members,
                        THREADS,
                        () -> client.put(fresh("written"), value()),
                        () -> client.verified().put(fresh("written"), value()));
                compare(List.of(write), List.of());
            }
        }
    }

    private Members members(Path program, int count, int first) {
        return new Members(Product.BLOCKDB, count, directory().resolve("port-" + first), first, program.toString());
    }

    /** A client that requires the signatures of a majority. Each member adds its key soon after its start. */
    private static BlockDbClient client(int count, int first) throws Exception {
        BlockDbClientBuilder builder = BlockDbClient.builder(
                IntStream.range(first, first + count).mapToObj(Product::url).toArray(String[]::new));
        List<Signer> signers = new ArrayList<>();
        try (BlockDbClient asking = builder.build()) {
            while (asking.verifierKeys().size() < count) {
                Thread.sleep(100);
            }
            for (String key : asking.verifierKeys()) {
                signers.add(Signer.of(VerifierKey.parse(key)));
            }
        }
        return builder.signers(signers, count / 2 + 1).build();
    }

    private void fill(BlockDbClient client) {
        for (int i = 0; i < entries; ) {
            Batch batch = new Batch();
            do {
                batch.put(Key.of("key-" + i), value());
            } while (++i % BATCH != 0);
            client.write(batch);
        }
        client.setProved("default", true);
    }

    private Key stored() {
        return Key.of("key-" + ThreadLocalRandom.current().nextInt(entries));
    }

    /** A stored key, which is also the start of 10 keys with one more digit and of 100 with two. */
    private String prefix() {
        return "key-" + ThreadLocalRandom.current().nextInt(entries / 1000, entries / 100);
    }

    private static long count(Iterable<?> rows) {
        return StreamSupport.stream(rows.spliterator(), false).count();
    }

    private Key fresh(String table) {
        return Key.of(table, "new-" + written.incrementAndGet());
    }

    private static byte[] value() {
        byte[] value = new byte[VALUE_BYTES];
        ThreadLocalRandom.current().nextBytes(value);
        return value;
    }

    /** @param ofBaseline the same rows on the baseline's server, or none */
    private void compare(List<Row> all, List<Row> ofBaseline) throws Exception {
        warmUp(all);
        warmUp(ofBaseline);
        Baseline baseline = baseline();
        rounds(round -> {
            for (int i = 0; i < all.size(); i++) {
                Row row = all.get(i);
                if (!row.title.matches(wanted)) {
                    continue;
                }
                Map<String, Callable<Map<Figure, Double>>> systems = new LinkedHashMap<>();
                systems.put(PLAIN, row.plain);
                systems.put(CHECKED, row.checked);
                if (!row.script) {
                    systems.put(JDK_ONLY, () -> withoutBouncyCastle(row.checked));
                }
                if (baseline != null && !ofBaseline.isEmpty()) {
                    systems.put(baseline.system(PLAIN), ofBaseline.get(i).plain);
                    systems.put(baseline.system(CHECKED), ofBaseline.get(i).checked);
                }
                for (var system : turns(List.copyOf(systems.entrySet()), round)) {
                    sample(CALLS, row.title, system.getKey(), round, system.getValue());
                }
            }
        });
    }

    private void warmUp(List<Row> all) {
        List<Row> rows = all.stream()
                .filter(row -> !row.script && row.title.matches(wanted))
                .toList();
        // A checked call has more code to compile and runs less often, so it gets two turns of three.
        for (double left = scaled(warmup, 0); left > 0 && !rows.isEmpty(); ) {
            for (Row row : rows) {
                attempt("the warm-up of " + row.title, () -> {
                    row.checked.call();
                    row.plain.call();
                    withoutBouncyCastle(row.checked);
                });
                left -= 3 * seconds;
            }
        }
    }

    private static Map<Figure, Double> withoutBouncyCastle(Callable<Map<Figure, Double>> measurement) throws Exception {
        System.setProperty("blockdb.bouncycastle", "false");
        try {
            return measurement.call();
        } finally {
            System.clearProperty("blockdb.bouncycastle");
        }
    }

    private Row row(String title, Members servers, int count, Supplier<?> plain, Supplier<?> checked) {
        return new Row(title, false, () -> repeat(servers, count, plain), () -> repeat(servers, count, checked));
    }

    private Map<Figure, Double> repeat(Members servers, int count, Supplier<?> call) throws Exception {
        long serverTime = ProcessorTime.of(servers.processes());
        long ownTime = ProcessorTime.of(ProcessHandle.current());
        long begun = System.nanoTime();
        long end = begun + (long) (scaled(seconds, 0.2) * 1e9);
        AtomicLong longest = new AtomicLong();
        Callable<Long> caller = () -> {
            long calls = 0;
            for (long now = System.nanoTime(); calls == 0 || now < end; calls++) {
                long before = now;
                Object unused = call.get();
                now = System.nanoTime();
                if (now - before > longest.get()) {
                    longest.accumulateAndGet(now - before, Math::max);
                }
            }
            return calls;
        };
        double calls = 0;
        for (Future<Long> done : threads.invokeAll(Collections.nCopies(count, caller))) {
            calls += done.get();
        }
        return Map.of(
                Figure.PER_SECOND, calls * 1e9 / (System.nanoTime() - begun),
                Figure.MAX_MICROS, longest.get() / 1e3,
                Figure.CPU_MICROS, (ProcessorTime.of(servers.processes()) - serverTime) / 1e3 / calls,
                Figure.CLIENT_CPU_MICROS, (ProcessorTime.of(ProcessHandle.current()) - ownTime) / 1e3 / calls);
    }

    private Row beside(Row row, Supplier<?> put) {
        return new Row(row.title, false, () -> beside(row.plain, put), () -> beside(row.checked, put));
    }

    private Map<Figure, Double> beside(Callable<Map<Figure, Double>> measurement, Supplier<?> put) throws Exception {
        Future<Map<Figure, Double>> measured = threads.submit(measurement);
        for (long next = System.nanoTime(); !measured.isDone(); next += BESIDE_NANOS) {
            LockSupport.parkNanos(next - System.nanoTime());
            Object unused = put.get();
        }
        return measured.get();
    }

    /** A program that warms up, and prints its calls a second. */
    private Row script(String title, int server, String key, String program, String file) {
        return new Row(
                title,
                true,
                () -> run(server, key, program, file, "plain"),
                () -> run(server, key, program, file, "verified"));
    }

    private Map<Figure, Double> run(int server, String key, String program, String file, String call)
            throws IOException {
        String duration = Double.toString(scaled(seconds, 0.2));
        String rate = Child.output(program, file, Product.url(server), key, Integer.toString(entries), duration, call);
        return Map.of(Figure.PER_SECOND, Double.parseDouble(rate));
    }
}
