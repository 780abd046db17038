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
 * A set of private signing keys, for copying between a data directory and the operator's own key storage. Keys are
 * identified by their content, so one directory can hold the keys of all shards, under any file names.
 *
 * <p>Threading: immutable.
 */
public final class SavedKeys {
    private final List<SigningKey> keys;

    private SavedKeys(List<SigningKey> keys) {
        this.keys = keys;
    }

    /**
     * Reads private keys from key files and from directories of key files. Other files in a directory, such as
     * {@code ANCHOR}, are ignored.
     *
     * @throws CannotSignException if an explicitly named file is not a key
     */
    public static SavedKeys read(List<Path> locations) throws IOException {
        List<SigningKey> keys = new ArrayList<>();
        for (Path location : locations) {
            keys.addAll(folder(location).readAll());
        }
        return new SavedKeys(keys);
    }

    /**
     * Reads those of a ledger's private keys that are in its data directory. This works while a server has the
     * directory open.
     */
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

    /** Returns whether this set contains the private key for a ledger's public key. */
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
     * Writes one of these private keys to a directory, unless it is already there. Fails rather than overwrite a
     * different key.
     *
     * @return the key's file
     */
    public Path saveTo(Path folder, LedgerKey key) throws IOException {
        return write(folder(folder), key, false);
    }

    /**
     * Writes one of these private keys to its ledger's data directory, and returns the key's file. A running server
     * uses the key immediately.
     */
    public Path loadInto(Path directory, LedgerKey key) throws IOException {
        return write(KeyFiles.in(directory, Options.defaults()), key, true);
    }

    private Path write(KeyFiles files, LedgerKey key, boolean replacesOther) throws IOException {
        SigningKey secret = find(key.key());
        if (secret == null) {
            throw new IllegalArgumentException("key " + key.key().keyId() + " is not among the saved keys");
        }
        Path file = files.path(key.key().keyId());
        SigningKey existing = files.readIfKey(file);
        if (existing != null && new SavedKeys(List.of(existing)).has(key)) {
            return file;
        }
        if (existing != null && !replacesOther) {
            throw new IOException(file + " contains another key than its name says. Rename it, and repeat the command");
        }
        files.createFolder();
        files.write(key.key().keyId(), secret);
        return file;
    }
}
