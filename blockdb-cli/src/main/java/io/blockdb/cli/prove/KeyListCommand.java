package io.blockdb.cli.prove;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.check.LedgerRoots;
import io.blockdb.cli.check.ProofFile;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.service.StoreException;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code key list} command, which prints all public keys of the database with each retired key's last valid block.
 * It also records key compromises.
 */
@Command(
        name = "list",
        description = "Print all public keys, with each retired key's last valid block.",
        footer = {
            "",
            "Prints a single key list for all members and shards. Distribute it in the same way as a public key. It",
            "is accepted wherever a public key file is, except by release 0.3.0. A retired key is trusted only up to",
            "the block in which it was retired. Signatures by a compromised key also require a consistency proof.",
            "",
            "With -d or the admin role, --stolen records the compromise permanently, so that it appears in every",
            "later key list. For other users, it affects only the printed list, and a note reports this.",
            "",
            "Examples:",
            "  blockdb-cli key list > blockdb.keys",
            "  blockdb-cli key list --stolen 1f0c3a9d --checkpoint monday.note > blockdb.keys"
        })
public final class KeyListCommand extends BaseCommand {
    @Option(
            names = "--stolen",
            paramLabel = "ID",
            split = ",",
            description = "Mark the retired key with this id as compromised. Can be repeated.")
    private List<String> stolen = List.of();

    @Option(
            names = "--checkpoint",
            paramLabel = "FILE",
            description = "A checkpoint that you saved before the compromise. Compromised keys of that ledger are"
                    + " trusted only up to this checkpoint. Specify one per shard.")
    private List<String> checkpoints = List.of();

    @Override
    public Integer call() throws IOException {
        stolen = stolen.stream().map(id -> id.toLowerCase(Locale.ROOT)).toList();
        Map<LedgerId, Checkpoint> kept = kept();
        LedgerRoots database = new LedgerRoots(root(), database());
        List<LedgerKey> keys = new ArrayList<>();
        Map<String, KeyEnd> recorded = new HashMap<>();
        for (LedgerId ledger : database.ledgers()) {
            keys.addAll(database.keys(ledger));
            recorded.putAll(database.stolenKeys(ledger));
        }
        checkOptions(keys, kept, recorded.keySet());
        List<KeyList.Key> lines = new ArrayList<>();
        List<LedgerKey> unrecorded = new ArrayList<>();
        for (LedgerKey key : keys) {
            KeyEnd known = recorded.get(key.key().keyId());
            KeyEnd end = known != null && !isStolen(key) ? known : end(database, key, kept.get(ledgerOf(key)));
            if (known != null && end != null && known.size() <= end.size()) {
                end = known;
            } else if (isStolen(key)) {
                unrecorded.add(key);
            }
            lines.add(new KeyList.Key(encodeNodeName(key.node()), key.key(), end));
        }
        KeyList list = new KeyList(lines);
        for (LedgerKey key : unrecorded) {
            messages()
                    .note("the compromise of key " + key.key().keyId() + " is "
                            + recordCompromise(key, kept.get(ledgerOf(key))));
        }
        warnOfPreparedKeys(keys, unrecorded, recorded.keySet());
        for (String line : list.toString().lines().toList()) {
            out().line(line);
        }
        return ExitCode.DONE;
    }

    /**
     * Warns that the successor of a compromised key may be compromised too, if it was prepared before the compromise.
     * The warning is only conditional, because the ledger records neither when the compromise happened, nor whether the
     * successor came from {@code key prepare} or {@code key rotate}.
     */
    private void warnOfPreparedKeys(List<LedgerKey> keys, List<LedgerKey> reported, Set<String> recorded) {
        List<String> successors = keys.stream()
                .filter(key -> !isStolen(key) && !recorded.contains(key.key().keyId()))
                .filter(key -> reported.stream().anyMatch(old -> isSuccessor(key, old)))
                .map(key -> key.key().keyId())
                .toList();
        if (!successors.isEmpty()) {
            messages()
                    .note("if 'key prepare' ran before the compromise, the attacker may also have the next key."
                            + " Then run 'key rotate' again, and add --stolen " + String.join(",", successors));
        }
    }

    /**
     * Returns whether {@code key} was added while {@code old}, a key of the same member and ledger, was still active.
     */
    private static boolean isSuccessor(LedgerKey key, LedgerKey old) {
        return ledgerOf(key).equals(ledgerOf(old))
                && key.node().equals(old.node())
                && key.height() > old.height()
                && key.height() < old.retiredAtHeight();
    }

    /**
     * Tries to record a key compromise in the database, and returns a phrase that describes the outcome. A failure is
     * not an error, because verifiers need the key list immediately.
     */
    private String recordCompromise(LedgerKey key, @Nullable Checkpoint kept) throws IOException {
        Path directory = database().directory();
        if (directory != null && Files.exists(DataDirectory.backupMarkIn(directory))) {
            return notRecorded(directory + " is a backup");
        }
        try {
            boolean written = LedgerOption.withId(database(), ledgerOf(key))
                    .signing(db -> db.maintenance().reportStolenKey(key.key().keyId(), kept));
            return "recorded. Run 'key save' now, so that it also survives the restore of an older backup"
                    + (written
                            ? ""
                            : ". Its entry waits for a later write, and members of release 0.4.0 do not list it");
        } catch (IOException | StoreException e) {
            ApiProblem problem = e instanceof CallException call ? call.problem() : null;
            return notRecorded(
                    problem != null && problem.isUnknownRoute()
                            ? "the server runs a release that does not record key compromises: upgrade it"
                            : ErrorReport.text(e));
        }
    }

    private static String notRecorded(String cause) {
        return "only in this list, and not recorded (" + cause
                + "). Later lists lack it until an admin repeats this command," + " with --url if a server runs";
    }

    private Map<LedgerId, Checkpoint> kept() throws IOException {
        Map<LedgerId, Checkpoint> kept = new HashMap<>();
        for (String file : checkpoints) {
            try {
                Checkpoint checkpoint = SavedText.checkpoint(ProofFile.text(session(), file));
                if (checkpoint.treeSize() == 0) {
                    throw new UsageException("--checkpoint " + file + " covers no block: leave it out");
                }
                if (kept.put(checkpoint.origin().ledgerId(), checkpoint) != null) {
                    throw new UsageException("--checkpoint: two belong to ledger " + checkpoint.origin()
                            + ". Give the newest one from before the compromise");
                }
            } catch (MalformedException e) {
                throw new UsageException("--checkpoint " + file + ": " + e.getMessage());
            }
        }
        return kept;
    }

    private void checkOptions(List<LedgerKey> keys, Map<LedgerId, Checkpoint> kept, Set<String> recorded) {
        for (String id : stolen) {
            if (keys.stream().noneMatch(key -> key.key().keyId().equals(id))) {
                throw new UsageException("--stolen: the database has no key with the id '" + Text.printable(id)
                        + "'. 'blockdb-cli key --output table' shows the ids");
            }
        }
        for (LedgerKey key : keys) {
            if (isStolen(key) && key.active()) {
                String remedy = recorded.contains(key.key().keyId()) ? "key rotate --lost" : "key rotate";
                throw new UsageException("--stolen: key " + key.key().keyId() + " of " + Text.printable(key.node())
                        + " is not retired yet. Run 'blockdb-cli " + remedy + "' there first");
            }
        }
        for (LedgerId ledger : kept.keySet()) {
            if (keys.stream().noneMatch(key -> isStolen(key) && ledgerOf(key).equals(ledger))) {
                throw new UsageException("--checkpoint needs --stolen with a key of its ledger, " + ledger);
            }
        }
        for (LedgerKey key : keys) {
            if (isStolen(key)
                    && !recorded.contains(key.key().keyId())
                    && !kept.isEmpty()
                    && !kept.containsKey(ledgerOf(key))) {
                messages()
                        .warning("key " + key.key().keyId()
                                + " is trusted up to its retirement, because no --checkpoint belongs to its ledger, "
                                + ledgerOf(key));
            }
        }
    }

    private boolean isStolen(LedgerKey key) {
        return stolen.contains(key.key().keyId());
    }

    private static LedgerId ledgerOf(LedgerKey key) {
        return key.key().origin().ledgerId();
    }

    /**
     * Returns the block count and Merkle root up to which a key is trusted, or null if the key is active. Trust ends at
     * the key's retirement or, for a compromised key, at the checkpoint {@code kept} if that is earlier. The ledger
     * must extend {@code kept}, because verifiers assume that all roots in a key list belong to one history.
     */
    private @Nullable KeyEnd end(LedgerRoots database, LedgerKey key, @Nullable Checkpoint kept) throws IOException {
        if (key.active()) {
            return null;
        }
        KeyEnd retired = new KeyEnd(key.retiredAtHeight() + 1, database.rootAtRetirement(key), isStolen(key));
        if (!isStolen(key) || kept == null || kept.treeSize() > retired.size()) {
            return retired;
        }
        if (!database.consistency(ledgerOf(key), kept.treeSize(), retired.size())
                .proves(kept.root(), retired.root())) {
            throw new IOException("ledger " + ledgerOf(key) + " does not continue the --checkpoint of "
                    + kept.treeSize()
                    + " blocks. If the attacker signed that checkpoint, specify an older one. If the ledger's"
                    + " history was changed, keep the checkpoint and restore a backup that is consistent with" + " it");
        }
        return new KeyEnd(kept.treeSize(), kept.root(), true);
    }

    /** Percent-encodes a node name as one word of printable ASCII. Distinct names stay distinct. */
    private static String encodeNodeName(String node) {
        StringBuilder name = new StringBuilder(node.isEmpty() ? "%" : "");
        for (byte each : node.getBytes(UTF_8)) {
            boolean plain = each > ' ' && each <= '~' && each != ',' && each != '%' && each != '>';
            name.append(plain ? String.valueOf((char) each) : "%%%02X".formatted(each));
        }
        return name.toString();
    }
}
