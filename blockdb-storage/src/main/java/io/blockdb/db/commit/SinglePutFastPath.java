package io.blockdb.db.commit;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Commit;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.rules.IndexesTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.Environment;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A fast path for the most common write of an embedded database: a single unsynced put that no check can reject, while
 * no other thread writes. It appends the same block as {@code Engine.apply}, without allocating a batch, a proposal and
 * a decision. It never rejects a put, but leaves every other case to the {@link CommitPipeline}.
 *
 * <p>Threading: thread-safe. A put becomes the pipeline's group leader, and takes the commit lock.
 */
final class SinglePutFastPath {

    /** The longest value for the fast path, in bytes. For longer values the saving is negligible. */
    private static final int VALUE_LENGTH_MAX = 64 << 10;

    private static final byte[] NO_AUTHOR = {};

    private final LedgerState state;
    private final CommitPipeline pipeline;
    private final Environment.Clock clock;

    /**
     * Whether the ledger has a secondary index, a constraint or a shard layout. Any of these can reject a put, and so
     * disables the fast path.
     */
    private volatile boolean dependsOnOtherKeys;

    /**
     * The ledger's entry count after the last fast-path put, or -1. While the count is the same,
     * {@link #dependsOnOtherKeys} need not be recomputed. Guarded by the commit lock.
     */
    private long checkedAtEntries = -1;

    SinglePutFastPath(LedgerState state, CommitPipeline pipeline, Environment.Clock clock) {
        this.state = state;
        this.pipeline = pipeline;
        this.clock = clock;
    }

    /**
     * Appends and publishes a put, without an fsync. Throws the same I/O exceptions as {@link CommitPipeline#commit}.
     *
     * @return the commit, or null if the put must go through the pipeline; nothing was changed then
     */
    @Nullable
    Commit put(TableName table, byte[] key, byte[] value) throws IOException {
        if (value.length > VALUE_LENGTH_MAX || !pipeline.isIdle() || !hasPlainRules(table)) {
            return null;
        }
        BlockEntry entry = Batch.entry(EntryLeaf.KIND_PUT, NO_AUTHOR, table, key, value, Batch.NO_SALT, 0, false);
        if (!pipeline.leadAlone()) {
            return null;
        }
        try {
            return state.change(() -> append(table, key, entry)).orElse(null);
        } catch (IOException | RuntimeException | Error e) {
            throw LocalReplication.answerTo(e, state);
        } finally {
            pipeline.stopLeading();
        }
    }

    private boolean hasPlainRules(TableName table) {
        return !dependsOnOtherKeys
                && !table.isSystem()
                && !state.catalog().of(table).erasable();
    }

    private Optional<Commit> append(TableName table, byte[] key, BlockEntry entry) throws IOException {
        LsmIndex index = state.index();
        Ledger ledger = state.ledger();
        LedgerPoint before = ledger.head();
        if (before != null && before.entries() != checkedAtEntries && state.level() >= IndexesTable.UNIQUE_LEVEL) {
            dependsOnOtherKeys = index.hasEntries(SystemTables.INDEXES)
                    || index.hasEntries(SystemTables.RULES)
                    || index.hasEntries(SystemTables.SHARDS);
        }
        long now = clock.micros();
        if (before == null
                || Math.max(now, before.entries()) > EntryLeaf.NUMBER_MAX
                || !state.appliedPosition().equals(Position.NONE)
                || !hasPlainRules(table)
                || (state.catalog().of(table).policy() == TablePolicy.WRITE_ONCE
                        && index.get(table, key, Long.MAX_VALUE) != null)) {
            return Optional.empty();
        }
        BlockHeader header = new BlockHeader(
                1,
                before.blocks(),
                before.entries(),
                Math.max(now, before.timestamp()),
                Objects.requireNonNull(state.ledgerId()),
                before.lastHash(),
                Hash.of(entry.leafHash()));
        ledger.keepFree(index.unflushedBytes());
        Ledger.AppendResult appended = ledger.append(header, List.of(entry), Position.NONE);
        ValueLocation location = ledger.appendedValuePlace(appended, 0, entry);
        index.insert(
                table,
                key,
                0,
                key.length,
                before.entries(),
                EntryLeaf.KIND_PUT,
                0,
                entry.value().value(),
                location);
        if (index.deadRanges().inUse()) {
            index.deadRanges().inserted(table, key);
        }
        LedgerPoint head = Objects.requireNonNull(ledger.head());
        index.blockInserted(head);
        state.throttle().charge((long) entry.leaf().length + entry.value().value().length);
        checkedAtEntries = head.entries();
        state.publication().publishAll(head);
        return Optional.of(
                new Commit(before.entries(), 1, header.height(), appended.hash(), header.timestamp(), false));
    }
}
