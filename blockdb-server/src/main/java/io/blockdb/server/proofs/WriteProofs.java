package io.blockdb.server.proofs;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.raft.ShardService;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import io.blockdb.shards.OutcomeEntry;
import io.blockdb.shards.Shards;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Creates the proofs of whole writes: a transaction's bundle of receipts, and the proof with which an author verifies
 * its own batch or commit.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public final class WriteProofs {
    private static final Pattern TRANSACTION = Pattern.compile("[!-~]{1,128}");
    private static final TableName TRANSACTIONS = TableName.of("_tx");

    private final Node node;
    private final ProofService proofs;

    WriteProofs(Node node, ProofService proofs) {
        this.node = node;
        this.proofs = proofs;
    }

    /**
     * Returns the bundle that proves everything that a transaction wrote, in all shards.
     *
     * @throws StoreException if no ledger records the transaction's commit
     */
    public Bundle bundle(AccessGuard guard, String id, boolean cosigned) throws IOException {
        List<Bundle.Part> parts = new ArrayList<>();
        for (int shard : completed(id)) {
            Optional<Bundle.Part> part = proofs.ask(shard, prover -> Optional.ofNullable(prover.part(id, cosigned)));
            parts.add(part.orElseThrow(() -> notCommitted(id)));
        }
        if (parts.isEmpty()) {
            throw notCommitted(id);
        }
        Bundle bundle = new Bundle(parts);
        checkPermissions(Task.await(guard.current(Consistency.LINEARIZABLE, 0)), bundle);
        return bundle;
    }

    /**
     * Returns the proof of the batch that the caller wrote with a request id; null if there is none.
     *
     * @param signatures the number of members whose signatures the caller requires
     */
    public @Nullable WriteProof ofRequest(LedgerTarget home, Author onBehalfOf, byte[] requestId, int signatures)
            throws IOException {
        Caller caller = Task.await(home.guard().current(Consistency.LINEARIZABLE, 0));
        String author = onBehalfOf.through(caller.id()).toString();
        WriteProof batch = ask(home.shard(), signatures, prover -> prover.ofRequest(author, requestId, signatures > 1))
                .orElse(null);
        if (batch == null) {
            return null;
        }
        Bundle.Part part = batch.parts().get(0);
        EntryLeaf last = leaf(part.entries().get(part.entries().size() - 1));
        if (node.shards() == null || !last.isOf(TRANSACTIONS)) {
            return batch;
        }
        WriteProof all = ofTransaction(home.guard(), new String(last.key(), StandardCharsets.UTF_8), signatures);
        return all == null ? null : new WriteProof(all.parts(), part.outcome(), all.salts());
    }

    /**
     * Returns the proof of a transaction that the caller committed; null if there is none, or if another principal
     * wrote it.
     */
    public @Nullable WriteProof ofTransaction(AccessGuard guard, String id, int signatures) throws IOException {
        List<Bundle.Part> parts = new ArrayList<>();
        List<byte @Nullable []> salts = new ArrayList<>();
        for (int shard : completed(id)) {
            WriteProof part = ask(shard, signatures, prover -> prover.ofTransaction(id, signatures > 1))
                    .orElse(null);
            if (part == null) {
                return null;
            }
            parts.addAll(part.parts());
            salts.addAll(part.salts());
        }
        Caller caller = Task.await(guard.current(Consistency.LINEARIZABLE, 0));
        return !parts.isEmpty()
                        && caller.wrote(leaf(parts.get(0).outcome().entry()).author())
                ? new WriteProof(parts, null, salts)
                : null;
    }

    /**
     * Returns the home shard's part of a proof, extended by the entry just before the proved writes. That entry shows
     * where the writes begin. Returns null if the proof already shows that, or if the caller may not see the entry.
     */
    public Bundle.@Nullable Part start(LedgerTarget home, WriteProof proof) throws IOException {
        if (proof.showsStart()) {
            return null;
        }
        Bundle.Part part = proof.parts().get(0);
        Receipt before = proofs.of(home, prover -> prover.receiptAt(part.firstSequence() - 1, false));
        return sees(home.guard().now(), before.entry()) ? part.withPrevious(before) : null;
    }

    /**
     * Runs a proof call on a replica of a shard. Only a local prover is told how many signatures suffice. Calls between
     * members cannot carry that number, so a remote replica collects all signatures.
     */
    private <R> R ask(int shard, int signatures, ShardService.Call<MemberProofCalls, R> call) throws IOException {
        return proofs.ask(
                shard, prover -> call.on(prover instanceof LedgerProver here ? here.requiring(signatures) : prover));
    }

    private static StoreException notCommitted(String id) {
        String shown = TRANSACTION.matcher(id).matches() ? "transaction '" + id + "'" : "such a transaction";
        return new StoreException(
                ErrorCode.NOT_FOUND,
                "no ledger has a commit of " + shown + ": it is unknown, open or aborted, or it has written nothing");
    }

    /**
     * Resolves a committed transaction in all its participant shards, and returns the transaction's shards, starting
     * with the one that has the commit record. The list is empty if the id is malformed or no shard records a commit.
     * An undecided transaction is never aborted. An unsharded database returns shard 0 for any well-formed id.
     */
    private List<Integer> completed(String id) throws IOException {
        if (!TRANSACTION.matcher(id).matches()) {
            return List.of();
        }
        NodeShards shards = node.shards();
        if (shards == null) {
            return List.of(0);
        }
        Shards all = shards.all();
        OutcomeEntry outcomeEntry = all.decision(id);
        if (outcomeEntry == null) {
            return List.of();
        }
        all.complete(id, outcomeEntry);
        List<Integer> used = new ArrayList<>(List.of(outcomeEntry.shard()));
        for (CommitRecord.Part part :
                Objects.requireNonNull(outcomeEntry.decision()).parts()) {
            used.add(all.layout().shardOf(part.ledger()));
        }
        return Collections.unmodifiableList(used);
    }

    /**
     * Checks that the caller may see every entry of a bundle. Permission for the written entries also covers the
     * transaction's outcome entries.
     */
    private static void checkPermissions(Caller caller, Bundle bundle) {
        Bundle.Part home = bundle.parts().get(0);
        List<byte[]> entries =
                bundle.parts().stream().flatMap(part -> part.entries().stream()).toList();
        for (byte[] entry : entries.isEmpty() ? List.of(home.outcome().entry()) : entries) {
            if (!sees(caller, entry)) {
                caller.requireAudit();
            }
        }
        byte[] previous = home.previous();
        if (previous != null && !sees(caller, previous)) {
            throw new ForbiddenException("the bundle includes the entry before the transaction, which you may not read:"
                    + " ask an auditor for it");
        }
    }

    private static boolean sees(Caller caller, byte[] entry) {
        EntryLeaf leaf = leaf(entry);
        return caller.mayAudit()
                || caller.mayRead(leaf.table())
                || (!caller.id().isEmpty() && caller.wrote(leaf.author()));
    }

    private static EntryLeaf leaf(byte[] entry) {
        try {
            return EntryLeaf.parse(entry, 0, entry.length);
        } catch (MalformedException e) {
            throw new IllegalStateException("a replica has sent an invalid entry", e);
        }
    }
}
