package io.blockdb.cli.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.options.StateDirectory;
import io.blockdb.cli.output.Streams;
import io.blockdb.client.CheckpointStore;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.VerifierKey;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The user's trust store, a directory of text files. It holds each ledger's newest trusted checkpoint and public keys,
 * and the ledger id last seen at each server address.
 *
 * <p>Threading: thread-safe; several processes may share the files.
 */
final class LedgerTrustStore {
    private final Path directory;

    private LedgerTrustStore(Path directory) {
        this.directory = directory;
    }

    /**
     * Opens the current user's trust store, and creates its directory if necessary.
     *
     * @throws UsageException if the user has no home directory
     */
    static LedgerTrustStore of(Streams streams) throws IOException {
        Path state = StateDirectory.of(streams);
        if (state == null) {
            throw new UsageException("--verified and --proved remember checkpoints in your home directory: set HOME");
        }
        return new LedgerTrustStore(Files.createDirectories(state.resolve("ledgers")));
    }

    /** Returns the store for a ledger's newest trusted checkpoint. */
    CheckpointStore checkpoints(LedgerId ledger) {
        return CheckpointStore.inFile(checkpoint(ledger));
    }

    /** Returns the file that holds a ledger's newest trusted checkpoint. */
    Path checkpoint(LedgerId ledger) {
        return directory.resolve(ledger + ".checkpoint");
    }

    /**
     * Returns the keys stored for a ledger, or an empty list if there are none. The keys of a sharded database are all
     * stored under the ledger of shard 0.
     */
    List<VerifierKey> keys(LedgerId ledger) throws IOException {
        List<VerifierKey> keys = new ArrayList<>();
        Path file = directory.resolve(ledger + ".keys");
        for (String line : lines(file)) {
            try {
                keys.add(VerifierKey.parse(line));
            } catch (MalformedException e) {
                throw new IOException(file + " should hold a verifier key on each line, but " + e.getMessage(), e);
            }
        }
        return keys;
    }

    /**
     * Returns whether the user has specified or been shown all stored keys of a ledger. The result is false for keys
     * that an older release stored, because that release shows only one key.
     */
    boolean wereShown(LedgerId ledger) {
        return Files.exists(directory.resolve(ledger + ".shown"));
    }

    /** Replaces a database's stored keys, and marks the new ones as specified by or shown to the user. */
    void rememberKeys(LedgerId ledger, List<VerifierKey> keys) throws IOException {
        write(
                directory.resolve(ledger + ".keys"),
                keys.stream().map(VerifierKey::toString).toList());
        write(directory.resolve(ledger + ".shown"), List.of());
    }

    /** Returns the ledger id stored for a server address, or null if there is none. */
    @Nullable
    LedgerId ledgerOf(String address) throws IOException {
        Path file = server(address);
        List<String> lines = lines(file);
        try {
            return lines.isEmpty() ? null : LedgerId.parse(lines.get(0));
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " should hold the id of a ledger, but " + e.getMessage(), e);
        }
    }

    /** Stores the id of the ledger that a server address serves. */
    void rememberLedger(String address, LedgerId ledger) throws IOException {
        write(server(address), List.of(ledger.toString()));
    }

    /** Returns the file that holds the ledger id for a server address. */
    Path server(String address) {
        return directory.resolve(URLEncoder.encode(address, StandardCharsets.UTF_8) + ".server");
    }

    /** Saves a checkpoint that conflicts with the trusted one, and returns the file's path. */
    Path keepEvidence(LedgerId ledger, String note) throws IOException {
        Path file = directory.resolve(ledger + ".conflict");
        // Never overwrite the first conflicting checkpoint. It may have the same size as the trusted checkpoint, and
        // the two together then prove a fork.
        if (Files.exists(file) && !lines(file).equals(note.lines().toList())) {
            file = directory.resolve(ledger + ".latest.conflict");
        }
        write(file, note.lines().toList());
        return file;
    }

    private static List<String> lines(Path file) throws IOException {
        try {
            return Files.readAllLines(file);
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    private static void write(Path file, List<String> lines) throws IOException {
        AtomicOutputFile.writeDurably(file, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
