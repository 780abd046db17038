package io.blockdb.client;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.client.trust.TransactionLocator;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.CancellableOperation;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.IdempotentWriter;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.client.wire.Write;
import io.blockdb.db.TableInfo;
import io.blockdb.proof.Keyring;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's writes. If the client has verifier keys, each write is addressed to the ledger of those keys, so
 * that it cannot go to another database by mistake.
 *
 * <p>Thread-safe.
 */
final class ClientWrites {
    private final ClientCallExecutor runner;
    private final @Nullable Keyring keys;
    private final @Nullable LedgerId ledger;
    private final @Nullable TrustedDatabase trusted;
    private final IdempotentWriter writer = new IdempotentWriter();
    private final TransactionLocator locator = new TransactionLocator();

    /**
     * The ledgers known to belong to the client's database: those of its keys, or all those in the shard layout once
     * that has been fetched. Unproved responses must come from one of them.
     */
    private volatile List<LedgerId> knownLedgers;

    /**
     * Creates the write path of a client. Both {@code keys} and {@code trusted} are null if the client has no verifier
     * keys. The client then writes to whichever database the server has.
     */
    ClientWrites(ClientCallExecutor runner, @Nullable Keyring keys, @Nullable TrustedDatabase trusted) {
        this.runner = runner;
        this.keys = keys;
        this.ledger = keys == null ? null : keys.ledgers().get(0);
        this.knownLedgers = keys == null ? List.of() : keys.ledgers();
        this.trusted = trusted;
    }

    /** Ends the background requests. The caller has already closed the {@link ClientCallExecutor}. */
    void close() {
        locator.close();
    }

    /**
     * Returns the operation that writes a batch, and then passes its commit to {@link #checked}.
     *
     * @param asBatch whether to use the batch route even for a single write
     */
    Function<CancellableOperation, CompletableFuture<Commit>> of(Batch batch, boolean asBatch) {
        return unchecked(batch.writes(), batch.onBehalfOf(), asBatch, batch.idempotencyKey(), call -> call)
                .andThen(sent -> sent.thenCompose(this::checked));
    }

    /**
     * Returns the operation that sends writes without calling {@link #checked}, so the unproved response does not
     * affect what the client trusts.
     *
     * @param adapt modifies the call before it is sent
     */
    Function<CancellableOperation, CompletableFuture<Commit>> unchecked(
            List<Write> writes,
            Author onBehalfOf,
            boolean asBatch,
            @Nullable String idempotencyKey,
            UnaryOperator<ApiCall<Commit>> adapt) {
        ApiCall<Commit> call = adapt.apply(
                IdempotentWriter.call(writes, onBehalfOf, asBatch).in(ledger).map(ResultConverter::commit));
        return operation -> writer.send(operation, call, writes, idempotencyKey);
    }

    /**
     * Returns a future that fails if a response's ledger belongs to another database than the client's keys. The check
     * catches misconfiguration, not a lying server, and does not block.
     */
    CompletableFuture<?> checkRelated(LedgerId respondingLedger) {
        Keyring given = keys;
        if (given == null || knownLedgers.contains(respondingLedger)) {
            return CompletableFuture.completedFuture(respondingLedger);
        }
        return runner.start(operation -> operation.send(ProofCalls.USUAL.layout()))
                .thenAccept(receipt -> {
                    List<LedgerId> layoutLedgers = receipt.map(
                                    each -> TrustedDatabase.layout(each).ledgers())
                            .orElse(List.of());
                    if (!layoutLedgers.contains(respondingLedger) || !layoutLedgers.containsAll(given.ledgers())) {
                        throw TrustedDatabase.anotherDatabase("the server's ledger is " + respondingLedger, given);
                    }
                    knownLedgers = layoutLedgers;
                });
    }

    /**
     * Notes a commit so that later proved reads must include it, and checks that the commit's ledger belongs to the
     * client's database. The write has already happened, so the future does not fail merely because that check cannot
     * reach the server.
     */
    CompletableFuture<Commit> checked(Commit commit) {
        if (trusted == null) {
            return CompletableFuture.completedFuture(commit);
        }
        trusted.wrote(commit);
        Runnable request = trusted.takeOverdueRequest();
        CompletableFuture<?> queued =
                request == null ? CompletableFuture.completedFuture(true) : locator.submit(request);
        return queued.thenCompose(done -> checkRelated(commit.ledgerId())).handle((unused, failure) -> {
            if (failure != null && Task.cause(failure) instanceof UnprovedException foreign) {
                throw foreign;
            }
            return commit;
        });
    }

    /** Sends a call that writes one entry, and returns the entry's sequence number. */
    long entry(ApiCall<ResponseFields> call) {
        return runner.call(call.in(ledger).map(done -> AdminCalls.commit(warned(done))))
                .sequence();
    }

    /** Sends a call that erases revisions, and returns the number of values erased. */
    long erased(ApiCall<ResponseFields> call) {
        return runner.call(call.in(ledger).map(done -> warned(done).number("erased")));
    }

    /** Logs the warnings in a response, and returns the response. For methods whose result cannot carry warnings. */
    static ResponseFields warned(ResponseFields done) throws IOException {
        for (String warning : done.has("warnings") ? done.items("warnings", String.class) : List.<String>of()) {
            System.getLogger("io.blockdb.client").log(System.Logger.Level.WARNING, warning);
        }
        return done;
    }

    /** Sends a call that creates or alters a table, and returns the table's properties. */
    Table table(ApiCall<ResponseFields> call) {
        return learned(runner.call(call.in(ledger).map(EntryCalls::tableInfo)));
    }

    /**
     * Caches a table's policy, which determines whether its writes need an idempotency key, and converts it to the
     * public type.
     */
    Table learned(TableInfo table) {
        writer.learn(table.name(), table.policy());
        return ResultConverter.table(table);
    }
}
