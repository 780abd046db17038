package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Demands;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.Wanted;
import io.blockdb.service.ErrorCode;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a client trusts about all ledgers of a database. Before its first proof it asks whether there are shards. The
 * proved layout then decides which ledger must prove a key, and a {@link TrustedLedger} checks that proof.
 *
 * <p>Threading: any thread.
 */
final class TrustedDatabase {
    /** A proved read fetches the bundles of at most this many transactions. */
    private static final int SPANNING_MAX = 100;

    private final Keyring given;
    private final CheckpointStore store;
    private final ProofFetcher server;

    /** The ledgers whose answers without a proof are accepted. */
    private volatile List<LedgerId> related;

    private volatile @Nullable Ledgers learned;

    /** For each ledger, the number of blocks after this client's newest write. */
    private final Map<LedgerId, Long> written = new ConcurrentHashMap<>();

    /** The newest transactions, oldest first, until {@link #written} has the blocks of their parts. Guards itself. */
    private final Deque<String> spanning = new ArrayDeque<>();

    /** @param layout null if there is one ledger */
    private record Ledgers(Keyring keys, @Nullable ShardLayout layout) {
        List<LedgerId> all() {
            return layout == null ? keys.ledgers() : layout.ledgers();
        }

        LedgerId first() {
            return all().get(0);
        }

        LedgerId of(TableName table, byte[] key) {
            return layout == null || table.isSystem() ? first() : layout.ledger(layout.shardOf(table, key));
        }
    }

    TrustedDatabase(Keyring given, CheckpointStore store, ProofFetcher server) {
        this.given = given;
        this.store = store;
        this.server = server;
        this.related = given.ledgers();
    }

    // ---- Which ledgers there are

    /** Fails if an answer comes from another database. This finds mistakes, not lies, and blocks no thread. */
    CompletableFuture<?> checkRelated(LedgerId answered) {
        if (related.contains(answered)) {
            return CompletableFuture.completedFuture(answered);
        }
        return server.sender()
                .start(operation -> operation.send(ProofCalls.USUAL.layout()))
                .thenAccept(receipt -> {
                    List<LedgerId> named = receipt.map(
                                    each -> ProofFetcher.layout(each).ledgers())
                            .orElse(List.of());
                    if (!named.contains(answered) || !named.containsAll(given.ledgers())) {
                        throw anotherDatabase("the server's ledger is " + answered);
                    }
                    related = named;
                });
    }

    private UnprovedException anotherDatabase(String found) {
        return new UnprovedException(
                found + ", the verifier keys are for " + given.ledgers() + ": it is another database", "", null);
    }

    private Ledgers ledgers() {
        Ledgers known = learned;
        if (known == null) {
            known = cosignedIfNeeded(this::learn);
            learned = known;
        }
        return known;
    }

    /** The layout must be in the remembered history of shard 0. Otherwise new ledgers could replace the other shards. */
    private Ledgers learn(ProofFetcher from) {
        Receipt receipt = server.sender().call(from.of(null).layout()).orElse(null);
        if (receipt == null) {
            if (given.ledgers().size() > 1) {
                throw anotherDatabase("the server has no shards");
            }
            return new Ledgers(given, null);
        }
        ShardLayout layout = ProofFetcher.layout(receipt);
        if (!layout.ledgers().containsAll(given.ledgers())) {
            throw anotherDatabase("the server's ledgers are " + layout.ledgers());
        }
        new TrustedLedger(verifier(given, layout.ledger(0)), store, from.source(null)).check(receipt, null);
        return new Ledgers(given.following(layout), layout);
    }

    private static CheckpointVerifier verifier(Keyring keys, LedgerId ledger) {
        try {
            return keys.of(ledger);
        } catch (ProofException e) {
            throw new UnprovedException("a proof cannot be checked: " + e.reason(), "", e);
        }
    }

    private TrustedLedger ledger(LedgerId id, ProofFetcher from) {
        boolean first = id.equals(ledgers().first());
        return new TrustedLedger(
                verifier(ledgers().keys(), id), first ? store : store.ofLedger(id), from.source(first ? null : id));
    }

    /** The member that answers signs alone, perhaps with a key that this client lacks. If that is too little, all are asked. */
    private <T> T cosignedIfNeeded(Function<ProofFetcher, T> proof) {
        try {
            return proof.apply(server);
        } catch (UnprovedException e) {
            boolean unsigned =
                    e.getCause() instanceof ProofException cause && cause.step() == ProofException.Step.CHECKPOINT;
            if (!unsigned) {
                throw e;
            }
            return proof.apply(server.cosigned());
        }
    }

    // ---- Checkpoints

    /** The ledgers, in the order of the shards. */
    List<LedgerId> all() {
        return ledgers().all();
    }

    Checkpoint newest(LedgerId id) {
        return cosignedIfNeeded(from -> ledger(id, from).newest());
    }

    /** The remembered checkpoint of the only ledger, or of shard 0. Asks no server. */
    @Nullable
    Checkpoint remembered() {
        return TrustedLedger.load(store);
    }

    @Nullable
    Checkpoint remembered(LedgerId id) {
        return ledger(id, server).remembered();
    }

    // ---- Receipts

    /** @param sequence null for the newest entry */
    Optional<ProvedReceipt> receipt(Key key, @Nullable Long sequence) {
        return receipt(
                ledgers().of(TableName.of(key.table()), key.bytes()),
                from -> from.of(null).receipt(key.tableName(), key.bytes(), sequence),
                receipt -> receipt.table().equals(key.table())
                        && Arrays.equals(receipt.key(), key.bytes())
                        && (sequence == null || receipt.sequence() == sequence));
    }

    Optional<ProvedReceipt> receipt(LedgerId id, long sequence) {
        LedgerId named = id.equals(ledgers().first()) ? null : id;
        return receipt(id, from -> from.of(named).receipt(sequence), receipt -> receipt.sequence() == sequence);
    }

    private Optional<ProvedReceipt> receipt(
            LedgerId id, Function<ProofFetcher, ApiCall<Receipt>> call, Predicate<Receipt> wanted) {
        Function<ProofFetcher, Optional<ProvedReceipt>> proof = from -> {
            TrustedLedger ledger = ledger(id, from);
            Checkpoint before = ledger.remembered();
            return server.sender()
                    .call(call.apply(from).orEmpty(ErrorCode.NOT_FOUND))
                    .map(receipt -> {
                        if (!wanted.test(receipt)) {
                            throw new UnprovedException(
                                    "the receipt is for a different entry than the one requested",
                                    receipt.toJson(),
                                    null);
                        }
                        ProvedReceipt proved = ledger.check(receipt, before);
                        checkShard(id, proved.entry().table(), receipt.key(), receipt::toJson);
                        return proved;
                    });
        };
        try {
            return cosignedIfNeeded(proof);
        } catch (StaleCheckpointException stale) {
            // Requesting a checkpoint this new makes a lagging replica catch up, or answer that it cannot.
            newest(id);
            return cosignedIfNeeded(proof);
        }
    }

    /** The same entry under a checkpoint that meets the demands. That may be older than the remembered one. */
    ProvedReceipt endorsed(ProvedReceipt plain, Demands demands) {
        LedgerId id = plain.entry().checkpoint().origin().ledgerId();
        Receipt asked = plain.receipt();
        Receipt receipt = server.sender()
                .call(server.of(id)
                        .wanting(wanted(demands))
                        .receipt(plain.entry().table(), asked.key(), asked.sequence()));
        if (receipt.sequence() != asked.sequence()) {
            throw new UnprovedException(
                    "the receipt is for a different entry than the one requested", receipt.toJson(), null);
        }
        ProvedReceipt proved = ledger(id, server).check(receipt, null);
        require(demands, proved.entry().checkpoint(), receipt::toJson);
        return proved;
    }

    private static Wanted wanted(Demands demands) {
        return new Wanted(demands.witnessed(), demands.stamped());
    }

    private static void require(Demands demands, Checkpoint checkpoint, Supplier<String> evidence) {
        try {
            demands.verify(checkpoint);
        } catch (ProofException e) {
            throw new UnprovedException("the proof does not meet the demands: " + e.getMessage(), evidence.get(), e);
        }
    }

    private void checkShard(LedgerId found, TableName table, byte[] key, Supplier<String> evidence) {
        LedgerId expected = ledgers().of(table, key);
        if (!table.isSystem() && !expected.equals(found)) {
            throw new UnprovedException(
                    "a key of table '" + table + "' belongs to ledger " + expected + ", but its proof is from ledger "
                            + found,
                    evidence.get(),
                    null);
        }
    }

    // ---- Proofs of state

    /** Makes later proofs of state at least as new as a write. */
    void wrote(Commit commit) {
        written.merge(commit.ledgerId(), commit.height() + 1, Math::max);
        if (commit.transaction() != null) {
            synchronized (spanning) {
                if (spanning.size() == SPANNING_MAX) {
                    spanning.removeFirst();
                }
                spanning.addLast(commit.transaction());
            }
        }
    }

    /** The ledgers that together answer a question. */
    List<LedgerId> ledgersOf(StateQuestion question) {
        return question.isAboutOneKey() ? List.of(ledgers().of(question.table(), question.key())) : all();
    }

    /** The checker of an answer. Without a number of blocks, the answer must have all that this client has seen. */
    StatePages pagesOf(StateQuestion question) {
        if (question.at().isPresent()) {
            return new StatePages(question, ledgers().keys());
        }
        if (all().size() > 1) {
            learnBlocksOfParts();
        }
        Map<LedgerId, Long> seen = new HashMap<>(written);
        for (LedgerId id : ledgersOf(question)) {
            Checkpoint remembered = remembered(id);
            seen.merge(id, remembered == null ? 0 : remembered.treeSize(), Math::max);
        }
        return new StatePages(
                id -> question.atLeast(Math.max(question.atLeast(), seen.getOrDefault(id, 0L))),
                ledgers().keys());
    }

    /** A commit names only the block of its home shard. Its bundle names the others. */
    private void learnBlocksOfParts() {
        List<String> transactions;
        synchronized (spanning) {
            transactions = List.copyOf(spanning);
        }
        for (String id : transactions) {
            for (ProvedTransaction.Part part :
                    bundle(id, Demands.NONE).transaction().parts()) {
                written.merge(part.ledger(), part.outcome().height() + 1, Math::max);
            }
            synchronized (spanning) {
                spanning.remove(id);
            }
        }
    }

    /** Fetches and checks the next page of a ledger. */
    ProvedPage page(LedgerId id, StateQuestion question, int limit, StatePages pages) {
        return cosignedIfNeeded(from -> {
            StateProof proof = server.sender().call(from.of(id).state(question, limit));
            ProvedState state;
            try {
                state = pages.add(proof);
            } catch (ProofException e) {
                throw new UnprovedException("the proof of state is invalid: " + e.getMessage(), proof.toJson(), e);
            }
            LedgerId found = state.checkpoint().origin().ledgerId();
            if (!found.equals(id)) {
                throw new UnprovedException(
                        "ledger " + id + " was asked, but the proof is from ledger " + found, proof.toJson(), null);
            }
            // The question has checked how new the state is, so an older checkpoint of the same history will do.
            ledger(id, server).trust(state.checkpoint(), null);
            return new ProvedPage(proof, state);
        });
    }

    // ---- Bundles

    ProvedBundle bundle(String transaction, Demands demands) {
        Keyring keys = ledgers().keys();
        ProvedBundle proved = cosignedIfNeeded(from -> verified(
                server.sender().call(from.of(null).wanting(wanted(demands)).bundle(transaction)), keys));
        Bundle bundle = proved.bundle();
        if (!proved.transaction().id().equals(transaction)) {
            throw new UnprovedException(
                    "the bundle is for a different transaction than the one requested", bundle.toJson(), null);
        }
        for (ProvedTransaction.Part part : proved.transaction().parts()) {
            part.entries().forEach(entry -> checkShard(part.ledger(), entry.table(), entry.key(), bundle::toJson));
            require(demands, part.outcome().checkpoint(), bundle::toJson);
            // A commit is final, so an older checkpoint of the same history will do.
            ledger(part.ledger(), server).trust(part.outcome().checkpoint(), null);
        }
        return proved;
    }

    private static ProvedBundle verified(Bundle bundle, Keyring keys) {
        try {
            return new ProvedBundle(bundle, BundleVerifier.verify(bundle, keys));
        } catch (ProofException e) {
            throw new UnprovedException("the bundle is invalid: " + e.getMessage(), bundle.toJson(), e);
        }
    }
}
