package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.CancellableOperation;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.IdempotentWriter;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.client.wire.Write;
import io.blockdb.db.TableInfo;
import io.blockdb.service.Task;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The operations of a client that write. With verifier keys, they go only to the database of these keys.
 *
 * <p>Threading: any thread.
 */
final class ClientWrites {
    private final OperationRunner runner;
    private final @Nullable LedgerId ledger;
    private final @Nullable TrustedDatabase trusted;
    private final IdempotentWriter writer = new IdempotentWriter();

    /** @param ledger the ledger to write to; null for whichever the server has */
    ClientWrites(OperationRunner runner, @Nullable LedgerId ledger, @Nullable TrustedDatabase trusted) {
        this.runner = runner;
        this.ledger = ledger;
        this.trusted = trusted;
    }

    Function<CancellableOperation, CompletableFuture<Commit>> of(Batch batch, boolean asBatch) {
        List<Write> writes = batch.writes();
        ApiCall<Commit> call = IdempotentWriter.call(writes, asBatch).in(ledger).map(ResultConverter::commit);
        return operation ->
                writer.send(operation, call, writes, batch.idempotencyKey()).thenCompose(this::checked);
    }

    /** The write is done, so it does not fail because a further question about its ledger gets no answer. */
    CompletableFuture<Commit> checked(Commit commit) {
        if (trusted == null) {
            return CompletableFuture.completedFuture(commit);
        }
        trusted.wrote(commit);
        return trusted.checkRelated(commit.ledgerId()).handle((related, failure) -> {
            if (failure != null && Task.cause(failure) instanceof UnprovedException foreign) {
                throw foreign;
            }
            return commit;
        });
    }

    /** Sends a call that writes one entry, and returns its sequence. */
    long entry(ApiCall<ResponseFields> call) {
        return runner.call(call.in(ledger).map(AdminCalls::commit)).sequence();
    }

    /** Sends a call that creates or alters a table. */
    Table table(ApiCall<ResponseFields> call) {
        return learned(runner.call(call.in(ledger).map(EntryCalls::tableInfo)));
    }

    Table learned(TableInfo table) {
        writer.learn(table.name(), table.policy());
        return ResultConverter.table(table);
    }
}
