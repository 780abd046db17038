package io.blockdb.db.signing;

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
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.Revision;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.io.WritableFile;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Changing the signing key, losing it, and using a configured one. */
@Timeout(300)
class KeyRotationTest {
    private static final Path KEYS = Workload.ROOT.resolve("keys");
    private static final Path GIVEN = Path.of("/safe/key");

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final Options options = options(disk, 5);

    private static Options options(MemoryFileSystem files, long seed) {
        return Workload.options(files, seed).withCheckpointIntervalMillis(0);
    }

    private static BlockDb open(Options options) throws IOException {
        return BlockDb.open(Workload.ROOT, options);
    }

    private static Path pem(VerifierKey key) {
        return KEYS.resolve(key.keyId() + ".pem");
    }

    private static String refusal(BlockDb db) {
        return String.valueOf(
                assertThrows(CannotSignException.class, db::checkpoint).getMessage());
    }

    private static boolean signed(BlockDb db, VerifierKey key) throws IOException {
        return CheckpointSignatures.problem(db.checkpoint(), List.of(key)) == null;
    }

    private static ProvedEntry verified(@Nullable Receipt receipt, VerifierKey... keys) {
        try {
            return ReceiptVerifier.verify(Objects.requireNonNull(receipt), List.of(Signer.of(keys)), 1);
        } catch (ProofException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void oldKeySignsTheEntryOfTheNewOneAndRetires() throws IOException {
        try (BlockDb db = open(options)) {
            VerifierKey old = db.keys().get(0).key();
            db.put("a".getBytes(UTF_8), new byte[1]);
            assertTrue(signed(db, old));
            Receipt before = db.receipt("a".getBytes(UTF_8));
            KeyRotation rotation = db.rotateKey();
            assertEquals(List.of(old), rotation.retired());
            ProvedEntry proved = verified(rotation.handover(), old);
            assertEquals("_keys", proved.table().toString());
            assertEquals(rotation.key().keyId(), new String(proved.key(), UTF_8));
            assertFalse(signed(db, old));
            assertTrue(signed(db, rotation.key()));
            List<LedgerKey> keys = db.keys();
            assertEquals(
                    List.of(old, rotation.key()),
                    keys.stream().map(LedgerKey::key).toList());
            assertEquals(
                    List.of(false, true), keys.stream().map(LedgerKey::active).toList());
            assertEquals(0, keys.get(0).height());
            assertEquals(2, keys.get(1).height());
            assertEquals(3, keys.get(0).retiredAtHeight());
            // A verifier treats the old and the new key as one signer, so a signature by either is accepted.
            verified(db.receipt("a".getBytes(UTF_8)), old, rotation.key());
            verified(before, old, rotation.key());
            KeyRotation second = db.rotateKey();
            assertEquals(List.of(rotation.key()), second.retired());
            verified(second.handover(), rotation.key());
        }
        try (BlockDb db = open(options)) {
            db.put("b".getBytes(UTF_8), new byte[1]);
            assertTrue(signed(db, db.keys().get(2).key()));
        }
    }

    @Test
    @Tag("gate")
    void aCrashAtAnyOperationLeavesAChangeThatTheNextCompletes() throws IOException {
        try (BlockDb db = open(options)) {
            db.put("a".getBytes(UTF_8), new byte[1]);
        }
        MemoryFileSystem counted = disk.processCrashClone();
        long before;
        try (BlockDb db = open(options(counted, 6))) {
            before = counted.mutations();
            db.rotateKey();
            before = counted.mutations() - before;
        }
        Random random = Seed.random();
        for (long n = 1; n <= before; n++) {
            MemoryFileSystem crashing = disk.processCrashClone();
            try (BlockDb db = open(options(crashing, 6))) {
                crashing.crashAt(n, random);
                assertThrows(IOException.class, db::rotateKey);
            } catch (IOException closing) {
                assertTrue(crashing.crashed(), closing::toString);
            }
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                completed(crashing.crashClone(policy, random), "crash at operation " + n + " of " + before);
            }
        }
    }

    @Test
    void aPreparedKeySignsOnlyAfterTheRotation() throws IOException {
        VerifierKey old;
        VerifierKey next;
        try (BlockDb db = open(options)) {
            old = db.keys().get(0).key();
            KeyRotation prepared = db.prepareKey("ada");
            next = prepared.key();
            assertEquals(List.of(), prepared.retired());
            assertEquals(
                    next.keyId(), new String(verified(prepared.handover(), old).key(), UTF_8));
            assertEquals(next, db.prepareKey("ada").key());
        }
        try (BlockDb db = open(options.withNodeName("renamed"))) {
            db.put("a".getBytes(UTF_8), new byte[1]);
            assertTrue(signed(db, old));
            assertThrows(IllegalArgumentException.class, db::replaceLostKey);
            KeyRotation rotation = db.rotateKey("bob");
            assertEquals(next, rotation.key());
            assertEquals(List.of(old), rotation.retired());
            verified(rotation.handover(), old);
            assertTrue(signed(db, next));
            assertEquals(List.of("ada"), authors(db, next));
            assertEquals(List.of("bob", ""), authors(db, old));
            assertValid(db, "after the rotation");
        }
    }

    private static List<String> authors(BlockDb db, VerifierKey key) throws IOException {
        List<String> newestFirst = new ArrayList<>();
        for (Revision entry : db.history(TableName.of("_keys"), key.keyId().getBytes(UTF_8))) {
            newestFirst.add(entry.author());
        }
        return newestFirst;
    }

    @Test
    @Tag("gate")
    void aCrashWhilePreparingLeavesTheOldKeySigning() throws IOException {
        open(options).close();
        Random random = Seed.random();
        for (long n = 1; ; n++) {
            MemoryFileSystem crashing = disk.processCrashClone();
            boolean finished = false;
            try (BlockDb db = open(options(crashing, 6))) {
                crashing.crashAt(n, random);
                db.prepareKey("");
                finished = !crashing.crashed();
            } catch (IOException e) {
                assertTrue(crashing.crashed(), e::toString);
            }
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                String what = "crash at operation " + n;
                try (BlockDb db = open(options(crashing.crashClone(policy, random), 7))) {
                    db.put("b".getBytes(UTF_8), new byte[1]);
                    assertTrue(signed(db, db.keys().get(0).key()), what);
                    VerifierKey next = db.prepareKey("").key();
                    assertEquals(next, db.rotateKey().key(), what);
                    assertEquals(2, db.keys().size(), what);
                    assertTrue(signed(db, next), what);
                }
            }
            if (finished) {
                return;
            }
        }
    }

    @Test
    void theOldKeyIsNotRetiredForAPreparedKeyThatIsDamaged() throws IOException {
        try (BlockDb db = open(options)) {
            VerifierKey next = db.prepareKey("").key();
            disk.setContent(pem(next), "no key".getBytes(UTF_8));
            assertThrows(CannotSignException.class, db::rotateKey);
            assertTrue(db.keys().stream().allMatch(LedgerKey::active));
        }
    }

    @Test
    void aPreparedKeyStepsInForALostOne() throws IOException {
        try (BlockDb db = open(options)) {
            VerifierKey old = db.keys().get(0).key();
            VerifierKey next = db.prepareKey("").key();
            disk.delete(pem(old));
            db.put("a".getBytes(UTF_8), new byte[1]);
            assertTrue(signed(db, next));
            KeyRotation rotation = db.rotateKey();
            assertEquals(next, rotation.key());
            assertEquals(List.of(old), rotation.retired());
        }
    }

    /** Checks that the remaining key still signs, and that the next rotation succeeds. */
    private static void completed(MemoryFileSystem left, String what) throws IOException {
        try (BlockDb db = open(options(left, 7))) {
            db.put("b".getBytes(UTF_8), new byte[2]);
            assertEquals(db.stats().blocks(), db.checkpoint().treeSize(), what);
            assertValid(db, what);
        }
        try (BlockDb db = open(options(left, 8))) {
            VerifierKey first = db.keys().get(0).key();
            boolean wasDone = !db.keys().get(0).active();
            KeyRotation rotation = db.rotateKey();
            assertEquals(
                    List.of(rotation.key()),
                    db.keys().stream()
                            .filter(LedgerKey::active)
                            .map(LedgerKey::key)
                            .toList(),
                    what);
            assertEquals(wasDone ? 3 : 2, db.keys().size(), what);
            assertNotNull(rotation.handover(), what);
            assertEquals(wasDone, !rotation.retired().contains(first), what);
            assertTrue(signed(db, rotation.key()), what);
            assertValid(db, what);
        }
    }

    /** A key without an entry, or with an unpublished one, is not damage. An interrupted rotation leaves it. */
    private static void assertValid(BlockDb db, String what) throws IOException {
        VerifyReport report = db.verify((done, total, blocks) -> {});
        assertTrue(report.valid(), () -> what + ": " + report);
    }

    @Test
    void onlyKeysOfOtherLedgersAreDamage() throws IOException {
        try (BlockDb db = open(options)) {
            SigningKey secret = SigningKey.of(new byte[32]);
            String id = secret.verifierKey(db.keys().get(0).key().origin()).keyId();
            disk.setContent(KEYS.resolve(id + ".pem"), secret.toPem().getBytes(UTF_8));
            VerifyReport report = db.verify((done, total, blocks) -> {});
            assertTrue(report.valid(), report::toString);
            assertTrue(
                    report.notes().stream().anyMatch(note -> note.contains(id) && note.contains("_keys")),
                    report::toString);
            disk.setContent(KEYS.resolve("00000000.pem"), secret.toPem().getBytes(UTF_8));
            report = db.verify((done, total, blocks) -> {});
            assertEquals(1, report.failures().size(), report::toString);
            assertEquals("keys/00000000.pem", report.failures().get(0).file());
        }
    }

    @Test
    @Tag("gate")
    void verifiesWhileTheKeyIsChanged() throws Exception {
        try (BlockDb db = open(options)) {
            FutureTask<Void> changing = new FutureTask<>(() -> {
                for (int i = 0; i < 20; i++) {
                    db.rotateKey();
                }
                return null;
            });
            Thread thread = new Thread(changing);
            thread.start();
            try {
                do {
                    assertValid(db, "beside a change of the key");
                } while (thread.isAlive());
            } finally {
                changing.get();
            }
            assertEquals(21, db.keys().size());
        }
    }

    @Test
    void lostOnlyKeyIsReplacedOnRequest() throws IOException {
        VerifierKey lost;
        try (BlockDb db = open(options)) {
            lost = db.keys().get(0).key();
            assertThrows(IllegalArgumentException.class, db::replaceLostKey);
        }
        disk.delete(pem(lost));
        try (BlockDb db = open(options)) {
            db.put("a".getBytes(UTF_8), new byte[1]);
            assertTrue(refusal(db).contains(pem(lost) + " is missing"), () -> refusal(db));
            assertTrue(refusal(db).contains("key rotate --lost"), () -> refusal(db));
            assertThrows(CannotSignException.class, db::rotateKey);
            assertEquals(1, db.keys().size());
            KeyRotation rotation = db.replaceLostKey();
            assertNull(rotation.handover());
            assertEquals(List.of(lost), rotation.retired());
            assertTrue(signed(db, rotation.key()));
        }
        try (BlockDb db = open(options)) {
            db.put("b".getBytes(UTF_8), new byte[1]);
            assertTrue(signed(db, db.keys().get(1).key()));
        }
    }

    @Test
    void lostKeyIsReplacedDespiteACrashAtAnyOperation() throws IOException {
        try (BlockDb db = open(options)) {
            disk.delete(pem(db.keys().get(0).key()));
            disk.syncDirectory(KEYS);
        }
        MemoryFileSystem counted = disk.processCrashClone();
        long mutations;
        try (BlockDb db = open(options(counted, 6))) {
            mutations = counted.mutations();
            db.replaceLostKey();
            mutations = counted.mutations() - mutations;
        }
        Random random = Seed.random();
        for (long n : Sample.places(1, mutations, 4)) {
            MemoryFileSystem crashing = disk.processCrashClone();
            try (BlockDb db = open(options(crashing, 6))) {
                crashing.crashAt(n, random);
                assertThrows(IOException.class, db::replaceLostKey);
            } catch (IOException closing) {
                assertTrue(crashing.crashed(), closing::toString);
            }
            try (BlockDb db = open(options(crashing.crashClone(UnsyncedPolicy.DROP_RANDOM, random), 7))) {
                if (db.keys().size() == 1) {
                    db.replaceLostKey();
                }
                assertEquals(2, db.keys().size());
                assertTrue(signed(db, db.keys().get(1).key()), "crash at operation " + n);
            }
        }
    }

    @Test
    void wrongKeyIsRefusedAndWritesContinue() throws IOException {
        VerifierKey key;
        try (BlockDb db = open(options)) {
            key = db.keys().get(0).key();
        }
        byte[] pem = disk.content(pem(key));
        disk.setContent(pem(key), "no key".getBytes(UTF_8));
        try (BlockDb db = open(options)) {
            db.put("a".getBytes(UTF_8), new byte[1]);
            assertTrue(refusal(db).contains(pem(key) + " cannot be used: private key"), () -> refusal(db));
        }
        disk.setContent(pem(key), SigningKey.of(new byte[32]).toPem().getBytes(UTF_8));
        try (BlockDb db = open(options)) {
            assertTrue(refusal(db).contains(pem(key) + " contains a different key"), () -> refusal(db));
        }
        disk.setContent(pem(key), pem);
        try (BlockDb db = open(options)) {
            assertTrue(signed(db, key));
        }
    }

    @Test
    void aKeyThatAnEditorHasSavedSignsAndIsNoDamage() throws IOException {
        try (BlockDb db = open(options)) {
            VerifierKey key = db.keys().get(0).key();
            String pem = new String(disk.content(pem(key)), UTF_8);
            List<String> texts = List.of(
                    pem,
                    pem.replace("\n", "\r\n"),
                    pem.replace("\n", ""),
                    pem.replace('\n', ' '),
                    pem.replace('\n', ' ').replace(' ', '\u00A0'));
            int writes = 0;
            for (String text : texts) {
                for (Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
                    for (String mark : List.of("", "\uFEFF")) {
                        disk.setContent(pem(key), (mark + text).getBytes(charset));
                        db.put(("k" + writes++).getBytes(UTF_8), new byte[1]);
                        assertTrue(signed(db, key));
                        assertValid(db, charset + ", form " + writes);
                    }
                }
            }
        }
    }

    private void give(byte[] bytes) throws IOException {
        disk.createDirectories(GIVEN.getParent());
        try (WritableFile file = disk.create(GIVEN)) {
            file.write(0, bytes, 0, bytes.length);
        }
    }

    @Test
    void givenKeyFoundsTheLedgerAndSigns() throws IOException {
        SigningKey secret = SigningKey.of(new byte[32]);
        give(Base64.getMimeDecoder().decode(secret.toPem().split("-----")[2]));
        Options given = options.withSigningKey(GIVEN);
        try (BlockDb db = open(given)) {
            VerifierKey key = db.keys().get(0).key();
            assertArrayEquals(secret.verifierKey(key.origin()).publicKey(), key.publicKey());
            assertEquals(List.of("ANCHOR"), disk.list(KEYS));
            assertTrue(signed(db, key));
        }
        try (BlockDb db = open(options)) {
            db.put("a".getBytes(UTF_8), new byte[1]);
            assertTrue(refusal(db).contains("is missing"), () -> refusal(db));
        }
        try (BlockDb db = open(given)) {
            VerifierKey old = db.keys().get(0).key();
            KeyRotation rotation = db.rotateKey();
            assertTrue(disk.exists(pem(rotation.key())));
            assertEquals(List.of(old), rotation.retired());
            db.put("b".getBytes(UTF_8), new byte[1]);
            assertTrue(signed(db, rotation.key()));
        }
        try (BlockDb db = open(given)) {
            db.put("c".getBytes(UTF_8), new byte[1]);
            assertTrue(refusal(db).contains("the signing key " + GIVEN + " was retired by block"), () -> refusal(db));
        }
        try (BlockDb db = open(options)) {
            assertTrue(signed(db, db.keys().get(1).key()));
        }
    }

    @Test
    void rotationAddsAGivenKey() throws IOException {
        SigningKey secret = SigningKey.of(new byte[32]);
        give(secret.toPem().getBytes(UTF_8));
        open(options).close();
        try (BlockDb db = open(options.withSigningKey(GIVEN))) {
            db.put("a".getBytes(UTF_8), new byte[1]);
            assertTrue(refusal(db).contains("'key rotate' adds it"), () -> refusal(db));
            KeyRotation rotation = db.rotateKey();
            assertArrayEquals(
                    secret.verifierKey(rotation.key().origin()).publicKey(),
                    rotation.key().publicKey());
            assertEquals(2, disk.list(KEYS).size());
            assertNotNull(rotation.handover());
            assertTrue(signed(db, rotation.key()));
        }
    }
}
