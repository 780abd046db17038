package io.blockdb.witness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.NoteKey;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.SignedNote;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class WitnessTest {
    private static final Path DIRECTORY = Path.of("/var/witness");
    private static final String ORIGIN = "some log/v1";
    private static final NoteSigner LOG = NoteSigner.ofSubmissions("example.com", "secret");
    private static final List<Witness.Log> LOGS = List.of(new Witness.Log(LOG.key(), ORIGIN));

    private final Random random = Seed.random();
    private final MemoryFileSystem disk = new MemoryFileSystem();

    private Witness open(MemoryFileSystem on, List<Witness.Log> logs) throws IOException {
        return Witness.open(new Environment(on, () -> 5_000_000, random::nextBytes), DIRECTORY, "witness", logs);
    }

    /** All histories have the same first leaf, and no other in common. */
    private static byte[] leaves(int history, int size) {
        byte[] hashes = new byte[size * Hash.LENGTH];
        for (int i = 1; i < size; i++) {
            MerkleTree.leafHash(new byte[] {(byte) history, (byte) i}).copyTo(hashes, i * Hash.LENGTH);
        }
        return hashes;
    }

    private static SignedNote note(int history, int size) throws MalformedException {
        String root = Base64.getEncoder()
                .encodeToString(MerkleTree.root(leaves(history, size), size).toBytes());
        SignedNote text = SignedNote.parse(ORIGIN + "\n" + size + "\n" + root + "\nextension\n\n\u2014 x AAAAAAA=\n");
        return text.with(List.of(LOG.sign(text)));
    }

    private static byte[] request(int history, int from, int to) throws MalformedException {
        List<Hash> proof = ConsistencyProof.build(leaves(history, to), from, to).path();
        return new AddCheckpointRequest(from, proof, note(history, to))
                .toString()
                .getBytes(UTF_8);
    }

    private static int status(Witness witness, String body) throws IOException {
        return witness.add(body.getBytes(UTF_8)).status();
    }

    private static long size(Witness witness) {
        SignedNote newest = witness.newest(SignedNote.hashOf(ORIGIN));
        return newest == null ? 0 : newest.treeSize();
    }

    @Test
    void cosignsOnlyWhatContinuesTheLastCheckpoint() throws Exception {
        try (Witness witness = open(disk, LOGS)) {
            assertNull(witness.newest(SignedNote.hashOf(ORIGIN)));
            AddCheckpointResponse first = witness.add(request(0, 0, 3));
            assertNotNull(witness.key().lineIn(note(0, 3).with(SignedNote.signatures(first.body()))));
            assertEquals(note(0, 3) + first.body(), String.valueOf(witness.newest(SignedNote.hashOf(ORIGIN))));

            var before = disk.snapshot();
            assertEquals(first, witness.add(request(0, 3, 3)));
            assertEquals(new AddCheckpointResponse(409, "3\n"), witness.add(request(0, 0, 5)));
            assertEquals(new AddCheckpointResponse(409, "3\n"), witness.add(request(1, 1, 2)));
            assertEquals(422, witness.add(request(1, 3, 3)).status());
            assertEquals(422, witness.add(request(1, 3, 7)).status());
            assertEquals(422, status(witness, "old 3\n\n" + note(0, 7)));
            assertEquals(400, status(witness, "old 3\n\n" + note(0, 2)));
            assertEquals(before, disk.snapshot());

            assertEquals(200, witness.add(request(0, 3, 7)).status());
        }
    }

    @Test
    void badRequestsChangeNothing() throws Exception {
        try (Witness witness = open(disk, LOGS)) {
            var before = disk.snapshot();
            SignedNote note = note(0, 3);
            String hash = "A".repeat(43) + "=\n";
            for (String head : List.of("", "old\n\n", "old 00\n\n", "old -1\n\n", "old 0\n", "old 0\nAA==\n\n")) {
                assertEquals(400, status(witness, head + note), head);
            }
            assertEquals(400, status(witness, "old 0\n" + hash.repeat(64) + "\n" + note));
            assertEquals(400, witness.add(new byte[] {-1}).status());
            assertEquals(422, status(witness, "old 0\n" + hash + "\n" + note));
            assertEquals(404, status(witness, "old 0\n\nanother " + note));
            assertEquals(
                    403,
                    status(
                            witness,
                            "old 0\n\n" + note.signedBy(note.signatures().subList(0, 1))));
            assertEquals(403, status(witness, "old 0\n\n" + note.toString().replace("\n3\n", "\n4\n")));
            assertEquals(before, disk.snapshot());

            assertEquals(200, status(witness, "old 0\n\n" + note.signedBy(Collections.nCopies(64, LOG.sign(note)))));
        }
    }

    @Test
    void remembersALogThatWasNotListedForAWhile() throws Exception {
        try (Witness witness = open(disk, LOGS)) {
            assertEquals(200, witness.add(request(0, 0, 3)).status());
            assertTrue(String.valueOf(assertThrows(IOException.class, () -> open(disk, LOGS)))
                    .contains("another witness uses"));
        }
        open(disk, List.of()).close();
        try (Witness witness = open(disk, LOGS)) {
            assertEquals(409, witness.add(request(1, 0, 3)).status());
        }
        disk.assertNoOpenFiles();
    }

    @Test
    void ofConcurrentHistoriesOneIsSigned() throws Exception {
        int histories = 6;
        List<byte[]> requests = new ArrayList<>();
        for (int i = 0; i < histories; i++) {
            requests.add(request(i, 0, 2 + i));
        }
        ExecutorService threads = Executors.newFixedThreadPool(histories);
        try {
            for (int round = 0; round < 10; round++) {
                try (Witness witness = open(new MemoryFileSystem(), LOGS)) {
                    CyclicBarrier start = new CyclicBarrier(histories);
                    List<Future<AddCheckpointResponse>> verdicts = threads.invokeAll(requests.stream()
                            .<Callable<AddCheckpointResponse>>map(request -> () -> {
                                start.await();
                                return witness.add(request);
                            })
                            .toList());
                    for (int i = 0; i < histories; i++) {
                        assertEquals(
                                size(witness) == 2 + i ? 200 : 409,
                                verdicts.get(i).get().status());
                    }
                }
            }
        } finally {
            threads.shutdown();
        }
    }

    /** What a witness has shown to the world. */
    private record Shown(@Nullable NoteKey key, long size) {}

    private Shown runUntilItFails(MemoryFileSystem on, List<byte[]> requests) {
        Shown shown = new Shown(null, 0);
        try (Witness witness = open(on, LOGS)) {
            shown = new Shown(witness.key(), size(witness));
            for (byte[] request : requests) {
                assertEquals(200, witness.add(request).status());
                shown = new Shown(witness.key(), size(witness));
            }
        } catch (IOException crashed) {
            assertTrue(on.crashed(), crashed::toString);
        }
        return shown;
    }

    private void assertKeeps(Shown shown, MemoryFileSystem on) throws IOException {
        try (Witness witness = open(on, LOGS)) {
            assertTrue(shown.key == null || shown.key.equals(witness.key()));
            assertTrue(size(witness) >= shown.size, () -> size(witness) + " after " + shown);
        }
    }

    @Test
    @Tag("gate")
    void keepsWhatItHasShownThroughACrashAtEveryFileOperation() throws Exception {
        List<byte[]> requests = List.of(request(0, 0, 3), request(0, 3, 5));
        assertEquals(5, runUntilItFails(disk, requests).size);
        for (long at = 1; at <= disk.mutations(); at++) {
            MemoryFileSystem crashing = new MemoryFileSystem();
            crashing.crashAt(at, random);
            Shown shown = runUntilItFails(crashing, requests);
            assertTrue(crashing.crashed());
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                assertKeeps(shown, crashing.crashClone(policy, random));
            }
            // Only the process dies. The next one shows what it finds, and then the power fails.
            MemoryFileSystem restarted = crashing.processCrashClone();
            Shown found = runUntilItFails(restarted, List.of());
            assertTrue(found.size >= shown.size);
            assertKeeps(found, restarted.crashClone(UnsyncedPolicy.DROP_ALL, random));
        }
    }

    @Test
    void aCheckpointThatCannotBeStoredIsNotSigned() throws Exception {
        byte[] first = request(0, 0, 3);
        byte[] other = request(1, 0, 4);
        long operations;
        try (Witness witness = open(disk, LOGS)) {
            long before = disk.operations();
            assertEquals(200, witness.add(first).status());
            operations = disk.operations() - before;
        }
        for (int n = 1; n <= operations; n++) {
            MemoryFileSystem failing = new MemoryFileSystem();
            try (Witness witness = open(failing, LOGS)) {
                failing.failOperation(n);
                assertThrows(IOException.class, () -> witness.add(first));
                assertEquals(0, size(witness));
                assertEquals(200, witness.add(other).status());
                assertKeeps(new Shown(witness.key(), 4), failing.crashClone(UnsyncedPolicy.DROP_RANDOM, random));
            }
        }
    }

    @Test
    void everyFlippedByteIsFoundAndALostFileLosesTheKey() throws Exception {
        NoteKey key = runUntilItFails(disk, List.of(request(0, 0, 3))).key;
        Path file = DIRECTORY.resolve(WitnessFiles.STATE);
        for (long at = 0; at < disk.size(file); at++) {
            int bit = 1 << random.nextInt(8);
            disk.corrupt(file, at, bit);
            assertThrows(CorruptionException.class, () -> open(disk, LOGS));
            disk.corrupt(file, at, bit);
        }
        disk.truncate(file, 0);
        assertThrows(CorruptionException.class, () -> open(disk, LOGS));
        disk.delete(file);
        assertNotEquals(key, runUntilItFails(disk, List.of()).key);
    }
}
