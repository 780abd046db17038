package io.blockdb.witness;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.Hash;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.NoteKey;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SignedNote;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transparency log witness, which cosigns a log's checkpoint only if it extends the one cosigned last. The checkpoint
 * is made durable before its cosignature is returned, so the witness never signs two conflicting histories of a log,
 * even after a crash.
 *
 * <p>Threading: thread-safe. Submissions are decided one at a time.
 */
public final class Witness implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Witness.class);

    private final WitnessFiles files;
    private final NoteSigner signer;
    private final List<Log> logs;
    private final Environment.Clock clock;

    /**
     * The last cosigned checkpoint of each log, keyed by the hash of the log's origin ({@link SignedNote#hashOf}). The
     * map is replaced as a whole, once its new content is durable. It retains logs that are no longer configured.
     */
    private volatile Map<String, SignedNote> newest;

    /** The origin hashes of the logs for which a fork has been logged, so that each is logged only once. */
    @GuardedBy("this")
    private final Set<String> reportedForks = new HashSet<>();

    @GuardedBy("this")
    private boolean closed;

    /**
     * A transparency log that may submit checkpoints. {@link #toString} returns the form that {@link #parse} reads.
     *
     * @param key a public key that signs the log's checkpoints
     * @param origin the log's identifier, which is the first line of its checkpoints
     */
    public record Log(NoteKey key, String origin) {
        /**
         * Parses a public key, optionally followed by a space and the origin. The origin defaults to the key's name.
         *
         * @throws MalformedException if the key is malformed
         */
        public static Log parse(String text) throws MalformedException {
            String[] parts = text.strip().split(" +", 2);
            NoteKey key = NoteKey.ofLog(parts[0]);
            return new Log(key, parts.length == 2 ? parts[1] : key.name());
        }

        @Override
        public String toString() {
            return key + (origin.equals(key.name()) ? "" : " " + origin);
        }
    }

    private Witness(WitnessFiles files, String name, List<Log> logs, Environment environment) throws IOException {
        Map<String, SignedNote> loaded = new TreeMap<>();
        files.load(environment.randomness()).forEach(note -> loaded.put(SignedNote.hashOf(note.origin()), note));
        this.files = files;
        this.newest = loaded;
        this.signer = NoteSigner.ofWitness(name, files.seed());
        this.logs = List.copyOf(logs);
        this.clock = environment.clock();
    }

    /**
     * Opens the witness that is stored in a directory, or creates one there with a new key.
     *
     * @param name the name of the witness's key
     * @throws IOException if another witness uses the directory, or the state file is corrupt
     */
    public static Witness open(Environment environment, Path directory, String name, List<Log> logs)
            throws IOException {
        WitnessFiles files = WitnessFiles.lock(environment.fileSystem(), directory);
        try {
            return new Witness(files, name, logs, environment);
        } catch (IOException | RuntimeException e) {
            try (files) {
                throw e;
            }
        }
    }

    /** Returns the public key that verifies this witness's cosignatures. */
    public NoteKey key() {
        return signer.key();
    }

    /**
     * Returns the last cosigned checkpoint of the log with the given origin hash, or null if there is none. It carries
     * the submitted signatures and this witness's cosignature.
     */
    public @Nullable SignedNote newest(String originHash) {
        return newest.get(originHash);
    }

    /**
     * Handles the body of an {@code add-checkpoint} request, and returns the cosignature or a rejection.
     *
     * @throws IOException if the checkpoint cannot be stored. No cosignature is returned then
     */
    public AddCheckpointResponse add(byte[] body) throws IOException {
        try {
            AddCheckpointRequest request = AddCheckpointRequest.parse(body);
            SignedNote note = request.note();
            List<Log> named = logs.stream()
                    .filter(log -> log.origin.equals(note.origin()))
                    .toList();
            if (named.isEmpty()) {
                return rejection(
                        AddCheckpointResponse.UNKNOWN_LOG,
                        "this witness does not know the log: ask its operator to add it");
            }
            List<SignedNote.Line> trusted = new ArrayList<>();
            for (Log log : named) {
                SignedNote.Line line = log.key.lineIn(note);
                if (line != null) {
                    trusted.add(line);
                }
            }
            if (trusted.isEmpty()) {
                return rejection(
                        AddCheckpointResponse.UNTRUSTED,
                        "no key that this witness has for the log has signed the checkpoint");
            }
            if (request.oldSize() > note.treeSize()) {
                return rejection(
                        AddCheckpointResponse.MALFORMED,
                        "the old size " + request.oldSize() + " exceeds the checkpoint's, " + note.treeSize());
            }
            // Keep all signatures as evidence for auditors. If the note has no space for the cosignature, keep only one
            // trusted signature.
            boolean full = note.signatures().size() == Checkpoint.SIGNATURES_MAX;
            return decide(request, full ? note.signedBy(trusted.subList(0, 1)) : note);
        } catch (MalformedException e) {
            return rejection(AddCheckpointResponse.MALFORMED, e.getMessage());
        } catch (ProofException e) {
            return rejection(AddCheckpointResponse.UNTRUSTED, e.reason());
        }
    }

    private synchronized AddCheckpointResponse decide(AddCheckpointRequest request, SignedNote note)
            throws IOException {
        if (closed) {
            throw new IOException("the witness is closed");
        }
        String originHash = SignedNote.hashOf(note.origin());
        SignedNote last = newest.get(originHash);
        long size = last == null ? 0 : last.treeSize();
        Hash root = last == null ? MerkleTree.EMPTY_ROOT : last.root();
        if (request.oldSize() != size) {
            return new AddCheckpointResponse(AddCheckpointResponse.OTHER_SIZE, size + "\n");
        }
        if (!new ConsistencyProof(size, note.treeSize(), request.proof()).proves(root, note.root())) {
            // Anyone can send an invalid proof, but two signed roots of the same size prove that the log has forked.
            if (note.treeSize() == size && !note.root().equals(root) && reportedForks.add(originHash)) {
                LOG.error("the log {} has signed two histories. First:\n{}Now:\n{}", note.origin(), last, note);
            }
            return rejection(
                    AddCheckpointResponse.INCONSISTENT,
                    "the checkpoint of size " + note.treeSize() + " is not proved to continue the one of size " + size
                            + " that this witness has cosigned");
        }
        SignedNote.Line line = signer.cosign(note, clock.instant().getEpochSecond());
        if (last == null || note.treeSize() > size) {
            Map<String, SignedNote> next = new TreeMap<>(newest);
            next.put(originHash, note.with(List.of(line)));
            files.store(next.values());
            newest = next;
        }
        return new AddCheckpointResponse(AddCheckpointResponse.COSIGNED, line.toString());
    }

    private static AddCheckpointResponse rejection(int status, String reason) {
        return new AddCheckpointResponse(status, reason + "\n");
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        files.close();
    }
}
