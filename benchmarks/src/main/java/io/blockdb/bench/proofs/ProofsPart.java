package io.blockdb.bench.proofs;

import io.blockdb.base.TableName;
import io.blockdb.bench.engine.Dataset;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Part;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateVerifier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures proofs through the public API of an embedded database, in one thread. */
@Command(name = "proofs", description = "Measures receipts, consistency proofs, proofs of state and verify.")
public final class ProofsPart extends Part {
    // Groups, rows and systems in the results.
    public static final String PROOFS = "proofs";
    public static final String STATE = "proofs of state";
    public static final String WHOLE = "the whole ledger";
    private static final String MAKE_RECEIPT = "make a receipt, as JSON";
    private static final String CHECK_RECEIPT = "parse and check a receipt";
    private static final String VERIFY = "verify";
    private static final String MAKE_STATE = "prove a key's newest entry";
    private static final String USUAL_BLOCKS = "blocks of 100";

    private static final List<Integer> BLOCKS = List.of(1, 100, 1000);
    private static final int VALUE_BYTES = 100;
    private static final int HASH_BYTES = 32;
    private static final int PAGE = 100;
    private static final int WARM_UPS = 3;

    /**
     * The duration of the first warm-up of the check of a receipt. Bouncy Castle is loaded in the background after 500
     * checks, and must not take over in the middle of a table.
     */
    private static final double SIGNATURE_WARM_UP_SECONDS = 3;

    /** The number of proofs that are kept to be checked. */
    private static final int KEPT = 200;

    @Option(names = "--entries", description = "The entries of each ledger (default ${DEFAULT-VALUE}).")
    private long wanted = 1_000_000;

    @Option(names = "--imported", description = "The rows of the import (default ${DEFAULT-VALUE}).")
    private long imported = 3_000_000;

    @Option(names = "--cli", description = "The command line of BlockDB (default ${DEFAULT-VALUE}).")
    private Path cli = Path.of("target/blockdb/bin/blockdb-cli");

    private final SplittableRandom random = new SplittableRandom(Dataset.SEED);
    private long entries;

    /** Makes or checks a proof, and returns its size in bytes. */
    interface Operation {
        int run() throws Exception;
    }

    private record Row(String group, String title) {}

    public ProofsPart() {
        super("proofs", 8);
    }

    @Override
    protected void measure() {
        entries = (long) scaled((double) wanted, 5_000);
        fact("entries", String.format(Locale.ROOT, "%,d", entries));
        for (int size : BLOCKS) {
            String system = String.format(Locale.ROOT, "blocks of %,d", size);
            attempt(system, () -> ledger(system, size));
        }
        attempt(ProvedImport.GROUP, new ProvedImport(this, cli, (long) scaled((double) imported, 5_000))::measure);
    }

    private void ledger(String system, int blockSize) throws Exception {
        Path directory = Directories.fresh(directory().resolve("ledger"));
        Options options = Options.defaults().withWalSyncIntervalMillis(1000);
        long first;
        try (BlockDb db = BlockDb.open(directory, options)) {
            first = fill(db, entries, blockSize);
        }
        try (BlockDb db = BlockDb.open(directory, options)) {
            Map<Row, Callable<Map<Figure, Double>>> rows = new LinkedHashMap<>();
            List<Signer> signers = List.of(Signer.of(db.keys().get(0).key()));
            Map<String, Operation> receipts = receipts(db, first, signers);
            if (blockSize == BLOCKS.get(0)) {
                Object unused = repeat(
                        Objects.requireNonNull(receipts.get(CHECK_RECEIPT)), scaled(SIGNATURE_WARM_UP_SECONDS, 0));
            }
            receipts.forEach((title, each) -> rows.put(new Row(PROOFS, title), () -> repeat(each)));
            rows.put(new Row(WHOLE, VERIFY), () -> verify(db, VerifyScope.ALL));
            rows.put(new Row(WHOLE, VERIFY + " --quick"), () -> verify(db, new VerifyScope(0, true)));
            measureRows(system, rows);
            if (system.equals(USUAL_BLOCKS)) {
                sample(WHOLE, "switch a table to proved", system, 1, () -> switchOn(db));
                rows.clear();
                states(db, signers).forEach((title, each) -> rows.put(new Row(STATE, title), () -> repeat(each)));
                measureRows(system, rows);
            }
        }
    }

    private void measureRows(String system, Map<Row, Callable<Map<Figure, Double>>> rows) throws Exception {
        rows.forEach((row, how) -> {
            // A run of verify is long enough to compile itself.
            for (int i = 0; i < WARM_UPS && !row.group.equals(WHOLE); i++) {
                attempt("the warm-up of " + row.title, how::call);
            }
        });
        rounds(round -> rows.forEach((row, how) -> sample(row.group, row.title, system, round, how)));
    }

    /** Returns the sequence of the first entry. */
    static long fill(BlockDb db, long entries, int blockSize) throws IOException {
        Dataset data = new Dataset(entries, VALUE_BYTES, Dataset.SEED);
        long first = Long.MAX_VALUE;
        for (long place = 0; place < entries; ) {
            WriteBatch batch = new WriteBatch();
            for (long end = Math.min(entries, place + blockSize); place < end; place++) {
                long number = data.shuffled(place);
                batch.put(Dataset.keyOf(number), data.value(number, 0));
            }
            first = Math.min(first, db.write(batch).sequence());
        }
        return first;
    }

    private Map<String, Operation> receipts(BlockDb db, long first, List<Signer> signers) throws IOException {
        Checkpoint checkpoint = db.checkpoint();
        List<byte[]> kept = new ArrayList<>();
        for (int i = 0; i < KEPT; i++) {
            kept.add(db.receipt(first + random.nextLong(entries), checkpoint).toJsonBytes());
        }
        Map<String, Operation> rows = new LinkedHashMap<>();
        rows.put(
                MAKE_RECEIPT,
                () -> db.receipt(first + random.nextLong(entries), checkpoint).toJsonBytes().length);
        Operation check = () -> {
            byte[] json = kept.get(random.nextInt(KEPT));
            // A verifier that is used again would remember the signature.
            ReceiptVerifier.verify(Receipt.parse(json), signers, 1);
            return json.length;
        };
        rows.put(CHECK_RECEIPT, check);
        rows.put("the same, without Bouncy Castle", () -> {
            System.setProperty("blockdb.bouncycastle", "false");
            try {
                return check.run();
            } finally {
                System.clearProperty("blockdb.bouncycastle");
            }
        });
        rows.put("the same, under a checkpoint that was checked before", () -> {
            byte[] json = kept.get(random.nextInt(KEPT));
            ReceiptVerifier.verifyUnder(Receipt.parse(json), checkpoint);
            return json.length;
        });
        rows.put("make a consistency proof from any earlier size", () -> {
            long size = checkpoint.treeSize();
            ConsistencyProof proof = db.consistency(1 + random.nextLong(size - 1), size);
            return proof.path().size() * HASH_BYTES;
        });
        return rows;
    }

    private Map<Figure, Double> switchOn(BlockDb db) throws IOException {
        long begun = System.nanoTime();
        db.provedTables().set(TableName.DEFAULT, true, "");
        db.provedTables().build(TableName.DEFAULT, (done, total) -> {});
        return Map.of(Figure.PER_SECOND, entries * 1e9 / (System.nanoTime() - begun));
    }

    private Map<String, Operation> states(BlockDb db, List<Signer> signers) throws IOException {
        Map<String, Supplier<StateQuestion>> questions = new LinkedHashMap<>();
        questions.put(MAKE_STATE, () -> StateQuestion.key(TableName.DEFAULT, Dataset.keyOf(random.nextLong(entries))));
        questions.put(
                "prove that a key is absent",
                () -> StateQuestion.key(TableName.DEFAULT, Dataset.missingKey(random.nextLong(entries))));
        questions.put("prove all 100 keys of a range", () -> {
            long from = random.nextLong(entries - PAGE);
            return StateQuestion.range(TableName.DEFAULT, Dataset.keyOf(from), Dataset.keyOf(from + PAGE));
        });
        Map<String, Operation> rows = new LinkedHashMap<>();
        for (Map.Entry<String, Supplier<StateQuestion>> each : questions.entrySet()) {
            StateQuestion question = each.getValue().get();
            byte[] json = prove(db, question);
            rows.put(each.getKey(), () -> prove(db, each.getValue().get()).length);
            rows.put(each.getKey().replace("prove", "check"), () -> {
                StateVerifier.verify(StateProof.parse(json), question, new Keyring(signers, 1));
                return json.length;
            });
        }
        return rows;
    }

    private static byte[] prove(BlockDb db, StateQuestion question) throws IOException {
        return db.provedTables().prove(question, PAGE).toJson().getBytes(StandardCharsets.UTF_8);
    }

    private Map<Figure, Double> repeat(Operation operation) throws Exception {
        return repeat(operation, scaled(0.3, 0.02));
    }

    static Map<Figure, Double> repeat(Operation operation, double seconds) throws Exception {
        long begun = System.nanoTime();
        long end = begun + (long) (seconds * 1e9);
        double bytes = 0;
        long count = 0;
        do {
            bytes += operation.run();
            count++;
        } while (System.nanoTime() < end);
        return Map.of(Figure.MICROS, (System.nanoTime() - begun) / 1e3 / count, Figure.BYTES, bytes / count);
    }

    private Map<Figure, Double> verify(BlockDb db, VerifyScope scope) throws IOException {
        long begun = System.nanoTime();
        VerifyReport report = db.verify(scope, (done, total, blocks) -> {});
        double seconds = (System.nanoTime() - begun) / 1e9;
        if (!report.valid()) {
            throw new IllegalStateException("a new database is not valid: " + report.failures());
        }
        return Map.of(Figure.PER_SECOND, entries / seconds, Figure.BYTES_PER_SECOND, report.bytes() / seconds);
    }
}
