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
 * Cosigns a log's checkpoint if it continues the one that was cosigned last. A cosignature is handed out only after its
 * checkpoint is on disk, so the witness never signs two histories of one log.
 *
 * <p>Threading: any thread. Submissions are decided one at a time.
 */
public final class Witness implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Witness.class);

    private final WitnessFiles files;
    private final NoteSigner signer;
    private final List<Log> logs;
    private final Environment.Clock clock;

    /**
     * By {@link SignedNote#hashOf} the origin. Replaced as a whole, once it is durable. It keeps logs that are no
     * longer listed.
     */
    private volatile Map<String, SignedNote> newest;

    /** The logs whose second history was reported. */
    @GuardedBy("this")
    private final Set<String> reported = new HashSet<>();

    @GuardedBy("this")
    private boolean closed;

    /**
     * A log that may submit checkpoints. {@link #toString} is what {@link #parse} reads.
     *
     * @param key a key that signs them
     * @param origin their first line
     */
    public record Log(NoteKey key, String origin) {
        /**
         * Parses a key. A space and the origin follow if that is not the key's name.
         *
         * @throws MalformedException if the text is anything else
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
     * Opens the witness of a directory, or creates one with a new key.
     *
     * @param name the name of its key
     * @throws IOException if the directory is in use, or its file is damaged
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

    /** The key with which verifiers check its cosignatures. */
    public NoteKey key() {
        return signer.key();
    }

    /** The checkpoint that was cosigned last, with the lines that it came with; null if there is none. */
    public @Nullable SignedNote newest(String originHash) {
        return newest.get(originHash);
    }

    /**
     * Answers the body of {@code add-checkpoint}.
     *
     * @throws IOException if the checkpoint cannot be stored. Nothing is signed then
     */
    public AddCheckpointResponse add(byte[] body) throws IOException {
        try {
            AddCheckpointRequest request = AddCheckpointRequest.parse(body);
            SignedNote note = request.note();
            List<Log> named = logs.stream()
                    .filter(log -> log.origin.equals(note.origin()))
                    .toList();
            if (named.isEmpty()) {
                return refusal(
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
                return refusal(
                        AddCheckpointResponse.UNTRUSTED,
                        "no key that this witness has for the log has signed the checkpoint");
            }
            if (request.oldSize() > note.treeSize()) {
                return refusal(
                        AddCheckpointResponse.MALFORMED,
                        "the old size " + request.oldSize() + " exceeds the checkpoint's, " + note.treeSize());
            }
            // The other lines are evidence for auditors. They give way if there is no room for the cosignature.
            boolean full = note.signatures().size() == Checkpoint.SIGNATURES_MAX;
            return decide(request, full ? note.signedBy(trusted.subList(0, 1)) : note);
        } catch (MalformedException e) {
            return refusal(AddCheckpointResponse.MALFORMED, e.getMessage());
        } catch (ProofException e) {
            return refusal(AddCheckpointResponse.UNTRUSTED, e.reason());
        }
    }

    private synchronized AddCheckpointResponse decide(AddCheckpointRequest request, SignedNote note)
            throws IOException {
        if (closed) {
            throw new IOException("the witness is closed");
        }
        String log = SignedNote.hashOf(note.origin());
        SignedNote last = newest.get(log);
        long size = last == null ? 0 : last.treeSize();
        Hash root = last == null ? MerkleTree.EMPTY_ROOT : last.root();
        if (request.oldSize() != size) {
            return new AddCheckpointResponse(AddCheckpointResponse.OTHER_SIZE, size + "\n");
        }
        if (!new ConsistencyProof(size, note.treeSize(), request.proof()).proves(root, note.root())) {
            // Anybody can send a wrong proof. Only the log can sign two roots for one size.
            if (note.treeSize() == size && !note.root().equals(root) && reported.add(log)) {
                LOG.error("the log {} has signed two histories. First:\n{}Now:\n{}", note.origin(), last, note);
            }
            return refusal(
                    AddCheckpointResponse.INCONSISTENT,
                    "the checkpoint of size " + note.treeSize() + " is not proved to continue the one of size " + size
                            + " that this witness has cosigned");
        }
        SignedNote.Line line = signer.cosign(note, clock.instant().getEpochSecond());
        if (last == null || note.treeSize() > size) {
            Map<String, SignedNote> next = new TreeMap<>(newest);
            next.put(log, note.with(List.of(line)));
            files.store(next.values());
            newest = next;
        }
        return new AddCheckpointResponse(AddCheckpointResponse.COSIGNED, line.toString());
    }

    private static AddCheckpointResponse refusal(int status, String reason) {
        return new AddCheckpointResponse(status, reason + "\n");
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        files.close();
    }
}
