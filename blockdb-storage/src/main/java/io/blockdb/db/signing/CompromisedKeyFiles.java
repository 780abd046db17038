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
 * The files that carry thefts past a restore. {@code KEYID.stolen} is a key list with that one key, so every other key
 * list can be read in its place.
 *
 * <p>Threading: any thread; only one at a time may write.
 */
public final class CompromisedKeyFiles {
    private static final String ENDING = ".stolen";
    private static final String TEMPORARY = ".tmp";

    /** A longer file is no key list. */
    private static final int LENGTH_MAX = 4 << 20;

    private final Options options;
    private final FileSystem fileSystem;

    public CompromisedKeyFiles(Options options) {
        this.options = options;
        this.fileSystem = options.environment().fileSystem();
    }

    /**
     * The keys of all key lists in a folder. For a key file, those of the thefts beside it, because one may be its own.
     *
     * @throws IOException also if a list is damaged, because it may name a theft
     */
    public List<KeyList.Key> read(Path place) throws IOException {
        boolean isFolder = fileSystem.isDirectory(place);
        Path folder =
                isFolder ? place : Objects.requireNonNull(place.toAbsolutePath().getParent());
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

    /** Writes a theft to a folder, unless its file has the same end or an earlier one. Returns that file. */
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
     * Stores a theft in the directory of its ledger. It waits there for the next write, because a write now could fork
     * a restored ledger from those of surviving members.
     *
     * @throws DatabaseInUseException if its server runs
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
