package io.blockdb.db;

import io.blockdb.db.signing.Receipts;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.proof.SigningKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures receipts under an existing checkpoint: for random entries of all blocks, and for blocks that were requested
 * recently. It is in this package because the state of an engine is not public.
 *
 * <p>Only some blocks have the given number of entries, so that these have a million entries in total. All others have
 * one entry, because writing a million blocks with a thousand entries would take hours.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(value = 1, jvmArgsAppend = "-Xmx2g")
public class ReceiptBenchmark {
    private static final int VALUE_LENGTH = 100;
    private static final int RECENT_BLOCKS = 20;
    private static final int RECEIPTS_TO_VERIFY = 1000;
    private static final int ENTRIES_ASKED_FOR = 1_000_000;

    /** Number of entries in the requested blocks. */
    @Param({"1", "100", "1000"})
    private int entries;

    /** Blocks of the ledger. */
    @Param("1000000")
    private int blocks;

    private final Random random = new Random(1);
    private final List<Long> firstSequences = new ArrayList<>();
    private final List<String> received = new ArrayList<>();
    private int asked;
    private @Nullable Path directory;
    private @Nullable Setting setting;

    /** The objects that the benchmarks use. */
    private record Setting(BlockDb database, Receipts receipts, Checkpoint checkpoint, CheckpointVerifier verifier) {}

    /** Fills a ledger without waiting for the disk. */
    @Setup
    public void fill() throws IOException {
        Path made = Files.createTempDirectory("blockdb-bench");
        directory = made;
        BlockDb database = BlockDb.open(made, Options.defaults().withWalSyncIntervalMillis(10_000));
        int every = Math.max(1, blocks / Math.max(1, ENTRIES_ASKED_FOR / entries));
        byte[] value = new byte[VALUE_LENGTH];
        long key = 0;
        for (int block = 1; block < blocks; block++) {
            boolean wanted = block % every == 0;
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < (wanted ? entries : 1); i++) {
                random.nextBytes(value);
                batch.put(ByteBuffer.allocate(Long.BYTES).putLong(key++).array(), value.clone());
            }
            long sequence = database.write(batch).sequence();
            if (wanted) {
                firstSequences.add(sequence);
            }
        }
        Engine engine = database.engine();
        engine.sync();
        SigningKey signingKey = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
        Origin origin = new Origin(Origin.DEFAULT_NAME, engine.state().ledger().ledgerId());
        Checkpoint checkpoint = Checkpoint.sign(
                origin,
                engine.state().ledger().tree().size(),
                engine.state().ledger().tree().root(),
                List.of(signingKey));
        CheckpointVerifier verifier = new CheckpointVerifier(List.of(Signer.of(signingKey.verifierKey(origin))), 1);
        Receipts receipts = new Receipts(engine.state());
        setting = new Setting(database, receipts, checkpoint, verifier);
        for (int i = 0; i < RECEIPTS_TO_VERIFY; i++) {
            received.add(receipts.of(any(firstSequences.size()), checkpoint).toJson());
        }
    }

    /** Deletes it. */
    @TearDown
    public void delete() throws IOException {
        setting().database.close();
        if (directory != null) {
            try (Stream<Path> paths = Files.walk(directory)) {
                for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }

    private Setting setting() {
        Setting made = setting;
        if (made == null) {
            throw new IllegalStateException("the ledger was not filled");
        }
        return made;
    }

    /** A random sequence number in one of the first {@code ofBlocks} large blocks. */
    private long any(int ofBlocks) {
        return firstSequences.get(random.nextInt(ofBlocks)) + random.nextInt(entries);
    }

    /** A receipt for a random entry. */
    @Benchmark
    public Receipt anyEntry() throws IOException {
        return setting().receipts.of(any(firstSequences.size()), setting().checkpoint);
    }

    /** A receipt for an entry in one of a few blocks. */
    @Benchmark
    public Receipt recentBlock() throws IOException {
        return setting().receipts.of(any(Math.min(RECENT_BLOCKS, firstSequences.size())), setting().checkpoint);
    }

    /** Like {@link #anyEntry}, with the conversion to JSON. */
    @Benchmark
    public byte[] anyEntryAsJson() throws IOException {
        return anyEntry().toJsonBytes();
    }

    /** Parses a receipt and verifies it completely, including its signature. */
    @Benchmark
    public Object verify() throws IOException, ProofException {
        asked = (asked + 1) % received.size();
        try {
            return ReceiptVerifier.verify(Receipt.parse(received.get(asked)), setting().verifier);
        } catch (MalformedException e) {
            throw new IllegalStateException("a new receipt is not valid", e);
        }
    }
}
