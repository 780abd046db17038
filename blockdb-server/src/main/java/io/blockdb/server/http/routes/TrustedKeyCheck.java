package io.blockdb.server.http.routes;

import io.blockdb.proof.Checkpoint;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.WriteRequest.Write;
import io.blockdb.server.proofs.KeyPrecondition;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.security.AccessGuard;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Rejects a write in advance if the client could not verify the write's proof with the public keys that the client
 * trusts. The query parameter {@code _keys} lists the ids of those keys, and {@code _threshold} gives the required
 * number of signatures. Older servers ignore these parameters, because their names begin with an underscore.
 *
 * <p>Threading: thread-safe.
 */
record TrustedKeyCheck(ProofService proofs) {
    private static final Pattern IDS = Pattern.compile("[0-9a-f]{8}(?:\\.[0-9a-f]{8})*+");

    /**
     * Checks the client's trusted keys against each shard that the writes affect. Does nothing if the request has no
     * {@code _keys}.
     *
     * @param writes empty for a transaction, which may write to any shard, so that all shards are checked
     */
    void require(Context ctx, List<Write> writes) throws IOException {
        String ids = ctx.queryParam("_keys");
        int threshold = (int) HttpArguments.number(ctx, "_threshold", 1, Checkpoint.SIGNATURES_MAX, 1);
        if (ids == null) {
            return;
        }
        if (!IDS.matcher(ids).matches()) {
            throw HttpProblem.invalid("_keys must be key ids of 8 hex digits, with dots between them");
        }
        KeyPrecondition client = new KeyPrecondition(Set.copyOf(List.of(ids.split("\\.", -1))), threshold);
        AccessGuard guard = HttpArguments.guard(ctx);
        Set<Integer> shards = new TreeSet<>();
        if (writes.isEmpty()) {
            IntStream.range(0, guard.store().ledgers().size()).forEach(shards::add);
        }
        for (Write write : writes) {
            shards.add(guard.store().shardOf(write.table(), write.key()));
        }
        for (int shard : shards) {
            String refusal = proofs.refusal(new LedgerTarget(guard, shard, false), client);
            if (refusal != null) {
                throw new HttpProblem(HttpProblem.Kind.CONFLICT, refusal).with("reason", "KEYS_NOT_TRUSTED");
            }
        }
    }
}
