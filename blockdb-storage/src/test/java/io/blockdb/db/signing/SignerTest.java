package io.blockdb.db.signing;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A database whose key is outside the process. */
@Timeout(120)
class SignerTest {
    private static final Options PLAIN = Options.defaults().withCheckpointIntervalMillis(0);

    @TempDir
    private Path temp;

    private final Service service = new Service(1);
    private final Options outside = PLAIN.withSigner(service);

    /** A key service with versions, which can fail, lie and hang. */
    private static final class Service implements KeyHolder {
        final List<SigningKey> versions = new CopyOnWriteArrayList<>();
        final AtomicInteger calls = new AtomicInteger();
        final AtomicInteger checkpointsLeft = new AtomicInteger(Integer.MAX_VALUE);
        volatile boolean down;
        volatile boolean lies;
        volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

        Service(int seed) {
            add(seed);
        }

        void add(int seed) {
            versions.add(key(seed));
        }

        private void enter() throws IOException {
            // Read first: a test may replace the gate as soon as it sees the call.
            CompletableFuture<Boolean> entered = gate;
            calls.incrementAndGet();
            if (!entered.join() || down) {
                throw new IOException("it is down");
            }
        }

        @Override
        public List<byte[]> publicKeys() throws IOException {
            enter();
            return versions.stream().map(key -> key.publicKeys().get(0)).toList();
        }

        @Override
        public byte[] sign(byte[] publicKey, byte[] message) throws IOException {
            down |= new String(message, UTF_8).startsWith("blockdb/") && checkpointsLeft.getAndDecrement() == 0;
            enter();
            return versions.stream()
                    .filter(key -> Arrays.equals(key.publicKeys().get(0), publicKey))
                    .findFirst()
                    .orElseThrow()
                    .sign(publicKey, lies ? new byte[1] : message);
        }

        @Override
        public String toString() {
            return "service";
        }
    }

    private static SigningKey key(int seed) {
        byte[] bytes = new byte[SigningKey.SEED_LENGTH];
        Arrays.fill(bytes, (byte) seed);
        return SigningKey.of(bytes);
    }

    private BlockDb open(Options options) throws IOException {
        return BlockDb.open(temp.resolve("db"), options);
    }

    private static void put(BlockDb db) throws IOException {
        db.put(("after " + db.snapshot().height()).getBytes(UTF_8), "v".getBytes(UTF_8));
    }

    private long keyFiles() throws IOException {
        try (Stream<Path> files = Files.list(temp.resolve("db/keys"))) {
            return files.filter(file -> file.toString().contains(".pem")).count();
        }
    }

    private static void assertRefused(String part, Executable work) {
        String message = assertThrows(CannotSignException.class, work).getMessage();
        assertTrue(message.contains(part), message);
    }

    private static long behind(BlockDb db, String duty) {
        return db.duties().stream()
                .filter(each -> each.name().equals(duty))
                .findAny()
                .orElseThrow()
                .behind();
    }

    @Test
    @Tag("gate")
    void theWorkThatWritersWaitForGoesOnWhileTheSignerHangs() throws Exception {
        TableName table = TableName.of("events");
        try (BlockDb db = open(outside.withCheckpointIntervalMillis(3_600_000))) {
            db.createTable(table, TablePolicy.VERSIONED, false);
            db.provedTables().set(table, true, "");
            Checkpoint before = db.checkpoint();
            byte[] key = {1};
            db.put(table, key, key);
            service.gate = new CompletableFuture<>();
            FutureTask<?> proof = new FutureTask<>(() -> db.provedTables().prove(StateQuestion.key(table, key), 1));
            try {
                new Thread(proof).start();
                await("the signer hangs", () -> service.gate.getNumberOfDependents() > 0);
                byte[] value = new byte[1 << 20];
                Seed.random().nextBytes(value);
                for (int i = 0; i < 70; i++) {
                    value[0]++;
                    db.put(table, key, value);
                }
                await(
                        "nothing is behind",
                        () -> db.engine().throttle().pressure() == 0
                                && behind(db, "proofs") == 0
                                && behind(db, "read_back") < 48 << 20);
                assertFalse(proof.isDone());
                assertEquals(before, db.newestCheckpoint());
            } finally {
                service.gate.complete(true);
            }
            proof.get();
            assertNotNull(db.receipt(table, key), "a receipt is not put off");
        }
    }

    /** Rotates, and checks that the old key vouches for the new one, which then signs. */
    private VerifierKey rotate(Options options, VerifierKey old) throws Exception {
        try (BlockDb db = open(options)) {
            KeyRotation rotation = db.rotateKey();
            assertEquals(List.of(old), rotation.retired());
            assertTrue(Checkpoint.parse(rotation.handover().checkpoint()).isSignedBy(old));
            put(db);
            assertTrue(db.checkpoint().isSignedBy(rotation.key()));
            assertNull(db.stats().signingProblem());
            return rotation.key();
        }
    }

    @Test
    void aNewDatabaseNeedsTheSignerAndKeepsNoPrivateKey() throws Exception {
        service.down = true;
        assertRefused("a new database needs its first key, but the signer service does not work", () -> open(outside));
        service.down = false;
        service.add(2);
        try (BlockDb db = open(outside)) {
            put(db);
            VerifierKey key = db.keys().get(0).key();
            assertArrayEquals(key(2).publicKeys().get(0), key.publicKey());
            assertTrue(db.checkpoint().isSignedBy(key));
        }
        assertEquals(0, keyFiles());
        int calls = service.calls.get();
        try (BlockDb db = open(outside.withReadOnly(true))) {
            assertNotNull(db.receipt(db.stats().entries() - 1));
        }
        assertEquals(calls, service.calls.get(), "a reader calls no signer");
    }

    @Test
    void anOutageStopsProofsAndNoWriteAndEndsByItself() throws Exception {
        open(outside).close();
        service.down = true;
        Options hourly = outside.withCheckpointIntervalMillis(3_600_000);
        try (BlockDb db = open(hourly)) {
            put(db);
        }
        try (BlockDb db = open(hourly)) {
            await("a signing problem", () -> db.stats().signingProblem() != null);
            assertEquals(
                    "the signer service does not work: it is down", db.stats().signingProblem());
            put(db);
            assertRefused("it is down", db::checkpoint);
            assertRefused("it is down", db::rotateKey);
            assertRefused("it is down", db::replaceLostKey);
            assertRefused("it is down", db::addNodeKey);
            service.down = false;
            await(
                    "all blocks are signed",
                    () -> db.stats().signedBlocks() == db.stats().blocks());
            assertNull(db.stats().signingProblem());
            assertEquals(1, db.keys().size());
        }
        assertEquals(0, keyFiles());
    }

    @Test
    @Tag("gate")
    void aSignerThatHangsHoldsUpFewRequestsAndNoWrite() throws Exception {
        try (BlockDb db = open(outside)) {
            Checkpoint first = db.checkpoint();
            put(db);
            CompletableFuture<Boolean> hanging = new CompletableFuture<>();
            service.gate = hanging;
            int calls = service.calls.get();
            FutureTask<Checkpoint> asked = new FutureTask<>(db::checkpoint);
            new Thread(asked).start();
            await("a call of the signer", () -> service.calls.get() > calls);
            service.gate = new CompletableFuture<>();

            List<FutureTask<Checkpoint>> more = Stream.generate(() -> new FutureTask<>(db::checkpoint))
                    .limit(16 + 6)
                    .toList();
            more.forEach(request -> new Thread(request).start());
            try {
                await(
                        "six calls end",
                        () -> more.stream().filter(FutureTask::isDone).count() == 6);
                assertRefused("is slow, and other requests wait", db::checkpoint);
                put(db);
                assertEquals(first, db.newestCheckpoint());
                assertNotNull(db.receipt(0));
            } finally {
                hanging.complete(false);
            }
            await("all calls end", () -> asked.isDone() && more.stream().allMatch(FutureTask::isDone));

            // The signer hangs again, but nobody waits for it.
            assertRefused("it is down", db::checkpoint);
            assertNotNull(db.stats().signingProblem());
        } finally {
            service.gate.complete(false);
        }
    }

    @Test
    void requestsThatWaitShareOneSignature() throws Exception {
        try (BlockDb db = open(outside)) {
            db.checkpoint();
            int calls = service.calls.get();
            service.gate = new CompletableFuture<>();
            List<FutureTask<Checkpoint>> requests = new ArrayList<>();
            try {
                for (int i = 0; i < 5; i++) {
                    put(db);
                    requests.add(new FutureTask<>(db::checkpoint));
                    Thread thread = new Thread(requests.get(i));
                    thread.start();
                    await(
                            "the thread waits for the signer",
                            () -> thread.getState().name().endsWith("WAITING") && service.calls.get() > calls);
                }
            } finally {
                service.gate.complete(true);
            }
            for (FutureTask<Checkpoint> request : requests.subList(1, requests.size())) {
                assertEquals(db.snapshot().height() + 1, request.get().treeSize());
            }
        }
    }

    @Test
    void aWrongSignatureIsNeitherStoredNorHandedOut() throws Exception {
        try (BlockDb db = open(outside)) {
            Checkpoint first = db.checkpoint();
            put(db);
            service.lies = true;
            assertRefused("its signature does not fit its public key", db::checkpoint);
            assertEquals(first, db.newestCheckpoint());
            assertEquals(first.note(), Files.readString(temp.resolve("db/keys/ANCHOR")));
        }
    }

    @Test
    @Tag("gate")
    void theKeyMovesBetweenFilesVersionsAndSigners() throws Exception {
        VerifierKey key;
        try (BlockDb db = open(PLAIN)) {
            key = db.keys().get(0).key();
        }
        try (BlockDb db = open(outside)) {
            put(db);
            assertRefused("'key rotate' adds its key", db::checkpoint);
        }
        key = rotate(outside, key);

        try (BlockDb db = open(outside)) {
            assertRefused("has no newer key", db::rotateKey);
            service.add(2);
            put(db);
            assertTrue(db.checkpoint().isSignedBy(key), "the ledger pins the version");
        }
        key = rotate(outside, key);
        assertArrayEquals(key(2).publicKeys().get(0), key.publicKey());

        Service other = new Service(3);
        key = rotate(PLAIN.withSigner(other).withPreviousSigner(service), key);
        try (BlockDb db = open(outside)) {
            put(db);
            assertRefused("was retired", db::checkpoint);
        }
        assertEquals(1, keyFiles());

        Path file = Files.writeString(temp.resolve("own.pem"), key(4).toPem());
        key = rotate(PLAIN.withSigningKey(file).withPreviousSigner(other), key);
        other.add(5);
        key = rotate(PLAIN.withSigningKey(file).withSigner(other), key);
        assertEquals(1, keyFiles());

        key = rotate(PLAIN.withPreviousSigner(other), key);
        other.down = true;
        rotate(PLAIN.withPreviousSigner(other), key);
    }

    @Test
    void theOldKeySignsWhileTheKeyOfANewSignerIsPrepared() throws Exception {
        VerifierKey old;
        try (BlockDb db = open(PLAIN)) {
            old = db.keys().get(0).key();
            db.prepareKey(""); // The operator then decides for a signer.
        }
        VerifierKey next;
        try (BlockDb db = open(outside)) {
            next = db.prepareKey("").key();
            assertArrayEquals(key(1).publicKeys().get(0), next.publicKey());
            put(db);
            assertTrue(db.checkpoint().isSignedBy(old));
            assertNull(db.stats().signingProblem());
        }
        service.down = true;
        try (BlockDb db = open(outside)) {
            put(db);
            assertTrue(db.checkpoint().isSignedBy(old));
            assertRefused("it is down", db::rotateKey);
        }
        service.down = false;
        service.add(2);
        try (BlockDb db = open(outside)) {
            KeyRotation rotation = db.rotateKey();
            assertEquals(next, rotation.key());
            assertEquals(2, rotation.retired().size());
            assertTrue(db.checkpoint().isSignedBy(next));
        }
    }

    @Test
    void aPreparedKeyDoesNotStepInForASignerThatIsDown() throws Exception {
        open(outside).close();
        try (BlockDb db = open(PLAIN.withPreviousSigner(service))) {
            db.prepareKey("");
        }
        service.down = true;
        try (BlockDb db = open(PLAIN.withPreviousSigner(service))) {
            put(db);
            assertRefused("it is down", db::checkpoint);
        }
    }

    @Test
    void aRotationSurvivesAnOutageAtEachOfItsCheckpoints() throws Exception {
        try (BlockDb db = open(outside)) {
            VerifierKey old = db.keys().get(0).key();
            service.add(2);
            service.checkpointsLeft.set(0);
            assertRefused("it is down", db::rotateKey);
            service.checkpointsLeft.set(1);
            service.down = false;
            await("no signing problem", () -> db.stats().signingProblem() == null);

            KeyRotation rotation = db.rotateKey();

            assertTrue(service.down, "the new key has signed nothing yet");
            assertTrue(Checkpoint.parse(rotation.handover().checkpoint()).isSignedBy(old));
            service.down = false;
            await("no signing problem", () -> db.stats().signingProblem() == null);
            assertTrue(db.checkpoint().isSignedBy(rotation.key()));
            assertEquals(2, db.keys().size());
        }
    }

    @Test
    void aKeyThatTheSignerHasLostIsReplacedByItsNewOne() throws Exception {
        try (BlockDb db = open(outside)) {
            assertThrows(IllegalArgumentException.class, db::replaceLostKey);
            service.add(2);
            service.versions.remove(0);
            KeyRotation rotation = db.replaceLostKey();
            assertArrayEquals(key(2).publicKeys().get(0), rotation.key().publicKey());
            assertTrue(db.checkpoint().isSignedBy(rotation.key()));
        }
        assertEquals(0, keyFiles());
    }
}
