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
 * What is remembered about ledgers for this user, in readable text files: for each ledger the newest trusted checkpoint
 * and the keys that may sign, and for each server the ledger that it serves.
 *
 * <p>Threading: any thread; several processes may share the files.
 */
final class LedgerTrustStore {
    private final Path directory;

    private LedgerTrustStore(Path directory) {
        this.directory = directory;
    }

    /**
     * Returns the memory of the user.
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

    /** The newest checkpoint of a ledger. */
    CheckpointStore checkpoints(LedgerId ledger) {
        return CheckpointStore.inFile(checkpoint(ledger));
    }

    /** The file of {@link #checkpoints}. */
    Path checkpoint(LedgerId ledger) {
        return directory.resolve(ledger + ".checkpoint");
    }

    /** The keys of a ledger, and of the other shards if it is shard 0; empty if it is not known yet. */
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

    /** Whether the user has named or seen all {@link #keys}. An earlier release showed only one of them. */
    boolean wereShown(LedgerId ledger) {
        return Files.exists(directory.resolve(ledger + ".shown"));
    }

    /** Replaces all keys of a database by some that the user has named or seen. */
    void rememberKeys(LedgerId ledger, List<VerifierKey> keys) throws IOException {
        write(
                directory.resolve(ledger + ".keys"),
                keys.stream().map(VerifierKey::toString).toList());
        write(directory.resolve(ledger + ".shown"), List.of());
    }

    /** The ledger that a server served, or null if it is not known yet. */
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

    /** Remembers which ledger a server serves. */
    void rememberLedger(String address, LedgerId ledger) throws IOException {
        write(server(address), List.of(ledger.toString()));
    }

    /** The file of {@link #ledgerOf}. */
    Path server(String address) {
        return directory.resolve(URLEncoder.encode(address, StandardCharsets.UTF_8) + ".server");
    }

    /** Saves a checkpoint that contradicts the remembered one. Returns the file. */
    Path keepEvidence(LedgerId ledger, String note) throws IOException {
        Path file = directory.resolve(ledger + ".conflict");
        // The first one may have the remembered size, and so prove two histories. No later one replaces it.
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
        AtomicOutputFile.write(file, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
