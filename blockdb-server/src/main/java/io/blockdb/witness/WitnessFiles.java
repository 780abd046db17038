package io.blockdb.witness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.SignedNote;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * The persistent state of a witness (see docs/internals/formats.md). A single file holds both the private key and the
 * last cosigned checkpoint of every log. A lost file or a partial restore therefore cannot leave the key without its
 * checkpoints.
 *
 * <p>Threading: used by one thread at a time.
 */
final class WitnessFiles implements Closeable {
    static final String STATE = "witness.state";

    private static final String TEMPORARY = STATE + ".tmp";
    private static final String LOCK = "witness.lock";
    private static final byte[] MAGIC = {'B', 'D', 'W', 1};

    private final FileSystem fileSystem;
    private final Path directory;
    private final FileSystem.Lock lock;
    private final byte[] seed = new byte[NoteSigner.SEED_LENGTH];

    private WitnessFiles(FileSystem fileSystem, Path directory, FileSystem.Lock lock) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.lock = lock;
    }

    /** Creates the witness's directory if it is missing, and locks it. Throws if another witness holds the lock. */
    static WitnessFiles lock(FileSystem fileSystem, Path directory) throws IOException {
        fileSystem.createDirectories(directory);
        FileSystem.Lock lock = fileSystem.lock(directory.resolve(LOCK), false);
        if (lock == null) {
            throw new IOException("another witness uses " + directory + ": give each one a directory of its own");
        }
        return new WitnessFiles(fileSystem, directory, lock);
    }

    /**
     * Loads the key and returns the stored checkpoints, or generates a key if there is no state file. The state is
     * durable when this method returns.
     */
    List<SignedNote> load(Environment.Randomness randomness) throws IOException {
        List<SignedNote> notes = List.of();
        if (fileSystem.exists(directory.resolve(STATE))) {
            notes = read();
        } else {
            randomness.fill(seed);
            syncAncestors();
        }
        store(notes); // Rewrite, in case a crash left the last rename without a directory sync.
        return notes;
    }

    private void syncAncestors() throws IOException {
        for (Path above = directory.toAbsolutePath().getParent(); above != null; above = above.getParent()) {
            try {
                fileSystem.syncDirectory(above);
            } catch (AccessDeniedException notCreatedByThisUser) {
                return;
            }
        }
    }

    private List<SignedNote> read() throws IOException {
        Path path = directory.resolve(STATE);
        byte[] bytes = new byte[Math.toIntExact(fileSystem.size(path))];
        try (ReadableFile file = fileSystem.openForReading(path)) {
            int unused = file.read(0, bytes, 0, bytes.length); // The checksum detects a short read.
        }
        int end = bytes.length - Hash.LENGTH;
        if (end < MAGIC.length + seed.length
                || !MerkleTree.leafHash(bytes, 0, end).matches(bytes, end)) {
            throw corruption(bytes.length, "its checksum is wrong");
        }
        if (!Arrays.equals(bytes, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            throw new IOException(path + " has a format that this version does not know: use a newer one");
        }
        ByteBuffer content =
                ByteBuffer.wrap(bytes, MAGIC.length, end - MAGIC.length).get(seed);
        List<SignedNote> notes = new ArrayList<>();
        while (content.hasRemaining()) {
            byte[] note = new byte[content.getInt()];
            content.get(note);
            try {
                notes.add(SignedNote.parse(SignedNote.decode(note)));
            } catch (MalformedException e) {
                throw corruption(bytes.length, e.getMessage());
            }
        }
        return notes;
    }

    private CorruptionException corruption(int length, String found) {
        return new CorruptionException(
                directory.resolve(STATE).toString(),
                0,
                length,
                found + ". An older copy could sign a second history: delete the file, and the witness starts again"
                        + " with a new key");
    }

    byte[] seed() {
        return seed.clone();
    }

    /**
     * Atomically and durably replaces the stored checkpoints. If it throws, a later load may find either the old or the
     * new ones.
     */
    void store(Collection<SignedNote> notes) throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        content.writeBytes(MAGIC);
        content.writeBytes(seed);
        for (SignedNote note : notes) {
            byte[] bytes = note.toString().getBytes(UTF_8);
            content.writeBytes(
                    ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
            content.writeBytes(bytes);
        }
        content.writeBytes(MerkleTree.leafHash(content.toByteArray()).toBytes());
        AtomicFileWriter.writePrivate(fileSystem, directory, STATE, TEMPORARY, content.toByteArray());
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
