package io.blockdb.db.signing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.Options;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.KeyFileText;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.DirectoryLock;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.keys.KeyList;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Reads and writes the files that record key compromises outside the ledger, so that restoring an older backup does not
 * reactivate a compromised key. Each file {@code KEYID.stolen} is a key list with just that key, so a full key list can
 * be read in its place.
 *
 * <p>Threading: any thread may read, but only one at a time may write.
 */
public final class CompromisedKeyFiles {
    private static final String ENDING = ".stolen";
    private static final String TEMPORARY = ".tmp";

    /** The maximum number of bytes read from a file. No key list is longer. */
    private static final int LENGTH_MAX = 4 << 20;

    private final Options options;
    private final FileSystem fileSystem;

    public CompromisedKeyFiles(Options options) {
        this.options = options;
        this.fileSystem = options.environment().fileSystem();
    }

    /**
     * Returns the keys of all key lists in a directory. If {@code location} is a key file instead, reads only the
     * {@code .stolen} files beside it, because one of them may name that key.
     *
     * @throws IOException also if a list is malformed, because it may name a compromised key
     */
    public List<KeyList.Key> read(Path location) throws IOException {
        boolean isFolder = fileSystem.isDirectory(location);
        Path folder = isFolder
                ? location
                : Objects.requireNonNull(location.toAbsolutePath().getParent());
        List<KeyList.Key> keys = new ArrayList<>();
        for (String name : fileSystem.list(folder)) {
            if (isFolder ? !name.endsWith(ENDING + TEMPORARY) : name.endsWith(ENDING)) {
                keys.addAll(readFile(folder.resolve(name)));
            }
        }
        return keys;
    }

    private List<KeyList.Key> readFile(Path path) throws IOException {
        if (!fileSystem.exists(path) || fileSystem.isDirectory(path)) {
            return List.of();
        }
        try (ReadableFile file = fileSystem.openForReading(path)) {
            byte[] bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            file.read(0, bytes, 0, bytes.length);
            String text = KeyFileText.decode(bytes);
            return path.toString().endsWith(ENDING) || KeyList.isKeyList(text)
                    ? KeyList.parse(text).keys()
                    : List.of();
        } catch (MalformedException e) {
            throw new IOException(
                    path + " may name a compromised key, but " + e.getMessage()
                            + ". Replace it with the newest output of 'key list' that you have",
                    e);
        }
    }

    /**
     * Writes a key's {@code .stolen} file to a directory, and returns its path. An existing file is kept if it ends the
     * key's validity at the same or a smaller tree size.
     */
    public Path write(Path folder, VerifierKey key, KeyEnd end) throws IOException {
        String name = key.keyId() + ENDING;
        for (KeyList.Key saved : readFile(folder.resolve(name))) {
            KeyEnd known = saved.end();
            if (saved.key().equals(key) && known != null && known.stolen() && known.size() <= end.size()) {
                return folder.resolve(name);
            }
        }
        KeyFiles.at(folder, options).createFolder();
        byte[] text = new KeyList(List.of(new KeyList.Key("stolen", key, end)))
                .toString()
                .getBytes(US_ASCII);
        AtomicFileWriter.write(fileSystem, folder, name, name + TEMPORARY, text, text.length);
        return folder.resolve(name);
    }

    /**
     * Records a key compromise as a pending recording gap in the data directory of a closed database. It enters the
     * ledger with the next write, because appending a block now could fork a restored ledger from those of surviving
     * members.
     *
     * @throws DatabaseInUseException if the database is open
     */
    public void storeInLedger(Path directory, String keyId, KeyEnd end) throws IOException {
        try (DirectoryLock lock = DirectoryLock.exclusive(fileSystem, directory)) {
            if (lock == null) {
                throw new DatabaseInUseException("the database at " + directory + " has no record that key " + keyId
                        + " was compromised. Stop its server, and repeat the command");
            }
            BreaksFile.add(
                    fileSystem,
                    directory,
                    CompromisedKeys.entry(
                            keyId, end, options.environment().clock().micros(), ""));
        }
    }
}
