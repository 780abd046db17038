package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.Call;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.Errand;
import io.blockdb.client.wire.Fields;
import io.blockdb.client.wire.Write;
import io.blockdb.client.wire.Writer;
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
final class Writes {
    private final Sender sender;
    private final @Nullable LedgerId ledger;
    private final @Nullable TrustedDatabase trusted;
    private final Writer writer = new Writer();

    /** @param ledger the ledger to write to; null for whichever the server has */
    Writes(Sender sender, @Nullable LedgerId ledger, @Nullable TrustedDatabase trusted) {
        this.sender = sender;
        this.ledger = ledger;
        this.trusted = trusted;
    }

    Function<Errand, CompletableFuture<Commit>> of(Batch batch, boolean asBatch) {
        List<Write> writes = batch.writes();
        Call<Commit> call = Writer.call(writes, asBatch).in(ledger).map(Answers::commit);
        return errand ->
                writer.send(errand, call, writes, batch.idempotencyKey()).thenCompose(this::checked);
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
    long entry(Call<Fields> call) {
        return sender.call(call.in(ledger).map(AdminCalls::commit)).sequence();
    }

    /** Sends a call that creates or alters a table. */
    Table table(Call<Fields> call) {
        return learned(sender.call(call.in(ledger).map(EntryCalls::tableInfo)));
    }

    Table learned(TableInfo table) {
        writer.learn(table.name(), table.policy());
        return Answers.table(table);
    }
}
