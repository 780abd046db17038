package io.blockdb.cli.prove;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.check.CheckEvidenceCommand;
import io.blockdb.cli.check.CheckpointsInFile;
import io.blockdb.cli.check.LedgerRoots;
import io.blockdb.cli.check.ProofInput;
import io.blockdb.cli.check.ProofKind;
import io.blockdb.cli.check.TrustedKeys;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteShards;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code prove-consistency} command, which prints a proof that the ledger extends an older checkpoint. */
@Command(
        name = "prove-consistency",
        description = "Prove that the ledger extends an earlier checkpoint.",
        footer = {
            "",
            "Prints a consistency proof for 'check': old_size, new_size, the proof hashes and the newer checkpoint.",
            "Blocks written after the latest signed checkpoint are not covered; run 'checkpoint' first to include",
            "them. --from and --to also accept a receipt or an evidence file, and use its checkpoint.",
            "",
            "If --to is the output of 'key list', --from can be any proof file. The command then prints, one per",
            "line, the proofs that 'check --consistency' requires for that file's signatures by retired keys.",
            "",
            "Exit code 1: the ledger is inconsistent with the older checkpoint.",
            "",
            "Examples:",
            "  blockdb-cli checkpoint > monday.note",
            "  blockdb-cli checkpoint > friday.note",
            "  blockdb-cli prove-consistency --from monday.note > growth.json",
            "  blockdb-cli prove-consistency --from monday.note --to friday.note",
            "  blockdb-cli prove-consistency --from invoice-17.json --to blockdb.keys"
        })
public final class ProveConsistencyCommand extends BaseCommand {
    @Option(names = "--from", required = true, paramLabel = "FILE", description = "The older checkpoint.")
    private String from;

    @Option(
            names = "--to",
            paramLabel = "FILE",
            description = "The newer checkpoint, or a key list; default: the latest signed checkpoint.")
    private @Nullable String to;

    @Override
    public Integer call() throws IOException {
        try {
            KeyList list = to == null ? null : TrustedKeys.list("--to", List.of(to));
            if (list != null) {
                return proveEnds(list.keyring(1));
            }
            List<Checkpoint> starts = parse("--from", from);
            List<Checkpoint> ends = to == null ? List.of() : parse("--to", to);
            Checkpoint older = ofSameLedger(starts, ends);
            DatabaseProvider source = ledgerOf(older);
            Checkpoint newer = ends.isEmpty()
                    ? new SigningSource(source, messages()).checkpoint(older.treeSize())
                    : ofSameLedger(ends, List.of(older));
            if (!older.origin().equals(newer.origin())) {
                messages()
                        .error("the checkpoints belong to two ledgers, '" + older.origin() + "' and '" + newer.origin()
                                + "': give two of the same ledger");
                return ExitCode.NO;
            }
            Optional<ConsistencyProof> path = source.reading(db -> prove(db, older, newer));
            if (path.isEmpty()) {
                return ExitCode.NO;
            }
            if (!path.get().proves(older.root(), newer.root())) {
                messages()
                        .error(
                                "the proof does not lead from the older root to the newer one. So one of the checkpoints"
                                        + " belongs to another history: the ledger has forked after a restore, or was rewritten. Keep both files");
                return ExitCode.NO;
            }
            out().line(new GrowthProof(path.get(), newer.note()).toJson());
            return ExitCode.DONE;
        } catch (ProofException e) {
            messages().error(e.reason());
            return ExitCode.NO;
        }
    }

    /**
     * Prints a consistency proof for each checkpoint in the {@code --from} file that a retired key has signed. Each
     * proof leads to that key's last valid block, as the key list gives it. Returns the exit code.
     */
    private int proveEnds(Keyring keys) throws IOException, ProofException {
        List<Checkpoint> signed;
        try (ProofInput input = new ProofInput(session(), from)) {
            signed = CheckpointsInFile.of(input);
        } catch (MalformedException e) {
            throw new UsageException("--from " + from + ": " + e.getMessage());
        }
        Set<String> lines = new LinkedHashSet<>();
        for (Checkpoint older : signed) {
            KeyEnd end = keys.of(older.origin().ledgerId()).endFor(older);
            if (end != null) {
                ConsistencyProof proof = new LedgerRoots(root(), database())
                        .consistency(older.origin().ledgerId(), older.treeSize(), end.size());
                end.verify(older, proof);
                lines.add(new GrowthProof(proof, null).toJson());
            }
        }
        if (lines.isEmpty()) {
            messages()
                    .error("no retired key of " + to + " has signed " + from
                            + " within its valid block range, so no proof can help. 'check' reports who has signed it");
            return ExitCode.NO;
        }
        for (String line : lines) {
            out().line(line);
        }
        return ExitCode.DONE;
    }

    /** Returns the shard to which a checkpoint belongs, or the whole database if it has no such shard. */
    private DatabaseProvider ledgerOf(Checkpoint older) throws IOException {
        DatabaseProvider source = database();
        RemoteShards shards = RemoteShards.of(source);
        int shard = shards == null ? -1 : shards.layout().shardOf(older.origin().ledgerId());
        return shards == null || shard < 0 ? source : shards.shard(shard);
    }

    /**
     * Selects the candidate that belongs to the same ledger as the other file's checkpoint, or else the first. An
     * evidence file yields several candidates, one for each shard.
     */
    private static Checkpoint ofSameLedger(List<Checkpoint> candidates, List<Checkpoint> others) {
        if (candidates.size() > 1 && others.size() != 1) {
            throw new UsageException(
                    "the evidence file covers several shards: give the checkpoint of one of them with --to");
        }
        return candidates.stream()
                .filter(each -> others.stream().anyMatch(other -> other.origin().equals(each.origin())))
                .findFirst()
                .orElse(candidates.get(0));
    }

    private List<Checkpoint> parse(String option, String file) throws IOException, ProofException {
        try (ProofInput input = new ProofInput(session(), file)) {
            if (ProofKind.EVIDENCE.matches(input)) {
                return CheckEvidenceCommand.heads(
                        EvidenceChecker.checkWithOwnKeys(input.evidence().data()));
            }
            return List.of(
                    ProofKind.RECEIPT.matches(input)
                            ? Checkpoint.parse(Receipt.parse(input.json()).checkpoint())
                            : SavedText.checkpoint(SavedText.decode(input.bytes())));
        } catch (MalformedException e) {
            throw new UsageException(option + " " + file + ": " + e.getMessage());
        }
    }

    /**
     * Returns the consistency proof between two checkpoints. If their sizes are out of order or exceed the ledger,
     * prints an error and returns empty.
     */
    private Optional<ConsistencyProof> prove(Database db, Checkpoint older, Checkpoint newer) throws IOException {
        long blocks = db.height() + 1;
        if (older.treeSize() > newer.treeSize() || newer.treeSize() > blocks) {
            messages()
                    .error("the older checkpoint covers " + CountFormat.format(older.treeSize(), "block")
                            + ", the newer one " + newer.treeSize() + ", and the ledger has " + blocks
                            + (Math.max(older.treeSize(), newer.treeSize()) <= blocks ? "; swap --from and --to" : ""));
            return Optional.empty();
        }
        return Optional.of(db.proofs().consistency(older.treeSize(), newer.treeSize()));
    }
}
