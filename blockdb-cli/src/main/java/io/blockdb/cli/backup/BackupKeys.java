package io.blockdb.cli.backup;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.check.TrustedKeys;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.RestoreReport;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.Origin;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that give the trusted public keys for a backup, and its decryption key. This class also reports what the
 * backup's signatures leave unproved.
 */
final class BackupKeys {
    @Option(
            names = "--key",
            paramLabel = "VKEY[,VKEY...]",
            description = "Trusted public keys: a file from 'key' or 'key list', which covers all shards."
                    + " Alternatively, repeat the option for each signer, with its current and retired keys"
                    + " separated by commas.")
    private List<String> signers = List.of();

    @Option(
            names = "--threshold",
            paramLabel = "K",
            description = "Minimum number of signers that must have signed; default: 1.")
    private @Nullable Integer threshold;

    @Option(
            names = "--backup-key",
            paramLabel = "FILE",
            description = "The key file of an encrypted continuous backup.")
    private @Nullable Path keyFile;

    /**
     * The ledgers whose backup is signed by a retired key, and ends before that key's last valid block. Nothing proves
     * that such a backup belongs to the same history as the key list.
     */
    private final Set<LedgerId> unproved = new HashSet<>();

    /** For each ledger, the largest block count at which the key list retires a key. */
    private final Map<LedgerId, Long> listedBlocks = new HashMap<>();

    /**
     * Accepts a checkpoint that a retired but uncompromised key has signed, and records the checkpoint's ledger as
     * unproved. A restore consults this policy only if the backup ends before the key's last valid block.
     */
    private final RetiredKeyPolicy retiredKeyPolicy = new RetiredKeyPolicy() {
        @Override
        public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) {
            return false;
        }

        @Override
        public void unproved(Checkpoint checkpoint, String reason) {
            unproved.add(checkpoint.origin().ledgerId());
        }
    };

    /**
     * Returns the JSON field {@code unproved} for a restored ledger. If the backup depends on an unconfirmed signature
     * by a retired key, the list has "retired-key", as in {@code check}. Otherwise it is empty.
     */
    List<String> unproved(RestoreReport report) {
        return unproved.contains(report.ledgerId()) ? List.of("retired-key") : List.of();
    }

    /** Returns {@code --key} as a key list, or null if the option has plain keys or is absent. */
    @Nullable
    KeyList list() {
        return TrustedKeys.list("--key", signers);
    }

    boolean hasSigners() {
        return !signers.isEmpty();
    }

    boolean hasKeyFile() {
        return keyFile != null;
    }

    BackupEncryption encryption() throws IOException {
        if (keyFile != null && Files.exists(keyFile) && !Files.isRegularFile(keyFile) && !Files.isDirectory(keyFile)) {
            try (InputStream pipe = Files.newInputStream(keyFile)) {
                return BackupEncryption.read(keyFile, pipe);
            }
        }
        return keyFile == null ? BackupEncryption.NONE : BackupEncryption.read(keyFile);
    }

    private int threshold() {
        if (threshold != null && signers.isEmpty()) {
            throw new UsageException("--threshold needs --key to specify the signers");
        }
        return threshold == null ? 1 : threshold;
    }

    /** Returns the checkpoint verifier for a backup of a single ledger, or null if {@code --key} is absent. */
    @Nullable
    CheckpointVerifier verifier() {
        int needed = threshold();
        return signers.isEmpty()
                ? null
                : rememberEnds(TrustedKeys.verifier(signers, needed).forThePast(retiredKeyPolicy));
    }

    /** Returns one checkpoint verifier for each ledger in {@code --key}; none if the option is absent. */
    List<CheckpointVerifier> verifiers() {
        int needed = threshold();
        List<CheckpointVerifier> verifiers = new ArrayList<>();
        if (hasSigners()) {
            Keyring keyring = TrustedKeys.keyring(signers, needed).forThePast(retiredKeyPolicy);
            for (LedgerId ledger : keyring.ledgers()) {
                try {
                    verifiers.add(rememberEnds(keyring.of(ledger)));
                } catch (ProofException e) {
                    throw new IllegalStateException("a keyring has a verifier for each of its ledgers", e);
                }
            }
        }
        return verifiers;
    }

    private CheckpointVerifier rememberEnds(CheckpointVerifier verifier) {
        verifier.ends().forEach(end -> listedBlocks.merge(verifier.origin().ledgerId(), end.size(), Math::max));
        return verifier;
    }

    /**
     * Compares a restored ledger's keys with the key list. If the ledger has retired every key that the list retires,
     * {@link #notes(List)} omits its warning about a missing key rotation.
     */
    void compareWith(List<LedgerKey> restored) {
        KeyList list = list();
        Origin origin = restored.get(0).key().origin();
        List<VerifierKey> retired = restored.stream()
                .filter(key -> !key.active())
                .map(LedgerKey::key)
                .toList();
        if (list != null
                && list.keys().stream()
                        .filter(each ->
                                each.end() != null && each.key().origin().equals(origin))
                        .allMatch(each -> retired.contains(each.key()))) {
            listedBlocks.remove(origin.ledgerId());
        }
    }

    /**
     * Returns notes on what the signatures leave unproved. Each note appears once, and names the shards that it
     * concerns unless it concerns all.
     */
    List<String> notes(List<RestoreReport> reports) {
        Map<String, List<Integer>> found = new LinkedHashMap<>();
        for (int shard = 0; shard < reports.size(); shard++) {
            for (String note : notes(reports.get(shard))) {
                found.computeIfAbsent(note, unused -> new ArrayList<>()).add(shard);
            }
        }
        List<String> notes = new ArrayList<>();
        found.forEach(
                (note, shards) -> notes.add(shards.size() == reports.size() ? note : "shards " + shards + ": " + note));
        return notes;
    }

    private List<String> notes(RestoreReport report) {
        List<String> notes = new ArrayList<>();
        if (report.checkpointSize() == 0) {
            notes.add("the backup has no checkpoint, so no signature was checked");
        } else if (!report.trusted()) {
            notes.add("the signature was checked with the keys that the backup itself lists; use --key to check it"
                    + " with a key that you trust");
        }
        if (!unproved(report).isEmpty()) {
            notes.add("the backup was signed by a retired key and ends before that key's last valid block, so"
                    + " nothing proves that it belongs to the same history as the key list");
        }
        long listed = listedBlocks.getOrDefault(report.ledgerId(), 0L);
        if (listed > report.blocks()) {
            notes.add("these blocks end at height %d, but the key list retires a key at height %d. So later blocks"
                            .formatted(report.blocks() - 1, listed - 1)
                    + " exist or are lost. If a restored database gets that key, run 'key rotate' before you"
                    + " distribute a new key list");
        }
        if (report.checkpointSize() > 0 && report.checkpointSize() < report.blocks()) {
            notes.add("the newest %s are not covered by the checkpoint"
                    .formatted(CountFormat.format(report.blocks() - report.checkpointSize(), "block")));
        }
        return notes;
    }
}
