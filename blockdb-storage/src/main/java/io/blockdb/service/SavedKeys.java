package io.blockdb.service;

import io.blockdb.db.CannotSignException;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Private keys on their way between a data directory and the place where the operator keeps them. A key is known by its
 * content, so the keys of all shards fit into one folder, under any names.
 *
 * <p>Threading: immutable.
 */
public final class SavedKeys {
    private final List<SigningKey> keys;

    private SavedKeys(List<SigningKey> keys) {
        this.keys = keys;
    }

    /**
     * Reads key files, and the files of folders. A folder may have other files too, such as an anchor.
     *
     * @throws CannotSignException if a file that was named is no key
     */
    public static SavedKeys read(List<Path> places) throws IOException {
        List<SigningKey> keys = new ArrayList<>();
        for (Path place : places) {
            keys.addAll(folder(place).readAll());
        }
        return new SavedKeys(keys);
    }

    /** The keys in the directory of a ledger. They can be read while its server runs. */
    public static SavedKeys inLedger(Path directory, List<LedgerKey> ofLedger) throws IOException {
        KeyFiles files = KeyFiles.in(directory, Options.defaults());
        List<SigningKey> keys = new ArrayList<>();
        for (LedgerKey key : ofLedger) {
            SigningKey secret = files.readIfKey(files.path(key.key().keyId()));
            if (secret != null) {
                keys.add(secret);
            }
        }
        return new SavedKeys(keys);
    }

    private static KeyFiles folder(Path folder) {
        return KeyFiles.at(folder, Options.defaults());
    }

    /** Whether the private side of a key is among these. */
    public boolean has(LedgerKey key) {
        return find(key.key()) != null;
    }

    private @Nullable SigningKey find(VerifierKey key) {
        return keys.stream()
                .filter(secret -> Arrays.equals(secret.publicKeys().get(0), key.publicKey()))
                .findFirst()
                .orElse(null);
    }

    /**
     * Writes one of these keys to a folder, unless it is there. It never replaces another key.
     *
     * @return its file
     */
    public Path saveTo(Path folder, LedgerKey key) throws IOException {
        return write(folder(folder), key, false);
    }

    /** Writes one of these keys to the directory of its ledger. A running server uses it at once. */
    public Path loadInto(Path directory, LedgerKey key) throws IOException {
        return write(KeyFiles.in(directory, Options.defaults()), key, true);
    }

    private Path write(KeyFiles files, LedgerKey key, boolean replacesOther) throws IOException {
        SigningKey secret = find(key.key());
        if (secret == null) {
            throw new IllegalArgumentException("key " + key.key().keyId() + " is not among the saved keys");
        }
        Path file = files.path(key.key().keyId());
        SigningKey there = files.readIfKey(file);
        if (there != null && new SavedKeys(List.of(there)).has(key)) {
            return file;
        }
        if (there != null && !replacesOther) {
            throw new IOException(file + " contains another key than its name says. Rename it, and repeat the command");
        }
        files.createFolder();
        files.write(key.key().keyId(), secret);
        return file;
    }
}
