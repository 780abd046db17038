package io.blockdb.evidence;

import static io.blockdb.evidence.EvidencePartChecker.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.Totals;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and checks the line of an evidence file that has two receipts, one for each end of the period. They prove
 * either two table roots or two {@link Totals}. Each root or totals value states its shard and the number of shards, so
 * that one shard cannot pose as the whole database.
 *
 * <p>Threading: confined to the thread of the {@link EvidencePartChecker}.
 */
final class ReceiptPair {
    /** The receipt for the start of the period. Null stands for the empty table after block 0. */
    final @Nullable Receipt older;

    final Receipt newer;
    private final EvidencePartChecker part;
    private final Evidence.Beginning beginning;
    private final TableName table;

    /** Parses the part's next line, whose only field is {@code field}, without verifying the receipts yet. */
    ReceiptPair(EvidencePartChecker part, Evidence.Beginning beginning, String field) throws MalformedException {
        this.part = part;
        this.beginning = beginning;
        this.table = beginning.selection().table();
        JsonReader json = new JsonReader(part.take());
        json.field('{', field).expect('[');
        this.older = json.acceptNull() ? null : json.receipt();
        json.expect(',');
        this.newer = json.receipt();
        json.expect(']');
        EvidencePartChecker.end(json);
    }

    Totals totalsAt(long bound, @Nullable Receipt receipt) throws MalformedException, ProofException {
        Totals totals =
                receipt == null ? Totals.NONE : Totals.parse(value(receipt, Totals.TABLE, Totals.key(table, bound)));
        require(totals.blocks() == bound, "the totals are not those of the period's bounds");
        require(receipt == null || isThisShard(totals.shard(), totals.shards()), "the totals come from another shard");
        return totals;
    }

    StateRoot root(Receipt receipt) throws MalformedException, ProofException {
        StateRoot root =
                StateRoot.parse(value(receipt, StateRoot.TABLE, table.toString().getBytes(UTF_8)));
        require(isThisShard(root.shard(), root.shards()), "a root comes from another shard");
        return root;
    }

    private boolean isThisShard(long shard, long shards) {
        return shard == beginning.shard() && shards == beginning.shards();
    }

    private byte[] value(Receipt receipt, TableName home, byte[] key) throws ProofException {
        ProvedEntry entry = part.systemEntry(receipt, home, key);
        part.coverage.dated(entry.height(), entry.timestamp());
        part.coverage.reliesOn(entry.height());
        return Objects.requireNonNull(entry.value());
    }
}
